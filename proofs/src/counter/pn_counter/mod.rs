//! The counter without a leader that goes up and down.

mod bugs;

use bisim::counter::gossip::PnCounter;

use crate::counter::gossip;
use crate::evidence::Target;
use crate::shared::entry::Entry;

pub(crate) const ENTRY: Entry = Entry::new(target);

/// The target.
pub fn target() -> Target {
    Target {
        title: "a counter without a leader that goes up and down",
        files: &["models/src/counter/gossip/pn_counter.rs", gossip::PAGE, gossip::MAPPING],
        bugs: bugs::bugs(),
        ..gossip::target::<PnCounter>()
    }
}
