//! The abstract lock, which other locks refine.

mod bugs;
mod words;

use bisim_models::classics::mutual_exclusion::abstract_lock::AbstractLock;

use crate::evidence::Target;
use crate::shared::entry::Entry;

pub(crate) const ENTRY: Entry = Entry::new(target).with_rewording(words::reword);

/// Returns the target `abstract-lock`: its model, checks and seeded bugs.
fn target() -> Target {
    Target {
        title: "an abstract lock: the specification of mutual exclusion",
        papers: &["Dijkstra, CACM 8(9), 1965", "tlaplus/Examples, locks_auxiliary_vars/Lock.tla"],
        files: &["models/src/classics/mutual_exclusion/abstract_lock.rs"],
        bugs: bugs::bugs(),
        ..Target::of::<AbstractLock>("classics")
    }
}
