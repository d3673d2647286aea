//! The checks of the striped counter.

mod bugs;
mod mapping;
mod scenarios;
mod words;

use bisim_models::counter::striped::StripedCounter;

use crate::evidence::Target;
use crate::sequences::Sequences;
use crate::shared::entry::Entry;
use crate::threads::Threads;

pub use mapping::{Call, StripedAlgorithm, StripedMapping};
pub use scenarios::{PowersOfTwo, Stripes};

pub(crate) const ENTRY: Entry = Entry::new(target)
    .with_rewording(words::reword)
    .with_atomics(&["stripe {}"])
    .with_exact_sentences();

/// Returns the target: its model, its conformance checks and its seeded bugs.
pub fn target() -> Target {
    Target {
        title: "a counter split into stripes, which a read sums one at a time",
        papers: &[
            "Lea, LongAdder in java.util.concurrent.atomic",
            "Herlihy & Wing, Linearizability, ACM TOPLAS 12(3), 1990",
        ],
        files: &[
            "models/src/counter/striped.rs",
            "impls/src/counter/striped.rs",
            "benches/counter.rs",
        ],
        systems: vec![
            Threads::<StripedAlgorithm>::boxed(),
            Sequences::<mapping::Production>::boxed(),
            Box::new(mapping::SUMS),
        ],
        bugs: bugs::bugs(),
        ..Target::of::<StripedCounter>("counter")
    }
}
