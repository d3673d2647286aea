//! Peterson's algorithm.

mod bugs;
mod mapping;
mod words;

use bisim_models::classics::peterson::Peterson;

use crate::evidence::Target;
use crate::refinement::Edges;
use crate::shared::entry::Entry;

pub use mapping::PetersonRefinesLock;

pub(crate) const ENTRY: Entry = Entry::new(target).with_rewording(words::reword);

/// Returns the target `peterson`: its model, checks and seeded bugs.
pub fn target() -> Target {
    Target {
        title: "mutual exclusion for two processes, with two flags and a turn variable",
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
