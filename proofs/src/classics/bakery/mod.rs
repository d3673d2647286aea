//! Lamport's bakery algorithm.

mod bugs;

use bisim_models::classics::mutual_exclusion::bakery::Bakery;

use crate::evidence::Target;
use crate::shared::entry::Entry;

pub(crate) const ENTRY: Entry = Entry::new(target);

/// The target.
pub fn target() -> Target {
    Target {
        title: "mutual exclusion by numbers, without atomic variables",
        papers: &["Lamport, CACM 17(8), 1974", "tlaplus/Examples, Bakery-Boulangerie/Bakery.tla"],
        files: &["models/src/classics/mutual_exclusion/bakery.rs"],
        bugs: bugs::bugs(),
        ..Target::of::<Bakery>("classics")
    }
}
