//! Lamport's bakery algorithm.

mod bugs;
mod words;

use bisim_models::classics::mutual_exclusion::bakery::Bakery;

use crate::evidence::Target;
use crate::shared::entry::Entry;

pub(crate) const ENTRY: Entry = Entry::new(target).with_rewording(words::reword);

/// Returns the target `bakery`: its model, checks and seeded bugs.
fn target() -> Target {
    Target {
        title: "Lamport's bakery: mutual exclusion by ticket numbers, without atomic variables",
        papers: &["Lamport, CACM 17(8), 1974", "tlaplus/Examples, Bakery-Boulangerie/Bakery.tla"],
        files: &["models/src/classics/mutual_exclusion/bakery.rs"],
        bugs: bugs::bugs(),
        ..Target::of::<Bakery>("classics")
    }
}
