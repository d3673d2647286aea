//! The readers-writers problem, with requests served in order of arrival.

mod bugs;
mod words;

use bisim_models::classics::mutual_exclusion::readers_writers::ReadersWriters;

use crate::evidence::Target;
use crate::shared::entry::Entry;

pub(crate) const ENTRY: Entry = Entry::new(target).with_rewording(words::reword);

/// Returns the target `readers-writers`: its model, checks and seeded bugs.
fn target() -> Target {
    Target {
        title: "readers and writers share a resource, and are served in order of arrival",
        papers: &[
            "Courtois, Heymans & Parnas, CACM 14(10), 1971",
            "tlaplus/Examples, ReadersWriters/ReadersWriters.tla",
        ],
        files: &["models/src/classics/mutual_exclusion/readers_writers.rs"],
        bugs: bugs::bugs(),
        ..Target::of::<ReadersWriters>("classics")
    }
}
