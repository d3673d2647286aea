//! The checks of the PN-Counter, a counter CRDT with increments and decrements.

mod bugs;

use bisim::counter::gossip::PnCounter;
use bisim_models::counter::gossip as model;

use crate::counter::{gossip, gossip_words};
use crate::evidence::Target;
use crate::shared::entry::Entry;

pub(crate) const ENTRY: Entry = Entry::new(target)
    .with_rewording(gossip_words::reword::<model::PnCounter>)
    .with_words_of_code(&gossip_words::CODE)
    .with_fault(gossip_words::fault::<model::PnCounter>);

/// Returns the target: its model, its conformance checks and its seeded bugs.
fn target() -> Target {
    Target {
        title: "a counter CRDT with increments and decrements",
        files: &["models/src/counter/gossip/pn_counter.rs", gossip::PAGE, gossip::MAPPING],
        bugs: bugs::bugs(),
        ..gossip::target::<PnCounter>()
    }
}
