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
pub(super) fn bugs() -> Vec<Bug> {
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

/// The bounds for bugs that need a crash and a restart.
const CRASH: PaxosScope = SMALL.with_crashes(1);
/// The bounds for bugs in the messages that only liveness needs, such as refusals.
const PROGRESS: PaxosScope = PaxosScope { acceptors: 2, progress: true, ..SMALL };

type Mutation = crate::checker::Mutation<Paxos>;
/// The result of a mutated step of the model, or `None` to take the unmodified step.
type Step = Option<Result<State, Disabled>>;

type ShippedNode = Node<Proposal>;
type Code = NodeMutation<ShippedNode>;
type NodeEvent = Event<ShippedNode>;

/// Returns a mutant of the model that must violate agreement.
fn disagrees(bug: &Mutation) -> Mutant {
    explored(bug.clone(), AGREEMENT)
}

/// Returns a mutant of the model that must fail `check` in its refinement of `voting`.
fn model_edges(bug: &Mutation, check: Failure) -> Mutant {
    Edges::<PaxosRefinesVoting>::mutant(bug.clone(), None, check)
}

/// Returns a mutant of the code that must fail `check` in an exhaustive search of `scope`.
fn edges(bug: Code, scope: PaxosScope, check: Failure) -> Mutant {
    Edges::<Implementation<Published>>::mutant(bug, Some(scope.params()), check)
}

/// Returns a mutant of the code that must fail `check` on random schedules.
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

/// Returns the sender and the message if `event` delivers a promise.
fn promise(event: &NodeEvent) -> Option<(NodeId, &Message<Proposal>)> {
    match event {
        Event::Message { from, message: message @ Message::Promise { .. } } => {
            Some((*from, message))
        }
        _ => None,
    }
}
