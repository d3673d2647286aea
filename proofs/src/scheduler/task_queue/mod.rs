//! The queue of tasks.

mod bugs;
mod mapping;
mod scenarios;
mod tie;

use bisim_models::scheduler::task_queue::TaskQueue;

use crate::evidence::Target;
use crate::shared::entry::Entry;
use crate::threads::Threads;

pub use mapping::QueueMapping;
pub use scenarios::QueueAlgorithm;

pub(crate) const ENTRY: Entry = Entry::new(target).with_theorem(tie::theorem);

/// The target.
pub fn target() -> Target {
    Target {
        title: "a queue of tasks with executors that take from it",
        papers: &["textbook; Go's worker pools"],
        files: &["models/src/scheduler/task_queue.rs", "impls/src/scheduler/task_queue/mod.rs"],
        systems: vec![Threads::<QueueAlgorithm>::boxed()],
        bugs: bugs::bugs(),
        ..Target::of::<TaskQueue>("scheduler")
    }
}
