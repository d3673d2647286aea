//! The checks of a Go program that counts in goroutines, and of the memory orderings of the atomic,
//! bounded and locked counters. The target `shared-counter` compares their steps with a model.

mod bugs;
mod mapping;
mod scenarios;
mod words;

use bisim_models::counter::Counter;

use crate::evidence::Target;
use crate::shared::entry::Entry;
use crate::threads::Threads;

pub use scenarios::{Call, CounterAlgorithm, Counts, Judged, Kind, Makes, Shipped};

pub(crate) const ENTRY: Entry =
    Entry::new(target).with_rewording(words::reword).with_atomics(&["the count"]);

/// Returns the target: its model, its conformance checks and its seeded bugs.
pub fn target() -> Target {
    Target {
        title: "a Go program whose goroutines increment a shared counter",
        papers: &["The Go Programming Language Specification", "Go package sync"],
        files: &[
            "models/src/counter/counter.rs",
            "impls/src/counter/README.md",
            "benches/counter.rs",
        ],
        systems: vec![Threads::<CounterAlgorithm>::boxed(), Threads::<mapping::Program>::boxed()],
        bugs: bugs::bugs(),
        ..Target::of::<Counter>("counter")
    }
}
