//! The Linux futex: `FUTEX_WAIT` and `FUTEX_WAKE` on a process-private word. See futex(2).

use std::sync::atomic::AtomicU32;

use rustix::io::Errno;
use rustix::thread::futex::{self, Flags, Timespec};

use super::Deadline;
use crate::sync::Waited;

/// Sleeps if `word` equals `expected`, until woken or until `deadline`. The kernel compares and
/// suspends the thread atomically, so a wake-up after the comparison is never lost.
///
/// The call orders no memory. The caller must load the word again with the ordering that it needs.
pub(super) fn wait(word: &AtomicU32, expected: u32, deadline: Deadline) -> Waited {
    let remaining = deadline.remaining().map(|left| Timespec {
        // 2^63 seconds and more are longer than any thread waits.
        tv_sec: left.as_secs().try_into().unwrap_or(i64::MAX),
        tv_nsec: left.subsec_nanos().into(),
    });
    match futex::wait(word, Flags::PRIVATE, expected, remaining.as_ref()) {
        Err(Errno::AGAIN) => Waited::Refused,
        Err(Errno::TIMEDOUT) => Waited::Expired,
        // A signal handler ran (EINTR), which the caller treats as a spurious wake-up.
        Ok(()) | Err(_) => Waited::Woken,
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
