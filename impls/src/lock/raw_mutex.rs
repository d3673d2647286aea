//! The locking algorithm of the mutex, without the data that it protects.

use std::time::Duration;

use super::expect_taken;
use crate::sync::Ordering::{Acquire, Relaxed, Release};
use crate::sync::{self, AtomicU32, Deadline, Waited};

/// No thread holds the lock.
const UNLOCKED: u32 = 0;
/// A thread holds the lock, and no waiter has marked it as contended.
const LOCKED: u32 = 1;
/// A thread holds the lock, and other threads may be asleep waiting for it.
const CONTENDED: u32 = 2;

/// A three-state futex mutex that holds no data.
///
/// One atomic word records whether the lock is unlocked, locked, or contended (locked, with
/// possible sleepers). Only the contended state leads to system calls: uncontended calls of
/// [`lock`](Self::lock) and [`unlock`](Self::unlock) take one atomic instruction each.
///
/// Sources: Ulrich Drepper, "Futexes Are Tricky" (2011), section 6, "Mutex, Take 3"; Mara Bos,
/// *Rust Atomics and Locks* (2023), chapter 9.
///
/// # Memory orderings
///
/// | where | ordering | pairs with | when it is relaxed |
/// |---|---|---|---|
/// | `acquire`, success | Acquire | the Release in `unlock` | loom: a race on the data |
/// | `mark` | Acquire | the Release in `unlock` | loom: a race on the data |
/// | `unlock` | Release | the Acquire in `acquire` and in `mark` | loom: a race on the data |
/// | `acquire`, failure; `spin` | Relaxed | nothing: it says nothing about the data | |
///
/// `bisim conform mutex --weaken` relaxes each of the first three in turn.
#[derive(Debug)]
pub struct RawMutex {
    word: AtomicU32,
}

impl RawMutex {
    sync::constructor! {
        /// Creates an unlocked mutex.
        pub fn new() -> Self {
            Self { word: AtomicU32::new(UNLOCKED) }
        }
    }

    /// Acquires the lock, blocking until it is available.
    ///
    /// Deadlocks if the current thread already holds the lock.
    #[inline]
    pub fn lock(&self) {
        if !self.acquire() {
            self.lock_contended(Deadline::NEVER);
        }
    }

    /// Tries to acquire the lock without blocking. Returns `true` on success.
    #[inline]
    #[must_use = "the lock is held only if this returns `true`"]
    pub fn try_lock(&self) -> bool {
        self.acquire()
    }

    /// Tries to acquire the lock, blocking for at most `timeout`. Returns `true` on success.
    #[inline]
    #[must_use = "the lock is held only if this returns `true`"]
    pub fn try_lock_for(&self, timeout: Duration) -> bool {
        self.acquire() || (!timeout.is_zero() && self.lock_contended(Deadline::after(timeout)))
    }

    /// Returns whether any thread currently holds the lock.
    #[inline]
    pub fn is_locked(&self) -> bool {
        self.word.load(Relaxed) != UNLOCKED
    }

    /// Releases the lock, and wakes one sleeping thread if the lock was contended.
    ///
    /// The lock is not handed to the woken thread: a running thread may acquire it first. This
    /// keeps the lock in use while the sleeper wakes up, but the sleeper may have to wait again, so
    /// the lock is not fair.
    ///
    /// Only the thread that holds the lock may call this. A call from another thread breaks mutual
    /// exclusion. A call on an unlocked mutex does nothing, or panics in a debug build.
    #[inline]
    pub fn unlock(&self) {
        // Release: pairs with the Acquire in `acquire` and in `mark`, so this critical section
        // happens before the next one. A single swap both unlocks and reads the old state. With a
        // separate load and store, a thread could mark the lock and fall asleep in between.
        let before = self.word.swap(UNLOCKED, Release);
        expect_taken(|| before != UNLOCKED);
        if before == CONTENDED {
            // Wake after the swap, not before. A thread that wakes while the lock is still held
            // goes back to sleep, and nothing would wake it again.
            sync::wake_one(&self.word);
        }
    }

    /// Changes the word from `UNLOCKED` to `LOCKED`. Returns `false` if the lock is held.
    #[inline]
    fn acquire(&self) -> bool {
        // Acquire: pairs with the Release in `unlock`. On failure the thread does not access the
        // data, so Relaxed is enough.
        self.word.compare_exchange(UNLOCKED, LOCKED, Acquire, Relaxed).is_ok()
    }

    /// Sets the word to `CONTENDED`. Returns `true` if the lock was free, in which case this thread
    /// now holds it.
    fn mark(&self) -> bool {
        // Acquire: pairs with the Release in `unlock`, for the case that the lock is free.
        self.word.swap(CONTENDED, Acquire) == UNLOCKED
    }

    /// The slow path: spins briefly, then sleeps. Returns whether it took the lock.
    #[cold]
    fn lock_contended(&self, deadline: Deadline) -> bool {
        if self.spin() {
            return true;
        }
        // From here on this thread takes the lock as CONTENDED, never as LOCKED. `unlock` clears
        // the word and wakes only one sleeper. If that thread stored LOCKED, its own `unlock`
        // would wake nobody, and the other sleepers would sleep for ever.
        while !self.mark() {
            // The kernel puts the thread to sleep only if the word is still CONTENDED. Otherwise
            // the owner has unlocked since `mark`, and its wake-up may already be past.
            if sync::wait(&self.word, CONTENDED, deadline) == Waited::Expired {
                // The last attempt may store LOCKED. This thread has consumed no wake-up since its
                // last `mark`, so no other sleeper depends on it.
                return self.acquire();
            }
        }
        true
    }

    /// Spins for a bounded time, and takes the lock if it becomes free. It gives up at once if
    /// other threads already sleep, since spinning is then unlikely to succeed.
    fn spin(&self) -> bool {
        // A load is cheap: the cache line stays shared until a thread writes.
        let attempt = || match self.word.load(Relaxed) {
            UNLOCKED if self.acquire() => Some(true),
            CONTENDED => Some(false),
            _ => None,
        };
        attempt().or_else(|| sync::retry(attempt)).unwrap_or(false)
    }
}

impl Default for RawMutex {
    fn default() -> Self {
        Self::new()
    }
}

#[cfg(all(test, not(any(model_loom, model_shuttle))))]
mod tests {
    use std::thread;
    use std::time::{Duration, Instant};

    use super::{RawMutex, Relaxed, UNLOCKED};

    /// The owner is stalled in `unlock`, between its swap and the wake-up.
    #[test]
    fn a_timed_wait_takes_a_lock_whose_wake_up_is_late() {
        let mut timeout = Duration::from_millis(20);
        loop {
            let (mutex, start) = (RawMutex::new(), Instant::now());
            mutex.lock();
            let (is_in_time, is_taken) = thread::scope(|scope| {
                let waiter = scope.spawn(|| mutex.try_lock_for(timeout));
                thread::sleep(timeout / 2);
                mutex.word.store(UNLOCKED, Relaxed);
                (start.elapsed() < timeout, waiter.join().unwrap())
            });
            if is_in_time {
                return assert!(is_taken);
            }
            timeout *= 2;
        }
    }
}
