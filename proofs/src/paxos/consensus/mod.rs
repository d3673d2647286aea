//! The specification of consensus: at most one value is chosen.

mod bugs;
mod words;

use bisim_models::paxos::consensus::Consensus;

use crate::evidence::Target;
use crate::shared::entry::Entry;

pub(crate) const ENTRY: Entry = Entry::new(target).with_rewording(words::reword);

/// Returns the target `consensus`: its model, checks and seeded bugs.
fn target() -> Target {
    Target {
        title: "the specification of consensus: at most one value is chosen",
        papers: &["tlaplus/Examples, PaxosHowToWinATuringAward/Consensus.tla"],
        files: &["models/src/paxos/consensus.rs"],
        bugs: bugs::bugs(),
        ..Target::of::<Consensus>("paxos")
    }
}
