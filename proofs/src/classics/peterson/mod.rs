//! Peterson's algorithm.

mod bugs;
mod mapping;

use bisim_models::classics::peterson::Peterson;

use crate::evidence::Target;
use crate::refinement::Edges;
use crate::shared::entry::Entry;

pub use mapping::PetersonRefinesLock;

pub(crate) const ENTRY: Entry = Entry::new(target);

/// The target.
pub fn target() -> Target {
    Target {
        title: "two processes exclude each other with two flags and a turn",
        papers: &[
            "Peterson, Myths about the mutual exclusion problem, IPL 12(3), 1981",
            "tlaplus/Examples, locks_auxiliary_vars/Peterson.tla",
        ],
        files: &["models/src/classics/peterson/mod.rs"],
        systems: vec![Edges::<PetersonRefinesLock>::boxed()],
        bugs: bugs::bugs(),
        ..Target::of::<Peterson>("classics")
    }
}
