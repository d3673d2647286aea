//! The checks of the counter in a key-value store, which applies each add once despite retries.

mod bugs;
mod mapping;
mod scenarios;
mod theorem;
mod words;

use crate::counter::simulation::Counting;
use crate::evidence::Target;
use crate::sequences::Sequences;
use crate::shared::entry::Entry;
use crate::shared::store_clients::LateErrors as _;

pub use mapping::CounterNodes;

pub(crate) const ENTRY: Entry = Entry::new(target)
    .with_theorem(theorem::theorem)
    .with_rewording(words::reword)
    .with_words_of_code(&words::CODE)
    .with_legend_of_code("revisions above 0 are 1 less in the model, and in comparisons with it");

/// Returns the target: its model, its conformance checks and its seeded bugs.
pub fn target() -> Target {
    let mut target = Target {
        title: "a counter in a key-value store that applies each add once, despite retries",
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
