//! Follows one step of a node through the model and the specification.
//!
//! The model starts with the messages that the node remembers, the one that arrives, and a proposal
//! in every ballot in which the node may not propose. After the step, the model must have each
//! message that the node remembers, and no proposal in a ballot that the node may still use.

use std::sync::LazyLock;

use bisim::paxos::{Acceptor, Ballot, Chosen, Durable, Message, Node, Phase, Proposer, Vote};
use bisim::protocol::NodeId;
use bisim_conformance::one_step::Outcome;
use bisim_models::common::Spec as _;
use bisim_models::paxos::paxos::{self as model, AcceptorState, Message as Sent};
use bisim_prover::Shadow;

use super::{Context, Faulty, Implementation, LIMITS, Learner, Proposal, SPECIFIED, is_open, owns};
use crate::cluster::{Envelope, NodeRefinement, small};
use crate::paxos::paxos::{PaxosScope, SMALL};
use crate::refinement::Refinement as _;
use crate::shared::consensus::one_step::{MOST_NODES, require, same};
use crate::shared::ties::{Checked, elements};

/// The model's highest ballot. With two proposers, a step can exceed the drawn ballots by two.
const LAST_BALLOT: u64 = LIMITS.terms[1] + 2;

/// The refinement mappings. Element `n - 1` is for a cluster of `n` acceptors.
static MAPPINGS: LazyLock<Vec<Implementation<Faulty>>> = LazyLock::new(|| {
    let all = PaxosScope { all_roles: true, max_ballot: LAST_BALLOT as u32, ..SMALL };
    let scope = |nodes| PaxosScope { proposers: nodes, acceptors: nodes, learners: nodes, ..all };
    (1..=MOST_NODES as u32).map(|nodes| Implementation::new(scope(nodes), None)).collect()
});

pub(super) fn step(
    context: &Context,
    outcome: &Outcome<Node<Proposal>>,
) -> Result<Vec<&'static str>, String> {
    let (nodes, me) = (context.setting.nodes, outcome.before.node.id());
    let mapping = &MAPPINGS[nodes as usize - 1];
    let image = |(from, message): (NodeId, Message<Proposal>)| {
        mapping.message(&Envelope { from, to: me, message })
    };
    let mut start = mapping.specification().initial().remove(0);
    if let Some(acceptor) = start.acceptors.get_mut(me.0 as usize) {
        *acceptor = acceptor_of(&outcome.before.disk);
    }
    let arrived = outcome.input.arrival().map(|(from, message)| (from, message.clone()));
    let known = remembered(&outcome.before.node).into_iter().chain(arrived).filter_map(image);
    start.msgs = known.chain(assumed(context, &outcome.before.node)).collect();
    let mut run = SPECIFIED.run(mapping.specification().clone(), nodes, start.clone())?;
    assume(&start, &mut run.shadow)?;

    outcome.steps().filter_map(|step| mapping.action(step)).try_for_each(|of| run.take(&of))?;
    let (end, node) = (&run.state, &outcome.after.node);
    let acceptor = end.acceptors.get(me.0 as usize).copied().unwrap_or_default();
    same(&acceptor, &acceptor_of(&outcome.after.disk))?;
    let sent: Vec<_> = outcome.sent().filter_map(|(_, sent)| image((me, sent.clone()))).collect();
    for message in end.msgs.iter().filter(|message| !start.msgs.contains(message)) {
        require(sent.contains(message), || format!("the node does not send {message:?}"))?;
    }
    for message in remembered(node).into_iter().filter_map(image).chain(sent) {
        require(end.msgs.contains(&message), || {
            format!("{message:?} was never sent in the model")
        })?;
    }
    for (bal, _) in end.proposals() {
        let is_reused = may_propose(context, node, bal.into());
        require(!is_reused, || format!("the node may propose again in ballot {bal}"))?;
    }
    let replies = outcome.replies().map(|Chosen(value)| *value);
    for value in replies.chain(Learner::of(node).learned) {
        let voters = |bal| (0..small(nodes)).filter(|acc| end.voted_for(*acc, bal, value)).count();
        let is_chosen = end.proposals().any(|(bal, _)| node.members().is_quorum(voters(bal)));
        require(is_chosen, || format!("the node learns {value}, which no quorum has voted for"))?;
    }
    run.fired()
}

