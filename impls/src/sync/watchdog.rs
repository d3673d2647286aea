//! A watchdog that makes a unit test fail where a lost wake-up would make it hang.
//!
//! It gives up only after a long time without progress, and any wake-up in the process counts as
//! progress. It measures that time in polls of its own, so a slow or suspended process does not use
//! it up.

use std::panic::resume_unwind;
use std::sync::atomic::{AtomicU32, Ordering::Relaxed};
use std::thread;
use std::time::Duration;

/// The pause between two polls.
const TICK: Duration = Duration::from_millis(1);
/// The number of consecutive polls without progress after which a test fails.
const PATIENCE: u32 = 20_000;
/// The number of polls after which a test fails despite progress, as a multiple of the patience. A
/// periodic timer keeps waking threads while its test hangs.
const MOST_EXTENSIONS: u32 = 15;

/// The number of wake-ups in this process. It wraps.
static PROGRESS: AtomicU32 = AtomicU32::new(0);

/// Records that some thread has made progress.
pub(crate) fn progress() {
    PROGRESS.fetch_add(1, Relaxed);
}

/// Runs the body of a test on a new thread, and passes its panic on.
///
/// # Panics
/// Also panics if the test hangs. Its threads are then left behind.
#[track_caller]
pub(crate) fn watched(test: impl FnOnce() + Send + 'static) {
    let name = thread::current().name().unwrap_or("test").to_owned();
    let thread = thread::Builder::new().name(name).spawn(test).expect("a thread starts");
    until(|| thread.is_finished());
    thread.join().unwrap_or_else(|payload| resume_unwind(payload));
}

/// Waits until another thread makes `condition` true.
///
/// # Panics
/// Panics if the threads stop making progress first.
#[track_caller]
pub(crate) fn until(condition: impl FnMut() -> bool) {
    let came_true = poll(PATIENCE, &PROGRESS, condition);
    assert!(came_true, "the test hangs: a wake-up was lost, or its threads are deadlocked");
}

/// Polls until `condition` is true. Returns `false` if `progress` stays the same for `patience`
/// polls.
fn poll(patience: u32, progress: &AtomicU32, mut condition: impl FnMut() -> bool) -> bool {
    let (mut seen, mut idle) = (progress.load(Relaxed), 0);
    for _ in 0..patience * MOST_EXTENSIONS {
        if condition() {
            return true;
        }
        thread::sleep(TICK);
        let now = progress.load(Relaxed);
        (seen, idle) = (now, if now == seen { idle + 1 } else { 0 });
        if idle == patience {
            break;
        }
    }
    false
}

#[test]
fn the_watchdog_waits_while_there_is_progress_but_not_for_ever() {
    let polls_with_progress_in = |first: u32| {
        let (progress, mut polls) = (AtomicU32::new(0), 0);
        assert!(!poll(3, &progress, || {
            polls += 1;
            progress.store(polls.min(first), Relaxed);
            false
        }));
        polls
    };
    assert_eq!([0, 10, u32::MAX].map(polls_with_progress_in), [3, 13, 3 * MOST_EXTENSIONS]);
}

#[test]
#[should_panic = "in the body"]
fn the_watchdog_passes_a_failure_on() {
    watched(|| panic!("in the body"));
}
