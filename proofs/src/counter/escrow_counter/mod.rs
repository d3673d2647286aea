//! The counter without a leader that never falls below 0.

mod bugs;

use bisim::counter::gossip::EscrowCounter;

use crate::counter::gossip;
use crate::evidence::Target;
use crate::shared::entry::Entry;

pub(crate) const ENTRY: Entry = Entry::new(target);

/// The target.
pub fn target() -> Target {
    Target {
        title: "a counter without a leader that never falls below 0",
        papers: &[
            "O'Neil, The Escrow transactional method, 1986",
            "Balegas et al., Extending eventually consistent cloud databases, 2015",
        ],
        files: &["models/src/counter/gossip/escrow_counter.rs", gossip::PAGE, gossip::MAPPING],
        bugs: bugs::bugs(),
        ..gossip::target::<EscrowCounter>()
    }
}
