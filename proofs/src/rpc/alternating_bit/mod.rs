//! The alternating bit protocol.

mod bugs;

use bisim_models::rpc::alternating_bit::AlternatingBit;

use crate::evidence::Target;
use crate::shared::entry::Entry;

pub(crate) const ENTRY: Entry = Entry::new(target);

/// The target.
pub fn target() -> Target {
    Target {
        title: "one bit tells a new message from a copy of the last one",
        papers: &[
            "Bartlett, Scantlebury, Wilkinson, A note on reliable full-duplex transmission, 1969",
            "tlaplus/Examples, SpecifyingSystems/TLC/MCAlternatingBit.tla (Lamport)",
        ],
        files: &["models/src/rpc/alternating_bit.rs"],
        bugs: bugs::bugs(),
        ..Target::of::<AlternatingBit>("rpc")
    }
}
