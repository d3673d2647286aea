//! Two-phase commit.

mod bugs;

use bisim_models::classics::two_phase_commit::TwoPhaseCommit;

use crate::evidence::Target;
use crate::shared::entry::Entry;

pub(crate) const ENTRY: Entry = Entry::new(target);

/// The target.
pub fn target() -> Target {
    Target {
        title: "one manager decides whether a transaction commits everywhere",
        papers: &[
            "Gray & Lamport, Consensus on Transaction Commit, ACM TODS 31(1), 2006",
            "tlaplus/Examples, transaction_commit/TwoPhase.tla",
        ],
        files: &["models/src/classics/two_phase_commit/mod.rs", "benches/checker.rs"],
        bugs: bugs::bugs(),
        ..Target::of::<TwoPhaseCommit>("classics")
    }
}
