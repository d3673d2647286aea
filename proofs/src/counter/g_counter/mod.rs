//! The counter without a leader that only grows.

mod bugs;

use bisim::counter::gossip::GCounter;

use crate::counter::gossip;
use crate::evidence::Target;
use crate::shared::entry::Entry;

pub(crate) const ENTRY: Entry = Entry::new(target);

/// The target.
pub fn target() -> Target {
    Target {
        title: "a counter without a leader that only grows",
        files: &["models/src/counter/gossip/g_counter.rs", gossip::PAGE, gossip::MAPPING],
        bugs: bugs::bugs(),
        ..gossip::target::<GCounter>()
    }
}
