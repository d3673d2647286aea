//! The algorithm behind `Permits`: a count and a queue of waiters, protected by one mutex.

use std::collections::BTreeMap;
use std::sync::Arc;

use crate::lock::eventcount::Eventcount;
use crate::lock::{Mutex, MutexGuard};
use crate::sync::Ordering::Relaxed;
use crate::sync::{self, AtomicU64, Deadline, Waited};

/// A request in the queue.
pub(super) struct Waiter {
    count: u64,
    /// Advances once, after the request has been granted its permits and removed from the queue.
    granted: Arc<Eventcount>,
}

/// The waiters, keyed by ticket, so that a timed-out waiter can be removed without a scan.
type Queue = BTreeMap<u64, Waiter>;

/// A weighted FIFO semaphore without guards. Callers never request more than the total.
///
/// Only the holder of the mutex changes `free` and `tickets`. They are atomic so that `free` can be
/// read without the mutex, and so that loom and shuttle see each change.
pub(super) struct RawPermits {
    /// The waiting requests. Invariant: the first one needs more permits than are free.
    pub(super) queue: Mutex<Queue>,
    /// The total minus the permits that are held or granted. A release therefore cannot overflow
    /// it.
    free: AtomicU64,
    /// The ticket of the next waiter.
    tickets: AtomicU64,
}

impl RawPermits {
    sync::constructor! {
        /// Creates a semaphore with `free` permits and no waiters.
        pub(super) fn new(free: u64) -> Self {
            Self {
                queue: Mutex::new(Queue::new()),
                free: AtomicU64::new(free),
                tickets: AtomicU64::new(0),
            }
        }
    }

    /// Returns the number of free permits.
    #[inline]
    pub(super) fn free(&self) -> u64 {
        self.free.load(Relaxed)
    }

    /// Tries to take `count` permits without waiting for them. Returns whether it took them.
    #[inline]
    pub(super) fn try_take(&self, count: u64) -> bool {
        self.take(&self.queue.lock(), count)
    }

    /// Takes `count` permits if they are free and `queue` is empty. Returns whether it took them.
    #[inline]
    fn take(&self, queue: &Queue, count: u64) -> bool {
        let free = self.free();
        let takes = queue.is_empty() && count <= free;
        if takes {
            self.free.store(free - count, Relaxed);
        }
        takes
    }

    /// Takes `count` permits, or joins the queue and sleeps until another thread grants them.
    /// Returns `false` if the deadline passes first.
    #[cold]
    pub(super) fn wait(&self, count: u64, deadline: Deadline) -> bool {
        let mut queue = self.queue.lock();
        if self.take(&queue, count) {
            return true;
        }
        let ticket = self.tickets.fetch_add(1, Relaxed);
        let granted = Arc::new(Eventcount::new());
        queue.insert(ticket, Waiter { count, granted: Arc::clone(&granted) });
        drop(queue);
        while granted.read() == 0 {
            if granted.wait(0, deadline) == Waited::Expired {
                return !self.withdraw(ticket);
            }
        }
        true
    }

    /// Removes a request from the queue. Returns false if it was granted first.
    fn withdraw(&self, ticket: u64) -> bool {
        let mut queue = self.queue.lock();
        let was_waiting = queue.remove(&ticket).is_some();
        if was_waiting {
            // The requests behind this one may need no more permits than are free.
            self.grant(queue, self.free());
        }
        was_waiting
    }

    /// Returns `count` acquired permits, and grants them to queued requests if there are any.
    #[inline]
    pub(super) fn release(&self, count: u64) {
        let queue = self.queue.lock();
        let free = self.free() + count;
        if queue.is_empty() {
            self.free.store(free, Relaxed);
        } else {
            self.grant(queue, free);
        }
    }

    /// Distributes `free` permits to the waiters in FIFO order, and stops at the first waiter that
    /// needs more than remain. Then unlocks the queue and wakes the waiters that it served.
    #[cold]
    fn grant(&self, mut queue: MutexGuard<'_, Queue>, mut free: u64) {
        let mut served = Vec::new();
        while let Some(first) = queue.first_entry()
            && first.get().count <= free
        {
            let waiter = first.remove();
            free -= waiter.count;
            served.push(waiter);
        }
        self.free.store(free, Relaxed);
        // Unlock before waking: a woken thread may preempt this one, and soon needs the mutex.
        drop(queue);
        for waiter in served {
            waiter.granted.wake_one();
        }
    }
}
