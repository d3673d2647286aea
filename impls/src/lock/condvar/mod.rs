//! A condition variable, built as a queue of waiters that each sleep on their own futex word.

#[cfg(all(test, not(any(model_loom, model_shuttle))))]
mod tests;
mod waiter;

use std::collections::VecDeque;
use std::fmt;
use std::sync::Arc;
use std::time::{Duration, Instant};

use super::{Mutex, MutexGuard};
use crate::sync::Ordering::Relaxed;
use crate::sync::{self, AtomicU64, Deadline};

use waiter::Waiter;

/// A condition variable: threads wait on it until the data of a [`Mutex`] has changed.
///
/// ```
/// use bisim::lock::{Condvar, Mutex};
///
/// static READY: Mutex<bool> = Mutex::new(false);
/// static CHANGED: Condvar = Condvar::new();
///
/// std::thread::spawn(|| {
///     *READY.lock() = true;
///     CHANGED.notify_one();
/// });
/// let mut ready = READY.lock();
/// CHANGED.wait_while(&mut ready, |ready| !*ready);
/// assert!(*ready);
/// ```
///
/// The methods are named as in parking_lot. The waiting methods borrow the guard, and reacquire the
/// lock before they return.
///
/// # Guarantees
///
/// - A thread joins a FIFO queue before its wait releases the lock. From that moment no later
///   waiter is notified before it. A notification is not stored, so a later waiter cannot take it.
///   Notified threads may reacquire the lock in any order.
/// - A single wait ([`wait_for`](Self::wait_for), [`wait_until`](Self::wait_until)) ends by a
///   notification or by its timeout, never both: if it reports a timeout, it has not consumed a
///   notification. [`wait_while_for`](Self::wait_while_for) and
///   [`wait_while_until`](Self::wait_while_until) wait repeatedly, so they may consume
///   notifications and still report a timeout.
/// - A wait is not linearizable as one operation. It releases the lock, is notified and reacquires
///   the lock in separate steps, between which other threads run.
/// - A spurious wake-up does not end a wait. Wait in a loop anyway, because another thread may
///   change the data before the notified thread reacquires the lock.
/// - A notification happens before the end of the wait that receives it.
/// - Threads may wait with different mutexes at the same time, and each reacquires its own. The
///   waiters share one queue, so [`notify_one`](Self::notify_one) may wake any of them.
/// - No counter can wrap: the only one is the number of waiting threads, in 64 bits.
///
/// # Panics in the caller's code
///
/// A predicate runs with the lock held, while its thread is not in the queue. If it panics, the
/// guard releases the lock as usual. Nothing is poisoned. If a thread panics before it notifies,
/// the waiters keep waiting. If it panics after its wait, its notification is not passed on.
///
/// Sources: Hoare, "Monitors: An Operating System Structuring Concept", 1974; Lampson and Redell,
/// "Experience with Processes and Monitors in Mesa", 1980; Birrell, "Implementing Condition
/// Variables with Semaphores", 2004.
pub struct Condvar {
    /// The length of `queue`. It is written only while `queue` is locked, and read without the
    /// lock.
    waiting: AtomicU64,
    /// The waiters that have not been notified, oldest first. The thread that removes an entry
    /// decides whether that wait ends by notification or by timeout.
    queue: Mutex<VecDeque<Arc<Waiter>>>,
}

/// The result of a wait with a timeout.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct WaitTimeoutResult(bool);

impl WaitTimeoutResult {
    /// Returns `true` if the wait timed out.
    #[must_use]
    pub fn timed_out(self) -> bool {
        self.0
    }
}

impl Condvar {
    sync::constructor! {
        /// Creates a condition variable with no waiters.
        pub fn new() -> Self {
            Self { waiting: AtomicU64::new(0), queue: Mutex::new(VecDeque::new()) }
        }
    }

    /// Releases the lock, blocks until notified, and reacquires the lock.
    pub fn wait<T: ?Sized>(&self, guard: &mut MutexGuard<'_, T>) {
        self.wait_once(guard, Deadline::NEVER);
    }

    /// Like [`wait`](Self::wait), but waits at most `timeout` for a notification. Reacquiring the
    /// lock may take longer.
    ///
    /// A zero timeout still releases the lock briefly. A timeout that overflows the clock, such as
    /// [`Duration::MAX`], never expires.
    #[doc(alias = "wait_timeout")]
    pub fn wait_for<T: ?Sized>(
        &self,
        guard: &mut MutexGuard<'_, T>,
        timeout: Duration,
    ) -> WaitTimeoutResult {
        WaitTimeoutResult(!self.wait_once(guard, Deadline::after(timeout)))
    }

    /// Like [`wait_for`](Self::wait_for), but times out at `deadline`.
    pub fn wait_until<T: ?Sized>(
        &self,
        guard: &mut MutexGuard<'_, T>,
        deadline: Instant,
    ) -> WaitTimeoutResult {
        self.wait_for(guard, deadline.saturating_duration_since(Instant::now()))
    }

    /// Blocks while `condition` returns `true` for the protected data. Checks the condition before
    /// the first wait and after each notification.
    pub fn wait_while<T: ?Sized>(
        &self,
        guard: &mut MutexGuard<'_, T>,
        mut condition: impl FnMut(&mut T) -> bool,
    ) {
        while condition(guard) {
            self.wait(guard);
        }
    }

