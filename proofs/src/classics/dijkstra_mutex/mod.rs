//! Dijkstra's algorithm for mutual exclusion.

mod bugs;
mod words;

use bisim_models::classics::mutual_exclusion::dijkstra::DijkstraMutex;

use crate::evidence::Target;
use crate::shared::entry::Entry;

pub(crate) const ENTRY: Entry = Entry::new(target).with_rewording(words::reword);

/// Returns the target `dijkstra-mutex`: its model, checks and seeded bugs.
fn target() -> Target {
    Target {
        title: "Dijkstra's mutual exclusion for any number of processes, with shared variables",
        papers: &[
            "Dijkstra, CACM 8(9), 1965",
            "tlaplus/Examples, dijkstra-mutex/DijkstraMutex.tla",
        ],
        files: &["models/src/classics/mutual_exclusion/dijkstra.rs"],
        bugs: bugs::bugs(),
        ..Target::of::<DijkstraMutex>("classics")
    }
}
