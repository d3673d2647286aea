//! The striped counter.

mod bugs;
mod mapping;
mod scenarios;

use bisim_models::counter::striped::StripedCounter;

use crate::evidence::Target;
use crate::sequences::Sequences;
use crate::shared::entry::Entry;
use crate::threads::Threads;

pub use mapping::StripedMapping;
pub use scenarios::{Call, PowersOfTwo, StripedAlgorithm, Stripes};

pub(crate) const ENTRY: Entry = Entry::new(target);

/// The target.
pub fn target() -> Target {
    Target {
        title: "a counter whose sum is read stripe by stripe",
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
