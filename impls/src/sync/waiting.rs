//! The waiting policy of all locks, channels and executors: spin briefly, then sleep.
//!
//! A thread that cannot proceed polls for a few microseconds. That is less than a sleep and a
//! wake-up cost, and saves both if the thread that it waits for runs on another core. After that
//! it sleeps on a futex.
//!
//! The policy never yields. On a busy core, a thread that yields loses a whole time slice, whereas
//! the operating system runs a woken thread promptly. Only the ticket lock yields, because it
//! cannot sleep, and only after it has drawn its ticket.
//!
//! A primitive that promises an order records the waiter first, and spins afterwards. So no thread
//! is overtaken while it spins.

use super::Ordering::Relaxed;
use super::{AtomicU32, Deadline, Waited, spin_loop, wait, world};

/// The number of times that a thread polls before it sleeps.
const POLLS: u32 = 16;
/// The number of spin hints before each poll. A hint takes tens of nanoseconds. During this pause,
/// the thread leaves the polled cache line to the core that works on it.
const PAUSE: u32 = 8;

/// Repeats an `attempt` that has just failed, for a few microseconds. Returns its first result that
/// is `Some`, or `None` if the caller should go to sleep.
///
/// Under loom and shuttle it makes no attempt, unless the run asks for the production constants.
/// So a caller must be correct with any number of attempts, including none.
pub(crate) fn retry<T>(mut attempt: impl FnMut() -> Option<T>) -> Option<T> {
    let polls = if world::has_shipped_constants() { POLLS } else { 0 };
    (0..polls).find_map(|_| {
        (0..PAUSE).for_each(|_| spin_loop());
        attempt()
    })
}

/// Polls `condition` as [`retry`] does, and returns whether it came true.
pub(crate) fn spin_until(mut condition: impl FnMut() -> bool) -> bool {
    retry(|| condition().then_some(())).is_some()
}

/// Like [`wait`], but first spins in case that `word` is about to change.
pub(crate) fn spin_then_wait(word: &AtomicU32, expected: u32, deadline: Deadline) -> Waited {
    spin_until(|| word.load(Relaxed) != expected);
    wait(word, expected, deadline)
}
