//! The registry of unfinished futures, through which a shutdown finds those that are parked.

use std::task::Waker;

use crate::lock::Mutex;

/// The wakers of the futures that have returned `Pending` and have not ended. Each worker has a
/// shard for the futures that it polled first.
pub(super) struct Registry(Box<[Padded]>);

#[repr(align(128))]
struct Padded(Mutex<Shard>);

#[derive(Default)]
struct Shard {
    wakers: Vec<Option<Waker>>,
    /// The indices at which `wakers` is `None`.
    free: Vec<usize>,
}

/// The position of a future in the registry.
pub(super) struct Entry {
    shard: usize,
    index: usize,
}

impl Registry {
    pub(super) fn new(workers: usize) -> Self {
        Self((0..workers).map(|_| Padded(Mutex::default())).collect())
    }

    pub(super) fn insert(&self, worker: usize, waker: Waker) -> Entry {
        let Shard { wakers, free } = &mut *self.0[worker].0.lock();
        let index = free.pop().unwrap_or_else(|| {
            wakers.push(None);
            wakers.len() - 1
        });
        wakers[index] = Some(waker);
        Entry { shard: worker, index }
    }

    pub(super) fn remove(&self, entry: Entry) -> Option<Waker> {
        let Shard { wakers, free } = &mut *self.0[entry.shard].0.lock();
        free.push(entry.index);
        wakers[entry.index].take()
    }

    pub(super) fn is_empty(&self) -> bool {
        let mut shards = self.0.iter().map(|shard| shard.0.lock());
        shards.all(|shard| shard.free.len() == shard.wakers.len())
    }

    pub(super) fn wake_all(&self) {
        for shard in &self.0 {
            let wakers: Vec<_> = shard.0.lock().wakers.iter().flatten().cloned().collect();
            wakers.into_iter().for_each(Waker::wake);
        }
    }
}
