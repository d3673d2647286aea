//! The checks of the bounded blocking queue for producers and consumers.

mod bugs;
mod mapping;
mod scenarios;
mod words;

use bisim_models::channel::blocking_queue::BlockingQueue;

use crate::evidence::Target;
use crate::shared::entry::Entry;
use crate::threads::Threads;

pub(crate) const ENTRY: Entry =
    Entry::new(target).with_rewording(words::reword).with_fault(words::fault);

/// Returns the target: its model, its conformance checks and its seeded bugs.
fn target() -> Target {
    Target {
        title: "a bounded blocking queue for producers and consumers",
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
