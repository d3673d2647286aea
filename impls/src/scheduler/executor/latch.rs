//! A one-shot latch that one thread waits for and another sets.

use crate::sync::Ordering::{AcqRel, Acquire, Relaxed};
use crate::sync::{self, AtomicU32, Deadline};

/// The latch is not set, and the waiter has not slept.
const UNSET: u32 = 0;
/// The waiter is a worker, and may be asleep on one of its pool's eventcounts.
const ASLEEP: u32 = 1;
/// The waiter may be blocked on the latch's own futex word.
const BLOCKED: u32 = 2;
/// The awaited event has happened.
const SET: u32 = 3;

/// A one-shot flag in a single atomic word, with at most one waiting thread.
///
/// The Release in `set` pairs with the Acquire in `is_set`, so a thread that finds the latch set
/// also sees all earlier writes. The Release in `fall_asleep` pairs with the Acquire in `set`, so
/// the setting thread sees that the sleeping worker is counted as idle.
#[derive(Debug)]
pub(super) struct Latch {
    word: AtomicU32,
}

impl Latch {
    sync::constructor! {
        /// Creates a latch that is not set.
        pub(super) fn new() -> Self {
            Self { word: AtomicU32::new(UNSET) }
        }
    }

    /// Returns whether the latch is set.
    #[inline]
    pub(super) fn is_set(&self) -> bool {
        self.word.load(Acquire) == SET
    }

    /// Sets the latch, and wakes the waiter if it is blocked in `block`. Returns `true` if the
    /// waiter may instead be asleep in its pool, in which case the caller must wake it.
    ///
    /// # Safety
    /// `this` must point to a live latch. If the waiter may call `block`, the latch must outlive
    /// this call. Otherwise the waiter may free it as soon as it sees it set.
    #[must_use = "a thread may sleep"]
    pub(super) unsafe fn set(this: *const Self) -> bool {
        // SAFETY: the latch is alive, and is accessed again only if the waiter is blocked.
        let old = unsafe { (*this).word.swap(SET, AcqRel) };
        if old == BLOCKED {
            // SAFETY: the waiter uses `block`, so the caller keeps the latch alive for this call.
            unsafe { sync::wake_all(&(*this).word) }
        }
        // A worker announces itself before it sets `ASLEEP`, so the caller will see it as idle.
        old == ASLEEP
    }

    /// Records that the waiting worker is about to sleep in its pool. Returns `false` if the latch
    /// is already set.
    pub(super) fn fall_asleep(&self) -> bool {
        // On failure the word is either `ASLEEP`, from an earlier sleep, or `SET`, which the caller
        // reads again with an Acquire.
        match self.word.compare_exchange(UNSET, ASLEEP, AcqRel, Relaxed) {
            Ok(_) => true,
            Err(other) => other == ASLEEP,
        }
    }

    /// Blocks the thread until the latch is set.
    pub(super) fn block(&self) {
        sync::spin_until(|| self.is_set());
        while !self.is_set() {
            // If this fails, the latch was set meanwhile: no other thread blocks here.
            let _ = self.word.compare_exchange(UNSET, BLOCKED, Relaxed, Relaxed);
            sync::wait(&self.word, BLOCKED, Deadline::NEVER);
        }
    }
}
