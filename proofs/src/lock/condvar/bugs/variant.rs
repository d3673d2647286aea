//! Condition variables with a bug, on loom's types.

use std::collections::VecDeque;
use std::sync::Arc;
use std::sync::atomic::Ordering::{Acquire, Release};

use bisim_loom::lock::{Mutex, MutexGuard, Semaphore};
use bisim_loom::sync::{AtomicU32, probe};

use crate::lock::condvar::scenarios::Monitor;
use crate::threads::{Loom, TIMEOUT, Word};

type Guard<'a> = MutexGuard<'a, AtomicU32>;

/// The waiter frees the mutex before it joins the queue.
pub(super) const LATE_ENQUEUE: u8 = 0;
/// A waiter whose deadline has passed reports a time-out, although a notifier has dequeued it.
pub(super) const TIME_OUT_WINS: u8 = 1;
/// The waiter treats any wake-up, even a spurious one, as a notification.
pub(super) const TRUSTS_WAKE_UP: u8 = 2;
/// The notifier sets the waiter's futex word, but does not wake the waiter.
pub(super) const NO_WAKE: u8 = 3;

/// A monitor with the bug `BUG`. Each queued waiter has a futex word, which is 1 once signalled.
pub(super) struct Queued<const BUG: u8> {
    mutex: Mutex<AtomicU32>,
    queue: Mutex<VecDeque<Arc<AtomicU32>>>,
}

impl<const BUG: u8> Queued<BUG> {
    /// Waits for the signal, and returns false if the deadline passes first.
    fn sleep(word: &AtomicU32, timed: bool) -> bool {
        while word.fetch_add(0, Acquire) == 0 {
            let is_woken = word.wait(0, timed);
            if !is_woken || BUG == TRUSTS_WAKE_UP {
                return is_woken;
            }
        }
        true
    }

    fn is_notified_after_all(&self, word: &Arc<AtomicU32>) -> bool {
        let mut queue = self.queue.lock();
        let before = queue.len();
        queue.retain(|queued| !Arc::ptr_eq(queued, word));
        queue.len() == before && BUG != TIME_OUT_WINS
    }
}

impl<const BUG: u8> Monitor for Queued<BUG> {
    type Runtime = Loom;
    type Guard<'a> = Guard<'a>;

    fn new(word: AtomicU32) -> Self {
        Self { mutex: Mutex::new(word), queue: Mutex::default() }
    }

    fn lock(&self) -> Guard<'_> {
        self.mutex.lock()
    }

    fn wait<'a>(&'a self, guard: Guard<'a>, timed: bool) -> (Guard<'a>, bool) {
        let word = Arc::new(AtomicU32::new(0));
        let held = (BUG != LATE_ENQUEUE).then_some(guard);
        self.queue.lock().push_back(Arc::clone(&word));
        drop(held);
        let is_notified = Self::sleep(&word, timed) || self.is_notified_after_all(&word);
        (self.lock(), is_notified)
    }

    fn notify(&self, all: bool) -> usize {
        let mut queue = self.queue.lock();
        let number = if all { queue.len() } else { queue.len().min(1) };
        for word in queue.drain(..number) {
            word.swap(1, Release);
            if BUG != NO_WAKE {
                word.wake_one();
            }
        }
        number
    }

    fn wake_spuriously() {
        probe::wake_spuriously();
    }
}

/// Birrell's early attempt: a count of waiters, and one semaphore on which all of them wait.
pub(super) struct SharedSemaphore {
    mutex: Mutex<AtomicU32>,
    waiters: Mutex<usize>,
    signals: Semaphore,
}

impl Monitor for SharedSemaphore {
    type Runtime = Loom;
    type Guard<'a> = Guard<'a>;

    fn new(word: AtomicU32) -> Self {
        Self { mutex: Mutex::new(word), waiters: Mutex::new(0), signals: Semaphore::new(0) }
    }

    fn lock(&self) -> Guard<'_> {
        self.mutex.lock()
    }

    fn wait<'a>(&'a self, guard: Guard<'a>, timed: bool) -> (Guard<'a>, bool) {
        *self.waiters.lock() += 1;
        drop(guard);
        if !timed {
            self.signals.acquire();
        }
        let is_notified = !timed || self.signals.acquire_for(TIMEOUT) || {
            // The wait timed out. Take a late signal if there is one, or else deregister.
            let mut waiters = self.waiters.lock();
            let is_signalled = self.signals.try_acquire();
            *waiters -= usize::from(!is_signalled);
            is_signalled
        };
        (self.lock(), is_notified)
    }

    fn notify(&self, all: bool) -> usize {
        let mut waiters = self.waiters.lock();
        let number = if all { *waiters } else { (*waiters).min(1) };
        *waiters -= number;
        (0..number).for_each(|_| self.signals.release());
        number
    }

    fn wake_spuriously() {
        probe::wake_spuriously();
    }
}
