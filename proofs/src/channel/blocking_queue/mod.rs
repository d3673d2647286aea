//! The bounded buffer with one set of waiting threads.

mod bugs;
mod mapping;
mod scenarios;

use bisim_models::channel::blocking_queue::BlockingQueue;

use crate::evidence::Target;
use crate::shared::entry::Entry;
use crate::threads::Threads;

pub(crate) const ENTRY: Entry = Entry::new(target);

/// The target.
pub fn target() -> Target {
    Target {
        title: "a bounded buffer with one set of waiting threads",
        papers: &[
            "lemmy/BlockingQueue, BlockingQueue.tla",
            "Hoare, Monitors: An Operating System Structuring Concept, 1974, section 4",
        ],
        files: &[
            "models/src/channel/blocking_queue.rs",
            "impls/src/channel/blocking_queue.rs",
            "benches/condvar.rs",
        ],
        systems: vec![Threads::<mapping::QueueAlgorithm>::boxed()],
        bugs: bugs::bugs(),
        ..Target::of::<BlockingQueue>("channel")
    }
}
