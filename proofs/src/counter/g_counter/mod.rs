//! The checks of the G-Counter, a grow-only counter CRDT.

mod bugs;

use bisim::counter::gossip::GCounter;
use bisim_models::counter::gossip as model;

use crate::counter::{gossip, gossip_words};
use crate::evidence::Target;
use crate::shared::entry::Entry;

pub(crate) const ENTRY: Entry = Entry::new(target)
    .with_rewording(gossip_words::reword::<model::GCounter>)
    .with_words_of_code(&gossip_words::CODE)
    .with_fault(gossip_words::fault::<model::GCounter>);

/// Returns the target: its model, its conformance checks and its seeded bugs.
fn target() -> Target {
    Target {
        title: "a grow-only counter CRDT",
        files: &["models/src/counter/gossip/g_counter.rs", gossip::PAGE, gossip::MAPPING],
        bugs: bugs::bugs(),
        ..gossip::target::<GCounter>()
    }
}
