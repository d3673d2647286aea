//! Consensus: a value is chosen, at most once.

mod bugs;

use bisim_models::paxos::consensus::Consensus;

use crate::evidence::Target;
use crate::shared::entry::Entry;

pub(crate) const ENTRY: Entry = Entry::new(target);

/// The target.
pub fn target() -> Target {
    Target {
        title: "a value is chosen, at most once",
        papers: &["tlaplus/Examples, PaxosHowToWinATuringAward/Consensus.tla"],
        files: &["models/src/paxos/consensus.rs"],
        bugs: bugs::bugs(),
        ..Target::of::<Consensus>("paxos")
    }
}
