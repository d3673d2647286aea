//! Lamport's voting algorithm, the step between the specification of consensus and Paxos.

mod bugs;
mod mapping;
mod words;

use bisim_models::paxos::voting::Voting;

use crate::evidence::Target;
use crate::refinement::Edges;
use crate::shared::entry::Entry;

use mapping::VotingRefinesConsensus;

pub(crate) const ENTRY: Entry = Entry::new(target).with_rewording(words::reword);

/// Returns the target `voting`: its model, checks and seeded bugs.
fn target() -> Target {
    Target {
        title: "acceptors vote for values in numbered ballots",
        papers: &["tlaplus/Examples, PaxosHowToWinATuringAward/Voting.tla"],
        files: &["models/src/paxos/voting.rs"],
        systems: vec![Edges::<VotingRefinesConsensus>::boxed()],
        bugs: bugs::bugs(),
        ..Target::of::<Voting>("paxos")
    }
}
