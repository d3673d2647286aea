//! The distributed queue of tasks: clients of one store, with leases and attempts.

mod bugs;
mod mapping;
mod recovery;
mod scenarios;
mod tie;

use crate::evidence::Target;
use crate::shared::entry::Entry;
use crate::shared::store_clients::LateErrors as _;

pub use mapping::LeaseQueueNodes;
pub use scenarios::{QueueNode, SimulatedQueue};

pub(crate) const ENTRY: Entry = Entry::new(target).with_theorem(tie::theorem);

/// The target.
pub fn target() -> Target {
    let mut nodes = LeaseQueueNodes::target("scheduler");
    nodes.systems.push(Box::new(scenarios::Backlogs));
    nodes.systems.push(recovery::Check::boxed());
    Target {
        title: "a queue of tasks for workers on many machines, which may vanish",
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
