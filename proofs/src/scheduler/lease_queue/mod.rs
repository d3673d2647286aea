//! The checks of the distributed task queue, whose workers claim tasks in a store under leases.

mod bugs;
mod mapping;
mod recovery;
mod scenarios;
mod words;
mod theorem;

use crate::evidence::Target;
use crate::shared::entry::Entry;
use crate::shared::store_clients::LateErrors as _;

pub use mapping::LeaseQueueNodes;
pub use scenarios::{QueueNode, SimulatedQueue};

pub(crate) const ENTRY: Entry = Entry::new(target)
    .with_theorem(theorem::theorem)
    .with_rewording(words::reword)
    .with_words_of_code(&words::CODE);

/// Returns the target: its model, its conformance checks and its seeded bugs.
pub fn target() -> Target {
    let mut nodes = LeaseQueueNodes::target("scheduler");
    nodes.systems.push(Box::new(scenarios::Backlogs));
    nodes.systems.push(recovery::Check::boxed());
    Target {
        title: "a distributed task queue with leases, whose workers may crash",
        papers: &[
            "Gray, Cheriton, Leases, 1989",
            "Bernstein, Hsu, Mann, Implementing Recoverable Requests Using Queues, 1990",
            "Kleppmann, How to do distributed locking, 2016",
        ],
        files: &[
            "models/src/scheduler/lease_queue.rs",
            "impls/src/scheduler/lease_queue/README.md",
        ],
        simulation: Some(LeaseQueueNodes::simulate::<SimulatedQueue>),
        bugs: bugs::bugs(),
        ..nodes
    }
}
