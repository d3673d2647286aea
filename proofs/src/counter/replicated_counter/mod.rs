//! The counter on a store: each add counts once, although its outcome may be unknown.

mod bugs;
mod mapping;
mod scenarios;
mod tie;

use crate::counter::simulation::Counting;
use crate::evidence::Target;
use crate::sequences::Sequences;
use crate::shared::entry::Entry;
use crate::shared::store_clients::LateErrors as _;

pub use mapping::CounterNodes;

pub(crate) const ENTRY: Entry = Entry::new(target).with_theorem(tie::theorem);

/// The target.
pub fn target() -> Target {
    let mut target = Target {
        title: "a counter on a store that counts each add once, however often it is sent",
        papers: &[
            "Birrell, Nelson, Implementing remote procedure calls, 1984",
            "Lee et al., Implementing linearizability at large scale and low latency, 2015",
        ],
        files: &[
            "models/src/counter/replicated_counter.rs",
            "impls/src/counter/replicated_counter/README.md",
        ],
        simulation: Some(CounterNodes::simulate::<Counting<CounterNodes>>),
        bugs: bugs::bugs(),
        ..CounterNodes::target("counter")
    };
    target.systems.push(Sequences::<scenarios::Values>::boxed());
    target
}
