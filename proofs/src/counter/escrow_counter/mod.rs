//! The checks of the escrow counter, a bounded counter CRDT that never falls below 0.

mod bugs;

use bisim::counter::gossip::EscrowCounter;
use bisim_models::counter::gossip as model;

use crate::counter::{gossip, gossip_words};
use crate::evidence::Target;
use crate::shared::entry::Entry;

pub(crate) const ENTRY: Entry = Entry::new(target)
    .with_rewording(gossip_words::reword::<model::EscrowCounter>)
    .with_words_of_code(&gossip_words::CODE)
    .with_fault(gossip_words::fault::<model::EscrowCounter>);

/// Returns the target: its model, its conformance checks and its seeded bugs.
fn target() -> Target {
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
