//! A futex emulation for systems other than Linux, built from mutexes and condition variables.
//!
//! A word's address selects a bucket in a fixed table. A waiter holds the bucket's lock from the
//! comparison until it sleeps, and a waker takes the same lock, so the two steps appear atomic.
//! Words that share a bucket wake each other's threads, which see a spurious wake-up.

use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Condvar, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use super::Deadline;
use crate::sync::Waited;

struct Bucket {
    lock: Mutex<()>,
    wakeup: Condvar,
}

static BUCKETS: [Bucket; 64] =
    [const { Bucket { lock: Mutex::new(()), wakeup: Condvar::new() } }; 64];

impl Bucket {
    fn of(word: &AtomicU32) -> &'static Self {
        // The lowest two bits of an aligned address are zero.
        &BUCKETS[(std::ptr::from_ref(word) as usize >> 2) % BUCKETS.len()]
    }

    fn lock(&self) -> MutexGuard<'_, ()> {
        self.lock.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Sleeps if `word` equals `expected`, until woken or until `deadline`. Comparing and sleeping are
/// one atomic step.
pub(super) fn wait(word: &AtomicU32, expected: u32, deadline: Deadline) -> Waited {
    wait_for(word, expected, deadline.remaining(), deadline)
}

/// Like [`wait`], but asks the system for a sleep of at most `timeout`.
fn wait_for(
    word: &AtomicU32,
    expected: u32,
    timeout: Option<Duration>,
    deadline: Deadline,
) -> Waited {
    let bucket = Bucket::of(word);
    let guard = bucket.lock();
    if word.load(Ordering::Relaxed) != expected {
        return Waited::Refused;
    }
    let Some(timeout) = timeout else {
        drop(bucket.wakeup.wait(guard));
        return Waited::Woken;
    };
    match bucket.wakeup.wait_timeout(guard, timeout) {
        // Windows may report a timeout before the time has passed.
        Ok((_, result)) if result.timed_out() && deadline.has_passed() => Waited::Expired,
        Ok(_) | Err(_) => Waited::Woken,
    }
}

/// Wakes at least one thread that sleeps on `word`, if there is one. It wakes the whole bucket,
/// because a single notification might reach a thread that sleeps on another word.
pub(super) fn wake_one(word: &AtomicU32) {
    wake_all(word);
}

/// Wakes the threads that sleep on `word`, and those of other words in the bucket.
pub(super) fn wake_all(word: &AtomicU32) {
    let bucket = Bucket::of(word);
    let guard = bucket.lock();
    bucket.wakeup.notify_all();
    drop(guard);
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicU32, Ordering};
    use std::time::Duration;

    use super::{wait, wait_for, wake_one};
    use crate::sync::watchdog::watched;
    use crate::sync::{Deadline, Waited};

    #[test]
    fn another_value_is_refused_and_a_deadline_passes() {
        let word = AtomicU32::new(1);
        assert_eq!(wait(&word, 0, Deadline::NEVER), Waited::Refused);
        assert_eq!(wait(&word, 1, Deadline::after(Duration::ZERO)), Waited::Expired);
    }

    #[test]
    fn a_timeout_that_the_system_reports_early_is_a_spurious_wake_up() {
        let (word, deadline) = (AtomicU32::new(0), Deadline::after(Duration::from_hours(1)));
        assert_eq!(wait_for(&word, 0, Some(Duration::ZERO), deadline), Waited::Woken);
    }

    #[test]
    fn a_sleeper_is_woken() {
        watched(|| {
            static WORD: AtomicU32 = AtomicU32::new(0);
            let sleeper = std::thread::spawn(|| {
                while WORD.load(Ordering::Acquire) == 0 {
                    wait(&WORD, 0, Deadline::NEVER);
                }
            });
            WORD.store(1, Ordering::Release);
            wake_one(&WORD);
            assert!(sleeper.join().is_ok());
        });
    }
}
