//! Dijkstra's detection of termination on a ring.

mod bugs;
mod words;

use bisim_models::classics::termination_detection::TerminationDetection;

use crate::evidence::Target;
use crate::shared::entry::Entry;

pub(crate) const ENTRY: Entry = Entry::new(target).with_rewording(words::reword);

/// Returns the target `termination-detection`: its model, checks and seeded bugs.
fn target() -> Target {
    Target {
        title: "a token on a ring detects that every node is passive",
        papers: &[
            "Dijkstra, Feijen & van Gasteren, EWD 840, 1983",
            "tlaplus/Examples, ewd840/EWD840.tla (Merz)",
        ],
        files: &["models/src/classics/termination_detection/mod.rs"],
        bugs: bugs::bugs(),
        ..Target::of::<TerminationDetection>("classics")
    }
}
