//! Tells which threads of a run are unwinding a panic.
//!
//! They share one thread of the operating system, so `std::thread::panicking` is true in all of
//! them while any one unwinds.

use super::event::Name;
use crate::panics::HAS_BEGUN;

#[derive(Default)]
pub(super) struct Unwinding {
    threads: Vec<Name>,
    /// Whether two panics have overlapped. std does not say when the code catches the first.
    pub(super) is_uncertain: bool,
}

impl Unwinding {
    /// Returns whether the thread `running` is unwinding. Each step must ask, so that a new panic
    /// is attributed to the right thread.
    pub(super) fn includes(&mut self, running: Name) -> bool {
        let has_begun = HAS_BEGUN.take();
        if !std::thread::panicking() {
            self.threads.clear();
            self.is_uncertain = false;
        } else if has_begun || self.threads.is_empty() {
            // `resume_unwind` calls no hook, so its panic shows only in the empty list.
            self.is_uncertain |= self.threads.iter().any(|other| *other != running);
            self.threads.push(running);
        }
        self.threads.contains(&running)
    }

    /// Records that `thread` has caught its panic, if it had one.
    pub(super) fn remove(&mut self, thread: Name) {
        self.threads.retain(|other| *other != thread);
    }
}
