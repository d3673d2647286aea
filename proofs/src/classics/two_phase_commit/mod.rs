//! Two-phase commit.

mod bugs;
mod words;

use bisim_models::classics::two_phase_commit::TwoPhaseCommit;

use crate::evidence::Target;
use crate::shared::entry::Entry;

pub(crate) const ENTRY: Entry = Entry::new(target).with_rewording(words::reword);

/// Returns the target `two-phase-commit`: its model, checks and seeded bugs.
fn target() -> Target {
    Target {
        title: "a transaction manager makes all resource managers commit, or all abort",
        papers: &[
            "Gray & Lamport, Consensus on Transaction Commit, ACM TODS 31(1), 2006",
            "tlaplus/Examples, transaction_commit/TwoPhase.tla",
        ],
        files: &["models/src/classics/two_phase_commit/mod.rs", "benches/checker.rs"],
        bugs: bugs::bugs(),
        ..Target::of::<TwoPhaseCommit>("classics")
    }
}