fn acceptor_of(disk: &Durable<Proposal>) -> AcceptorState {
    let (max_vbal, max_val) = disk.accepted.as_ref().map(|v| (small(v.ballot.0), v.value)).unzip();
    AcceptorState { max_bal: disk.promised.map(|ballot| small(ballot.0)), max_vbal, max_val }
}

/// Returns whether `node` may still propose in ballot `small`. Both count ballots from the base of
/// the `Setting`, but the absolute ballot determines the owner.
fn may_propose(context: &Context, node: &Node<Proposal>, small: u64) -> bool {
    owns(node, Ballot(context.setting.ballot(small))) && is_open(node, Ballot(small))
}

/// Returns the messages that a node's memory stands for, each with its sender.
fn remembered(node: &Node<Proposal>) -> Vec<(NodeId, Message<Proposal>)> {
    let accepted = |Vote { ballot, value }| Message::Accepted { ballot, value };
    let own = node.acceptor().and_then(Acceptor::accepted).cloned();
    let mut messages: Vec<_> = own.into_iter().map(|vote| (node.id(), accepted(vote))).collect();
    let learner = Learner::of(node);
    messages.extend(learner.voters.iter().filter_map(|id| Some((*id, accepted(learner.vote()?)))));
    if let Some(Phase::One(promises)) = node.proposer().map(Proposer::phase)
        && let Some(ballot) = node.proposer().and_then(Proposer::tried)
    {
        let promise =
            |accepted: &Option<_>| Message::Promise { ballot, accepted: accepted.clone() };
        messages.extend(promises.iter().map(|(id, accepted)| (*id, promise(accepted))));
    }
    messages
}

/// Returns the proposals that may exist, and the votes for a value that the node has learned.
fn assumed(context: &Context, node: &Node<Proposal>) -> Vec<Sent> {
    let value = |bal: u64| context.values.get(bal as usize).copied().unwrap_or(0);
    let closed = (0..=LAST_BALLOT).filter(|bal| !may_propose(context, node, *bal));
    let mut messages: Vec<_> =
        closed.map(|bal| Sent::TwoA { bal: small(bal), val: value(bal) }).collect();
    if let Some(bal) = context.chosen_in {
        let quorum = 0..=small(context.setting.nodes / 2);
        messages.extend(quorum.map(|acc| Sent::TwoB { acc, bal: small(bal), val: value(bal) }));
    }
    messages
}

/// Adds the facts of the model's `state` to an initial state of the specification.
fn assume(state: &model::State, shadow: &mut Shadow<'_>) -> Checked {
    let up_to = |last: Option<u8>| last.into_iter().flat_map(|last| 0..=last);
    for (n, &AcceptorState { max_bal, max_vbal, max_val }) in state.acceptors.iter().enumerate() {
        for b in up_to(max_bal) {
            shadow.assume("reached", elements![n, b], 1)?;
            shadow.assume("left", elements![n, b], (Some(b) < max_bal).into())?;
        }
        up_to(max_vbal).try_for_each(|b| shadow.assume("voted_up_to", elements![n, b], 1))?;
        if let Some((b, v)) = max_vbal.zip(max_val) {
            shadow.assume("last_vote", elements![n, b, v], 1)?;
        }
    }
    state.msgs.iter().try_for_each(|message| match *message {
        Sent::OneA { bal } => shadow.assume("one_a", elements![bal], 1),
        Sent::OneB { acc, bal, mbal, mval } => {
            if let Some((c, v)) = mbal.zip(mval) {
                shadow.assume("one_b_vote", elements![acc, bal, c, v], 1)?;
            }
            up_to(mbal)
                .try_for_each(|c| shadow.assume("one_b_up_to", elements![acc, bal, c], 1))?;
            shadow.assume("one_b", elements![acc, bal], 1)
        }
        Sent::TwoA { bal, val } => shadow.assume("two_a", elements![bal, val], 1),
        Sent::TwoB { acc, bal, val } => shadow.assume("two_b", elements![acc, bal, val], 1),
    })
}
