//! The hash ring with bounded loads.

mod bugs;
mod mapping;
mod scenarios;

use bisim_models::hash_ring::bounded_load::BoundedLoad;

use crate::evidence::Target;
use crate::sequences::Sequences;
use crate::shared::entry::Entry;

pub use mapping::{Bins, Variant};

pub(crate) const ENTRY: Entry = Entry::new(target);

/// The target.
pub fn target() -> Target {
    Target {
        title: "a hash ring on which no node holds much more than its share",
        papers: &["Mirrokni, Thorup, Zadimoghaddam, Consistent Hashing with Bounded Loads, 2018"],
        files: &["models/src/hash_ring/bounded_load.rs", "impls/src/hash_ring/bounded.rs"],
        systems: vec![Sequences::<Bins>::boxed(), Sequences::<mapping::WeightedBins>::boxed()],
        bugs: bugs::bugs(),
        ..Target::of::<BoundedLoad>("hash_ring")
    }
}