    /// Like [`wait_while`](Self::wait_while), but waits at most `timeout` in total.
    ///
    /// Reports a timeout only if `condition` is still `true` after the last wait. The call may have
    /// consumed notifications by then, and does not pass them on.
    ///
    /// ```
    /// use bisim::lock::{Condvar, Mutex};
    ///
    /// let (jobs, added) = (Mutex::new(Vec::new()), Condvar::new());
    /// let timeout = std::time::Duration::from_millis(1);
    /// let mut guard = jobs.lock();
    /// assert!(added.wait_while_for(&mut guard, |jobs| jobs.is_empty(), timeout).timed_out());
    ///
    /// // The guard holds the lock again, even after a timeout.
    /// guard.push("clean up");
    /// assert!(!added.wait_while_for(&mut guard, |jobs| jobs.is_empty(), timeout).timed_out());
    /// ```
    #[doc(alias = "wait_timeout_while")]
    pub fn wait_while_for<T: ?Sized>(
        &self,
        guard: &mut MutexGuard<'_, T>,
        mut condition: impl FnMut(&mut T) -> bool,
        timeout: Duration,
    ) -> WaitTimeoutResult {
        let (deadline, mut is_late) = (Deadline::after(timeout), false);
        while condition(guard) {
            if is_late {
                return WaitTimeoutResult(true);
            }
            self.wait_once(guard, deadline);
            // Check the clock, not the result of the wait. Otherwise a stream of notifications
            // could keep this thread here forever.
            is_late = deadline.has_passed();
        }
        WaitTimeoutResult(false)
    }

    /// Like [`wait_while_for`](Self::wait_while_for), but times out at `deadline`.
    pub fn wait_while_until<T: ?Sized>(
        &self,
        guard: &mut MutexGuard<'_, T>,
        condition: impl FnMut(&mut T) -> bool,
        deadline: Instant,
    ) -> WaitTimeoutResult {
        self.wait_while_for(guard, condition, deadline.saturating_duration_since(Instant::now()))
    }

    /// Notifies the thread that has waited longest, and returns whether there was one.
    ///
    /// Change the data while holding the lock. You may notify before or after unlocking.
    #[inline]
    pub fn notify_one(&self) -> bool {
        self.has_waiters() && self.notify_oldest()
    }

    /// Notifies all waiting threads, and returns their number.
    #[inline]
    pub fn notify_all(&self) -> usize {
        if self.has_waiters() { self.notify_each() } else { 0 }
    }

    /// Returns whether the queue may hold a thread.
    #[inline]
    fn has_waiters(&self) -> bool {
        // Relaxed: a waiter increments the count before it releases the caller's mutex, so any
        // thread that has locked that mutex since then sees the increment. A notification from any
        // other thread counts as preceding the wait.
        self.waiting.load(Relaxed) > 0
    }

    fn notify_oldest(&self) -> bool {
        let oldest = self.remove(VecDeque::pop_front);
        oldest.inspect(|waiter| waiter.signal()).is_some()
    }

    fn notify_each(&self) -> usize {
        let chosen = self.remove(std::mem::take);
        chosen.iter().for_each(|waiter| waiter.signal());
        chosen.len()
    }

    /// Waits once, and returns whether a notification has ended the wait.
    fn wait_once<T: ?Sized>(&self, guard: &mut MutexGuard<'_, T>, deadline: Deadline) -> bool {
        // Enqueue before unlocking, so that a notification right after the unlock finds this
        // thread.
        let waiter = self.enqueue();
        guard.unlocked(|| waiter.sleep(deadline) || self.is_notified_after_all(&waiter))
    }

    fn enqueue(&self) -> Arc<Waiter> {
        let waiter = Arc::new(Waiter::new());
        let mut queue = self.queue.lock();
        queue.push_back(Arc::clone(&waiter));
        self.waiting.fetch_add(1, Relaxed);
        waiter
    }

    /// Removes a timed-out waiter from the queue and returns `false`. If a notifier has already
    /// dequeued the waiter, waits for its signal and returns `true`, because no other thread will
    /// receive that notification.
    fn is_notified_after_all(&self, waiter: &Arc<Waiter>) -> bool {
        let withdrawn = self.remove(|queue| {
            let position = queue.iter().position(|queued| Arc::ptr_eq(queued, waiter))?;
            queue.remove(position)
        });
        withdrawn.is_none() && waiter.sleep(Deadline::NEVER)
    }

    /// Calls `remove` on the locked queue, and decreases `waiting` by the number of entries that it
    /// removed.
    fn remove<R>(&self, remove: impl FnOnce(&mut VecDeque<Arc<Waiter>>) -> R) -> R {
        let mut queue = self.queue.lock();
        let before = queue.len();
        let removed = remove(&mut queue);
        self.waiting.fetch_sub((before - queue.len()) as u64, Relaxed);
        removed
    }
}

impl Default for Condvar {
    fn default() -> Self {
        Self::new()
    }
}

impl fmt::Debug for Condvar {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Condvar").field("waiting", &self.waiting.load(Relaxed)).finish()
    }
}
