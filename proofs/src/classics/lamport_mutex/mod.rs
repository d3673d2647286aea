//! Lamport's algorithm for mutual exclusion by messages.

mod bugs;
mod words;

use bisim_models::classics::mutual_exclusion::lamport::LamportMutex;

use crate::evidence::Target;
use crate::shared::entry::Entry;

pub(crate) const ENTRY: Entry = Entry::new(target).with_rewording(words::reword);

/// Returns the target `lamport-mutex`: its model, checks and seeded bugs.
fn target() -> Target {
    Target {
        title: "Lamport's distributed mutual exclusion, with messages and logical clocks",
        papers: &["Lamport, CACM 21(7), 1978", "tlaplus/Examples, lamport_mutex/LamportMutex.tla"],
        files: &["models/src/classics/mutual_exclusion/lamport.rs"],
        bugs: bugs::bugs(),
        ..Target::of::<LamportMutex>("classics")
    }
}
