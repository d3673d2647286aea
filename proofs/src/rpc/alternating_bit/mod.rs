//! The alternating bit protocol.

mod bugs;
mod words;

use bisim_models::rpc::alternating_bit::AlternatingBit;

use crate::evidence::Target;
use crate::shared::entry::Entry;

pub(crate) const ENTRY: Entry = Entry::new(target).with_rewording(words::reword);

/// Returns the target `alternating-bit`: its model, checks and seeded bugs.
fn target() -> Target {
    Target {
        title: "reliable delivery over lossy channels, with a one-bit sequence number",
        papers: &[
            "Bartlett, Scantlebury, Wilkinson, A note on reliable full-duplex transmission, 1969",
            "tlaplus/Examples, SpecifyingSystems/TLC/MCAlternatingBit.tla (Lamport)",
        ],
        files: &["models/src/rpc/alternating_bit.rs"],
        bugs: bugs::bugs(),
        ..Target::of::<AlternatingBit>("rpc")
    }
}
