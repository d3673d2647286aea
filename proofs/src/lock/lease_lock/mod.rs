//! The checks of the distributed lock, which uses a key-value store, leases and fencing tokens.

mod bugs;
mod mapping;
mod recovery;
mod scenarios;
mod words;
mod theorem;

use crate::evidence::Target;
use crate::sequences::Sequences;
use crate::shared::entry::Entry;
use crate::shared::store_clients::LateErrors as _;

pub use mapping::LeaseLockNodes;
pub use scenarios::SimulatedLock;

pub(crate) const ENTRY: Entry = Entry::new(target)
    .with_theorem(theorem::theorem)
    .with_rewording(words::reword)
    .with_words_of_code(&words::CODE)
    .with_legend_of_code(
        "tokens and revisions are 1 less in the model, and in comparisons with it",
    );

/// Returns the target: its model, its conformance checks and its seeded bugs.
pub fn target() -> Target {
    let mut nodes = LeaseLockNodes::target("lock");
    nodes.systems.push(Sequences::<scenarios::Crowded>::boxed());
    nodes.systems.push(recovery::Check::boxed());
    Target {
        title: "a distributed lock with leases, and a resource with fencing tokens",
        papers: &[
            "Gray, Cheriton, Leases, 1989",
            "Burrows, The Chubby lock service, 2006",
            "Kleppmann, How to do distributed locking, 2016",
        ],
        files: &["models/src/lock/lease_lock.rs", "impls/src/lock/lease_lock/README.md"],
        simulation: Some(LeaseLockNodes::simulate::<SimulatedLock>),
        bugs: bugs::bugs(),
        ..nodes
    }
}
