//! The known bugs of Paxos, each seeded into the model, the implementation or both.

mod acceptor;
mod driver;
mod proposer;

use bisim::paxos::{Message, Node, Phase};
use bisim::protocol::{Event, NodeId};
use bisim_models::common::Disabled;
use bisim_models::paxos::paxos::{self as model, Paxos, State};

use super::{Faulty, Implementation, PaxosRefinesVoting, PaxosScope, Proposal, Published, SMALL};
use crate::cluster::{NodeMutation, Schedules, Scope as _};
use crate::evidence::{Bug, Mutant, explored};
use crate::refinement::{Edges, Failure};

/// Returns the known bugs of single-decree Paxos, with their mutants.
pub fn bugs() -> Vec<Bug> {
    vec![
        proposer::adopts_any_value(),
        proposer::ignores_reported_values(),
        proposer::takes_ballot_0_for_none(),
        acceptor::forgets_promise(),
        acceptor::forgets_vote(),
        proposer::reuses_ballot(),
        proposer::half_is_a_quorum(),
        acceptor::accept_ignores_promise(),
        acceptor::rejects_newer_accept(),
        acceptor::vote_is_no_promise(),
        proposer::counts_promise_twice(),
        driver::mixes_ballots(),
        driver::counts_vote_twice(),
        driver::refusal_is_too_low(),
        driver::sends_before_write(),
        driver::never_writes(),
    ]
}

const PAXOS_MADE_SIMPLE: &str = "Lamport, Paxos Made Simple, 2001, section 2.2";
const AGREEMENT: &str = "agreement";

/// The bounds for bugs of a restart,
const CRASH: PaxosScope = SMALL.with_crashes(1);
/// and for those of messages that only progress needs.
const PROGRESS: PaxosScope = PaxosScope { acceptors: 2, progress: true, ..SMALL };

type Mutation = crate::checker::Mutation<Paxos>;
/// A step of a model with a bug, or `None` for the right step.
type Step = Option<Result<State, Disabled>>;

type ShippedNode = Node<Proposal>;
type Code = NodeMutation<ShippedNode>;
type NodeEvent = Event<ShippedNode>;

/// The model with a bug, killed by agreement.
fn disagrees(bug: &Mutation) -> Mutant {
    explored(bug.clone(), AGREEMENT)
}

/// The model with a bug, killed where it no longer refines voting.
fn model_edges(bug: &Mutation, check: Failure) -> Mutant {
    Edges::<PaxosRefinesVoting>::mutant(bug.clone(), None, check)
}

/// Shipped nodes with a bug, killed where they no longer refine the model.
fn edges(bug: Code, scope: PaxosScope, check: Failure) -> Mutant {
    Edges::<Implementation<Published>>::mutant(bug, Some(scope.params()), check)
}

/// The same on random schedules.
fn schedules(bug: Code, check: Failure) -> Mutant {
    Schedules::<Implementation<Faulty>>::mutant(bug, check)
}

fn with(state: &State, message: model::Message) -> State {
    let mut next = state.clone();
    next.msgs.insert(message);
    next
}

/// The acceptors whose promises a proposer has counted, and one that is not among them.
fn counted(node: &ShippedNode) -> Option<(Vec<NodeId>, Option<NodeId>)> {
    let Phase::One(promises) = node.proposer()?.phase() else { return None };
    let mut others = node.members().acceptors().iter().filter(|id| !promises.contains_key(id));
    Some((promises.keys().copied().collect(), others.next_back().copied()))
}

/// The message of an event, if it is a promise, with its sender.
fn promise(event: &NodeEvent) -> Option<(NodeId, &Message<Proposal>)> {
    match event {
        Event::Message { from, message: message @ Message::Promise { .. } } => {
            Some((*from, message))
        }
        _ => None,
    }
}
