//! The checks of the escrow counter, a bounded counter CRDT that never falls below 0.

mod bugs;

use bisim::counter::gossip::EscrowCounter;

use crate::counter::gossip;
use crate::evidence::Target;
use crate::shared::entry::Entry;

pub(crate) const ENTRY: Entry = Entry::new(target);

/// Returns the target: its model, its conformance checks and its seeded bugs.
pub fn target() -> Target {
    Target {
        title: "a bounded counter CRDT that never falls below 0",
        papers: &[
            "O'Neil, The Escrow transactional method, 1986",
            "Balegas et al., Extending eventually consistent cloud databases, 2015",
        ],
        files: &["models/src/counter/gossip/escrow_counter.rs", gossip::PAGE, gossip::MAPPING],
        bugs: bugs::bugs(),
        ..gossip::target::<EscrowCounter>()
    }
}
