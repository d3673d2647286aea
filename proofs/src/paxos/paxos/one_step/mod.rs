//! One step of a Paxos node from any state.
//!
//! The check assumes these facts about a message. A ballot has one proposal. An acceptor promises a
//! ballot once, and reports an earlier vote.

mod check;
mod draw;

use std::collections::BTreeSet;

use bisim::paxos::{Acceptor, Ballot, Message, Node, Phase, Proposer, Step, Vote};
use bisim::protocol::NodeId;
use bisim_conformance::one_step::{self, Case, Choices, Clauses, OneStep, Outcome, State, all};
use serde::{Deserialize, Serialize};

use super::{Faulty, Implementation, Proposal};
use crate::evidence::Target;
use crate::shared::consensus::one_step::{Limits, Setting, Specified, convert};

const LIMITS: Limits = Limits { nodes: [3, 7], terms: [2, 5], length: [0, 0], spare_terms: 0 };

static SPECIFIED: Specified = Specified::new(super::theorem::theorem);

/// The seeded bugs that a check of a single step cannot detect, each with the reason.
const CANNOT_SHOW: &[(&str, &str)] = &[
    ("paxos/rejects-newer-accept", "ignoring a proposal looks like message loss"),
    ("paxos/refusal-is-too-low", "the model has no refusals, because safety needs none"),
];

/// Adds the one-step check and its mutants to `target`.
pub(super) fn add(target: Target) -> Target {
    one_step::add::<AnyState, Implementation<Faulty>>(target, CANNOT_SHOW)
}

struct AnyState;

struct Context {
    setting: Setting,
    /// The value that each ballot proposes, if it does. Ballots count from the base of `setting`.
    values: Vec<Proposal>,
    /// The ballot that chose the node's learned value, if it has one, as an index into `values`.
    chosen_in: Option<u64>,
}

/// The fields of [`bisim::paxos::Learner`].
#[derive(Default, Serialize, Deserialize)]
struct Learner {
    ballot: Option<Ballot>,
    voters: BTreeSet<NodeId>,
    proposal: Option<Proposal>,
    learned: Option<Proposal>,
}

impl Learner {
    fn of(node: &Node<Proposal>) -> Self {
        node.learner().map(convert).unwrap_or_default()
    }

    /// Returns the ballot and the value for which the learner is counting votes.
    fn vote(&self) -> Option<Vote<Proposal>> {
        Some(Vote { ballot: self.ballot?, value: self.proposal? })
    }
}

fn owns(node: &Node<Proposal>, ballot: Ballot) -> bool {
    let proposers = node.members().proposers();
    ballot.rank(proposers.len() as u64).is_some_and(|rank| proposers[rank as usize] == node.id())
}

/// Returns whether the node may still propose in a ballot, if it owns it.
fn is_open(node: &Node<Proposal>, ballot: Ballot) -> bool {
    node.proposer().is_some_and(|proposer| match proposer.phase() {
        Phase::One(_) => Some(ballot) >= proposer.tried(),
        _ => Some(ballot) > proposer.tried(),
    })
}

/// Returns the votes that a node knows of: its own, its learner's, and those in promises.
fn votes(node: &Node<Proposal>) -> Vec<Vote<Proposal>> {
    let own = node.acceptor().and_then(Acceptor::accepted).cloned();
    let mut votes: Vec<_> = own.into_iter().chain(Learner::of(node).vote()).collect();
    if let Some(Phase::One(promises)) = node.proposer().map(Proposer::phase) {
        votes.extend(promises.values().flatten().cloned());
    }
    votes
}

/// Returns whether `vote` can exist: it agrees with the `known` votes of its ballot, and that is
/// not a ballot in which `node` has yet to propose.
fn is_possible(node: &Node<Proposal>, known: &[Vote<Proposal>], vote: &Vote<Proposal>) -> bool {
    !(owns(node, vote.ballot) && is_open(node, vote.ballot))
        && known.iter().all(|other| other.ballot != vote.ballot || other.value == vote.value)
}

