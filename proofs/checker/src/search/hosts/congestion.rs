//! Tracks the bytes in flight between this process and the others, for backpressure.

use std::collections::VecDeque;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use std::sync::{Arc, Mutex, PoisonError};

use timely::communication::allocator::zero_copy::bytes_exchange::QueueEntry;
use timely::communication::allocator::zero_copy::spill::{SpillPolicy, SpillPolicyFn};

/// The sizes of all queues between the workers and the sockets. The queues have no bound: a worker
/// that explores faster than the network sends would fill the memory.
#[derive(Clone, Default)]
pub(super) struct Congestion(Arc<Mutex<Vec<Arc<AtomicUsize>>>>);

/// The number of bytes in one send or receive queue above which the workers wait.
const MOST: usize = 64 << 20;

impl Congestion {
    /// Returns a hook that measures each of timely's network queues. Timely intends this hook for
    /// spilling to disk.
    pub(super) fn watch(&self) -> SpillPolicyFn {
        let queues = Arc::clone(&self.0);
        Arc::new(move || {
            let size = Arc::new(AtomicUsize::new(0));
            queues.lock().unwrap_or_else(PoisonError::into_inner).push(Arc::clone(&size));
            (Box::new(Filled(Arc::clone(&size))), Box::new(Emptied(size)))
        })
    }

    /// Returns whether some queue holds more than `MOST` bytes, so that the workers should wait.
    pub(super) fn is_high(&self) -> bool {
        let queues = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        queues.iter().any(|size| size.load(Relaxed) > MOST)
    }
}

/// The hook that records the size of a queue, in bytes, after timely has added to it.
struct Filled(Arc<AtomicUsize>);

impl SpillPolicy for Filled {
    fn apply(&mut self, queue: &mut VecDeque<QueueEntry>) {
        let bytes = |entry: &QueueEntry| match entry {
            QueueEntry::Bytes(bytes) => bytes.len(),
            QueueEntry::Paged(_) => 0,
        };
        self.0.store(queue.iter().map(bytes).sum(), Relaxed);
    }
}

/// The hook that resets the recorded size of a queue when timely is about to drain it.
struct Emptied(Arc<AtomicUsize>);

impl SpillPolicy for Emptied {
    fn apply(&mut self, _: &mut VecDeque<QueueEntry>) {
        self.0.store(0, Relaxed);
    }
}
