//! The checks of the wait group.

mod bugs;
mod mapping;
mod scenarios;
mod words;

use bisim_models::lock::wait_group::WaitGroup;

use crate::evidence::Target;
use crate::lock::timeouts;
use crate::shared::entry::Entry;
use crate::threads::Threads;

pub use mapping::{Call, WaitGroupAlgorithm, WaitGroupMapping};
pub use scenarios::OnThreads;

pub(crate) const ENTRY: Entry =
    Entry::new(target).with_rewording(words::reword).with_exact_sentences();

/// Returns the target: its model, its conformance checks and its seeded bugs.
pub fn target() -> Target {
    Target {
        title: "a Go-style wait group, which blocks until all workers are done",
        papers: &["Go, package sync, WaitGroup"],
        files: &["models/src/lock/wait_group.rs", "impls/src/lock/wait_group.rs"],
        systems: vec![Threads::<WaitGroupAlgorithm>::boxed(), Box::new(timeouts::WAIT_GROUP)],
        bugs: bugs::bugs(),
        ..Target::of::<WaitGroup>("lock")
    }
}
