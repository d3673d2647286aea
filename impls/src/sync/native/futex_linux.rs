//! The Linux futex: `FUTEX_WAIT` and `FUTEX_WAKE` on a process-private word. See futex(2).

use std::sync::atomic::AtomicU32;
use std::time::Duration;

use rustix::io::Errno;
use rustix::thread::futex::{self, Flags, Timespec};

use super::Deadline;
use crate::sync::Waited;

/// Sleeps if `word` equals `expected`, until woken or until `deadline`. The kernel compares and
/// suspends the thread atomically, so a wake-up after the comparison is never lost.
///
/// The call orders no memory. The caller must load the word again with the ordering that it needs.
pub(super) fn wait(word: &AtomicU32, expected: u32, deadline: Deadline) -> Waited {
    let remaining = deadline.remaining().map(timespec);
    match futex::wait(word, Flags::PRIVATE, expected, remaining.as_ref()) {
        Err(Errno::AGAIN) => Waited::Refused,
        Err(Errno::TIMEDOUT) => Waited::Expired,
        // A signal handler ran (EINTR), which the caller treats as a spurious wake-up.
        Ok(()) | Err(_) => Waited::Woken,
    }
}

/// Converts a timeout for the kernel.
fn timespec(timeout: Duration) -> Timespec {
    Timespec {
        // 2^63 seconds and more are longer than any thread waits.
        tv_sec: timeout.as_secs().try_into().unwrap_or(i64::MAX),
        tv_nsec: timeout.subsec_nanos().into(),
    }
}

/// Wakes one of the threads that sleep on `word`, if there is one. The kernel chooses which.
pub(super) fn wake_one(word: &AtomicU32) {
    wake(word, 1);
}

/// Wakes all threads that sleep on `word`.
pub(super) fn wake_all(word: &AtomicU32) {
    // The kernel reads the count as a signed integer.
    wake(word, i32::MAX as u32);
}

fn wake(word: &AtomicU32, most: u32) {
    // The only errors are a bad address, which a reference cannot be, and a bad flag.
    let woken = futex::wake(word, Flags::PRIVATE, most);
    debug_assert!(woken.is_ok_and(|woken| woken <= most as usize), "{woken:?}");
}

#[test]
fn a_timeout_keeps_its_seconds_and_saturates() {
    let converted = |timeout| {
        let Timespec { tv_sec, tv_nsec } = timespec(timeout);
        (tv_sec, tv_nsec)
    };
    assert_eq!(converted(Duration::from_nanos(1)), (0, 1));
    assert_eq!(converted(Duration::from_millis(2_100)), (2, 100_000_000));
    assert_eq!(converted(Duration::from_secs(1 << 32)), (1 << 32, 0));
    assert_eq!(converted(Duration::MAX), (i64::MAX, 999_999_999));
}
