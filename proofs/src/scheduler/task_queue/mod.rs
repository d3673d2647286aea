//! The checks of the task queue and its pool of executor threads.

mod bugs;
mod mapping;
mod scenarios;
mod words;
mod theorem;

use bisim_models::scheduler::task_queue::TaskQueue;

use crate::evidence::Target;
use crate::shared::entry::Entry;
use crate::threads::Threads;

pub use mapping::{QueueAlgorithm, QueueMapping};

pub(crate) const ENTRY: Entry =
    Entry::new(target).with_theorem(theorem::theorem).with_rewording(words::reword);

/// Returns the target: its model, its conformance checks and its seeded bugs.
pub fn target() -> Target {
    Target {
        title: "a shared task queue served by a pool of executor threads",
        papers: &["textbook; Go's worker pools"],
        files: &["models/src/scheduler/task_queue.rs", "impls/src/scheduler/task_queue/mod.rs"],
        systems: vec![Threads::<QueueAlgorithm>::boxed()],
        bugs: bugs::bugs(),
        ..Target::of::<TaskQueue>("scheduler")
    }
}
