//! The specification of consensus: at most one value is chosen.

mod bugs;

use bisim_models::paxos::consensus::Consensus;

use crate::evidence::Target;
use crate::shared::entry::Entry;

pub(crate) const ENTRY: Entry = Entry::new(target);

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
