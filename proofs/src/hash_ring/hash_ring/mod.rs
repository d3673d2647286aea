//! The checks of the consistent hash ring against its model.

mod bugs;
mod mapping;
mod scenarios;
mod words;
mod theorem;

use bisim_models::hash_ring::ring::HashRing;

use crate::evidence::Target;
use crate::sequences::Sequences;
use crate::shared::entry::Entry;

use mapping::Ring;

pub(crate) const ENTRY: Entry =
    Entry::new(target).with_theorem(theorem::theorem).with_rewording(words::reword);

/// Returns the target `hash-ring`: its model, checks and seeded bugs.
fn target() -> Target {
    Target {
        title: "consistent hashing: assigns keys to nodes, and moves few when nodes change",
        papers: &[
            "Karger et al., Consistent Hashing and Random Trees, 1997",
            "DeCandia et al., Dynamo, 2007",
        ],
        files: &[
            "models/src/hash_ring/ring.rs",
            "impls/src/hash_ring/README.md",
            "benches/hash_ring.rs",
        ],
        systems: vec![
            Sequences::<Ring>::boxed(),
            Sequences::<mapping::Batches>::boxed(),
            Sequences::<mapping::Small>::boxed(),
            Sequences::<mapping::Jump>::boxed(),
            Sequences::<mapping::Scores>::boxed(),
            Sequences::<mapping::Compatible>::boxed(),
        ],
        bugs: bugs::bugs(),
        deferred: bugs::DEFERRED,
        ..Target::of::<HashRing>("hash_ring")
    }
}
