//! Single-decree Paxos: the model, which refines voting, and the shipped nodes, which refine the
//! model.

pub mod bugs;
mod mapping;
mod one_step;
mod scenarios;
pub(super) mod tie;
mod words;

use bisim_models::paxos::paxos::Paxos;

use crate::cluster::Schedules;
use crate::evidence::Target;
use crate::refinement::Edges;
use crate::shared::entry::Entry;

pub use mapping::{Implementation, PaxosRefinesVoting};
pub use scenarios::{
    Faulty, PaxosCluster, PaxosScope, PaxosState, Proposal, Published, REFINED, SMALL, chosen,
};

pub(crate) const ENTRY: Entry =
    Entry::new(target).with_theorem(tie::theorem).with_words(&words::WORDS);

/// The target.
pub fn target() -> Target {
    one_step::add(Target {
        title: "single-decree Paxos: consensus by messages",
        papers: &[
            "Lamport, Paxos Made Simple, 2001",
            "tlaplus/Examples, PaxosHowToWinATuringAward/Paxos.tla",
        ],
        files: &["models/src/paxos/paxos.rs", "impls/src/paxos/README.md"],
        systems: vec![
            Schedules::<Implementation<Faulty>>::boxed(),
            Edges::<Implementation<Published>>::boxed(),
            Edges::<PaxosRefinesVoting>::boxed(),
        ],
        bugs: bugs::bugs(),
        ..Target::of::<Paxos>("paxos")
    })
}