impl OneStep for AnyState {
    type Node = Node<Proposal>;
    type Context = Context;

    const NAME: &'static str = "paxos";
    const SAMPLED: &'static str = "2 to 7 acceptors, a window of 6 ballots";
    const ENUMERATED: &'static str = "2 or 3 acceptors, 3 ballots";

    fn draw(choices: &mut Choices) -> Option<Case<Self>> {
        draw::case(choices)
    }

    fn invariant(state: &State<Self::Node>) -> Clauses {
        let State { node, disk, .. } = state;
        let (learner, votes) = (Learner::of(node), votes(node));
        let is_quorum = |count| node.members().is_quorum(count);
        let is_proposing = |proposer: &Proposer<Proposal>| match proposer.phase() {
            Phase::Resting => true,
            Phase::Two => proposer.tried().is_some(),
            Phase::One(promises) => proposer.tried().is_some_and(|tried| {
                let has_promised =
                    !promises.contains_key(&node.id()) || disk.promised >= Some(tried);
                has_promised
                    && !is_quorum(promises.len())
                    && promises.values().flatten().all(|v| v.ballot < tried)
            }),
        };
        all([
            (
                "the writes lead from the disk to the memory",
                state.behind.is_empty()
                    && disk.tried == node.proposer().and_then(Proposer::tried)
                    && disk.promised == node.acceptor().and_then(Acceptor::promised)
                    && disk.accepted.as_ref() == node.acceptor().and_then(Acceptor::accepted),
            ),
            ("a vote is a promise", disk.accepted.as_ref().map(|v| v.ballot) <= disk.promised),
            ("a proposer tries its own ballots", disk.tried.is_none_or(|tried| owns(node, tried))),
            (
                "phase 1 holds less than a quorum of true promises, with earlier votes",
                node.proposer().is_none_or(is_proposing),
            ),
            (
                "a learner holds less than a quorum of votes, for one proposal",
                !is_quorum(learner.voters.len())
                    && learner.voters.is_empty() == learner.vote().is_none()
                    && (learner.ballot.is_none() || learner.proposal.is_some()),
            ),
            (
                "known votes are for issued proposals",
                votes.iter().all(|vote| is_possible(node, &votes, vote)),
            ),
        ])
    }

    fn assumption(state: &State<Self::Node>, from: NodeId, message: &Message<Proposal>) -> Clauses {
        let node = &state.node;
        let vote = match *message {
            Message::Accept { ballot, value } | Message::Accepted { ballot, value } => {
                Some(Vote { ballot, value })
            }
            Message::Promise { ballot, ref accepted } => {
                let proposer = node.proposer().filter(|of| of.tried() == Some(ballot));
                let differs = matches!(proposer.map(Proposer::phase), Some(Phase::One(promises))
                    if promises.get(&from).is_some_and(|first| first != accepted));
                all([
                    ("an acceptor promises a ballot once", !differs),
                    (
                        "the node keeps its own promise",
                        from != node.id() || state.disk.promised >= Some(ballot),
                    ),
                    (
                        "a promise reports an earlier vote",
                        accepted.iter().all(|v| v.ballot < ballot),
                    ),
                ])?;
                accepted.clone()
            }
            _ => None,
        };
        let is_issued = vote.is_none_or(|vote| is_possible(node, &votes(node), &vote));
        all([("a message names an issued proposal", is_issued)])
    }

    fn check(
        context: &Context,
        outcome: &Outcome<Self::Node>,
    ) -> Result<Vec<&'static str>, String> {
        check::step(context, &context.setting.lowered(outcome))
    }

    fn transitions() -> Vec<&'static str> {
        SPECIFIED.transitions()
    }

    /// `Accept` waits for no write: its ballot was durable before any acceptor could promise it.
    fn message_waits(message: &Message<Proposal>) -> bool {
        matches!(
            message,
            Message::Prepare { .. } | Message::Promise { .. } | Message::Accepted { .. }
        )
    }

    fn step_waits(step: &Step<Proposal>) -> bool {
        !matches!(step, Step::Phase2a { .. })
    }
}
