//! A Go program that counts, and the memory orderings of the shipped counters of one number. The
//! target `shared-counter` compares their steps with a model.

pub mod bugs;
mod mapping;
mod scenarios;

use bisim_models::counter::Counter;

use crate::evidence::Target;
use crate::shared::entry::Entry;
use crate::threads::Threads;

pub use scenarios::{Call, CounterAlgorithm, Counts, Judged, Kind, Makes, Shipped};

pub(crate) const ENTRY: Entry = Entry::new(target);

/// The target.
pub fn target() -> Target {
    Target {
        title: "a Go program that counts in goroutines",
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
