//! Lamport's first-in first-out buffer, which the model of the channel refines.

mod bugs;
mod mapping;
mod words;

use bisim_models::channel::fifo::Fifo;

use crate::evidence::Target;
use crate::shared::entry::Entry;

pub use mapping::{ChannelRefinesFifo, Wired};

pub(crate) const ENTRY: Entry = Entry::new(target).with_rewording(words::reword);

/// Returns the target: its model, its conformance checks and its seeded bugs.
pub fn target() -> Target {
    Target {
        title: "Lamport's FIFO buffer between an input and an output channel",
        papers: &[
            "Lamport, Specifying Systems, 2002, chapter 4",
            "tlaplus/Examples, SpecifyingSystems/FIFO/InnerFIFO.tla",
        ],
        files: &["models/src/channel/fifo.rs"],
        bugs: bugs::bugs(),
        ..Target::of::<Fifo>("channel")
    }
}
