//! The code of the permits, written so that a mutant can change one decision of it.

use std::marker::PhantomData;
use std::sync::Arc;
use std::sync::atomic::Ordering::{Acquire, Relaxed, Release};

use bisim_loom::lock::{Mutex, MutexGuard};
use bisim_loom::sync::{AtomicU32, AtomicU64};

use crate::lock::permits::mapping::Call;
use crate::lock::permits::scenarios::Weighted;
use crate::threads::Word;

/// The decisions of `impls/src/lock/permits/raw.rs`. A mutant overrides one of them.
pub(super) trait Variant: Send + Sync + 'static {
    /// True if a new request takes no permits while others wait.
    const RESPECTS_QUEUE: bool = true;
    /// The maximum number of waiters that get permits when a holder releases its own.
    const SERVED_BY_RETURN: usize = usize::MAX;
    /// The maximum number of waiters that get permits when another waiter times out.
    const SERVED_BY_TIME_OUT: usize = usize::MAX;
    /// The maximum number of waiters that are woken after one round of grants.
    const WOKEN: usize = usize::MAX;
    /// True if a waiter that is served after its deadline keeps the permits.
    const KEEPS_LATE_GRANT: bool = true;
}

/// The waiting requests: a number of permits, and a futex word that becomes 1 on the grant.
type Queue = Vec<(u64, Arc<AtomicU32>)>;

/// A copy of `Permits` without spinning. It creates its atomics in the order that the mapping uses.
pub(super) struct Varied<V> {
    queue: Mutex<Queue>,
    free: AtomicU64,
    tickets: AtomicU64,
    variant: PhantomData<V>,
}

impl<V: Variant> Varied<V> {
    fn take(&self, call: Call) -> bool {
        let (mut queue, count) = (self.queue.lock(), call.count().into());
        let free = self.free.load(Relaxed);
        if count <= free && (queue.is_empty() || !V::RESPECTS_QUEUE) {
            self.free.store(free - count, Relaxed);
            return true;
        }
        if let Call::Try(_) = call {
            return false;
        }
        self.tickets.fetch_add(1, Relaxed);
        let granted = Arc::new(AtomicU32::new(0));
        queue.push((count, Arc::clone(&granted)));
        drop(queue);
        while granted.fetch_add(0, Acquire) == 0 {
            if !granted.wait(0, matches!(call, Call::Timed(_))) {
                return !self.withdraw(&granted) && V::KEEPS_LATE_GRANT;
            }
        }
        true
    }

    fn withdraw(&self, granted: &Arc<AtomicU32>) -> bool {
        let mut queue = self.queue.lock();
        let Some(index) = queue.iter().position(|(_, word)| Arc::ptr_eq(word, granted)) else {
            return false;
        };
        queue.remove(index);
        self.grant(queue, 0, V::SERVED_BY_TIME_OUT);
        true
    }

    /// Frees `returned` permits, and grants the requests of up to `most` waiters in FIFO order.
    fn grant(&self, mut queue: MutexGuard<'_, Queue>, returned: u64, most: usize) {
        let (mut free, mut served) = (self.free.load(Relaxed) + returned, Vec::new());
        while served.len() < most && queue.first().is_some_and(|(count, _)| *count <= free) {
            let (count, granted) = queue.remove(0);
            free -= count;
            served.push(granted);
        }
        self.free.store(free, Relaxed);
        drop(queue);
        for granted in served.iter().take(V::WOKEN) {
            granted.fetch_add(1, Release);
            granted.wake_one();
        }
    }
}

impl<V: Variant> Weighted for Varied<V> {
    fn with_total(total: u64) -> Self {
        let queue = Mutex::new(Queue::new());
        let (free, tickets) = (AtomicU64::new(total), AtomicU64::new(0));
        Self { queue, free, tickets, variant: PhantomData }
    }

    fn holding(&self, _thread: usize, call: Call, section: &dyn Fn() -> u8) -> Option<u8> {
        let held = self.take(call).then(section)?;
        self.grant(self.queue.lock(), call.count().into(), V::SERVED_BY_RETURN);
        Some(held)
    }
}
