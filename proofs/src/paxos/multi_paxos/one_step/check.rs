//! Follows one step of a node through the model with snapshots, and through the specification.

use bisim::paxos::multi_paxos::{Durable, Message, Node, Role};
use bisim::protocol::NodeId;
use bisim_conformance::one_step::{Outcome, Stage};
use bisim_models::common::Spec as _;
use bisim_models::paxos::Constants;
use bisim_models::paxos::multi_paxos::{Message as Sent, MultiPaxos, Voter};
use bisim_prover::Shadow;

use super::facts::{self, Fact};
use super::{Context, LIMITS, SPECIFIED, Server, shows_ballot};
use crate::cluster::small;
use crate::paxos::multi_paxos::mapping::{self, promised, votes};
use crate::shared::consensus::one_step::{Run, require, same};
use crate::shared::consensus::snapshots::{Extended, Extension, WithSnapshots, whole};
use crate::shared::ties::{Checked, elements};

/// The model's number of slots: the longest drawn log, plus the two that one step can add.
const SLOTS: u8 = LIMITS.length[1] as u8 + 2;

pub(super) fn step(
    context: &Context,
    outcome: &Outcome<Node<u64>>,
) -> Result<Vec<&'static str>, String> {
    let (nodes, me) = (context.setting.nodes, outcome.before.node.id());
    let constants = Constants::new(small(nodes), 3, small(LIMITS.terms[1] + u64::from(nodes)));
    let quorums = [nodes as usize / 2 + 1; 2];
    let model = MultiPaxos { constants, slots: SLOTS, quorums, forgets: true };
    let start = start(&model, context, outcome)?;
    let mut run = SPECIFIED.run(WithSnapshots(model.clone()), nodes, start)?;
    assume(&run.state, &mut run.shadow)?;

    let server = Server::of(&outcome.after.node)?;
    let log = whole(&server.durable.log);
    for stages in [&outcome.stages, &outcome.later] {
        let Some(Stage { disk, .. }) = stages.last() else { continue };
        stages.iter().try_for_each(|stage| take(&mut run, me, stage))?;
        let (voter, snapshot) = image(disk);
        same(&run.state.base.acceptors[me.0 as usize], &voter)?;
        same(&run.state.snapshots[me.0 as usize], &snapshot)?;
        let mut claims = facts::of_node(me, &server, &disk.log);
        for (_, message) in stages.iter().flat_map(|stage| &stage.released.sent) {
            require(is_within(message, &server), || format!("{message:?} exceeds the log"))?;
            claims.extend(facts::of_message(me, message, log.entries()));
        }
        if let Some(claim) = claims.iter().find(|claim| !claim.is_true(&model, &run.state)) {
            return Err(format!(
                "the node's state or messages imply {claim:?}, which is false in the model"
            ));
        }
    }
    run.fired()
}

fn image(disk: &Durable<u64>) -> (Voter, u8) {
    let voter = Voter { max_bal: promised(disk.hard), votes: votes(&disk.log, SLOTS) };
    (voter, small(disk.log.discarded().0))
}

/// Returns whether `message` reports only votes and decisions that `sender` has.
fn is_within(message: &Message<u64>, sender: &Server) -> bool {
    match message {
        Message::Accept(accept) => accept.decided <= sender.decided && shows_ballot(accept),
        Message::Decided(_, decided) => *decided <= sender.decided,
        Message::Accepted(_, last) => *last <= sender.durable.log.last_index(),
        _ => true,
    }
}

/// Returns a model state with `context`'s chosen slots, and the facts that node and input imply.
fn start(
    model: &MultiPaxos,
    context: &Context,
    outcome: &Outcome<Node<u64>>,
) -> Result<Extended<MultiPaxos>, String> {
    let (me, disk) = (outcome.before.node.id(), &outcome.before.disk);
    let server = Server::of(&outcome.before.node)?;
    let mut state = WithSnapshots(model.clone()).initial().remove(0);
    (state.base.acceptors[me.0 as usize], state.snapshots[me.0 as usize]) = image(disk);
    let mut facts = Vec::new();
    for (slot, bal, val) in facts::slots(0, &context.chosen) {
        let votes = (0..small(model.quorums[1])).map(|acc| Sent::TwoB { acc, bal, slot, val });
        facts.extend(votes.chain([Sent::TwoA { bal, slot, val }]).map(Fact::Sent));
    }
    facts.extend(facts::of_node(me, &server, &disk.log));
    // Assume nothing from a response that the node does not await: the node must not use it.
    let awaits = |role, ballot| (server.role, server.durable.hard) == (role, ballot);
    let counts = |&(from, message): &(NodeId, &Message<u64>)| match *message {
        Message::Promise(ballot, _) => {
            awaits(Role::Candidate, ballot) && server.peers[from.0 as usize].promise.is_none()
        }
        Message::Accepted(ballot, _) => awaits(Role::Leader, ballot),
        _ => true,
    };
    if let Some((from, message)) = outcome.input.arrival().filter(counts) {
        facts.extend(facts::of_message(from, message, whole(&server.durable.log).entries()));
    }
    facts.iter().for_each(|fact| fact.assume(model, &mut state));
    Ok(state)
}

/// Takes the model's steps for one write. A snapshot, for which nodes record no step, goes first.
fn take(run: &mut Run<WithSnapshots<MultiPaxos>>, me: NodeId, stage: &Stage<Node<u64>>) -> Checked {
    let (node, length) = (small(me.0), small(stage.disk.log.discarded().0));
    if length != run.state.snapshots[me.0 as usize] {
        run.take(&Extension::Snapshot { node, length })?;
    }
    for step in &stage.released.steps {
        // Resending a proposal to a lagging follower is a stutter step.
        let repeats = matches!(mapping::message(step, SLOTS),
            Some(message @ Sent::TwoA { .. }) if run.state.base.msgs.contains(&message));
        if !repeats {
            run.take(&Extension::Step(mapping::action(step)))?;
        }
    }
    Ok(())
}

/// Adds the facts of the model's `state` to an initial state of the specification.
fn assume(state: &Extended<MultiPaxos>, shadow: &mut Shadow<'_>) -> Checked {
    for (n, Voter { max_bal, votes }) in state.base.acceptors.iter().enumerate() {
        for b in max_bal.iter().flat_map(|last| 0..=*last) {
            shadow.assume("reached", elements![n, b], 1)?;
            shadow.assume("left", elements![n, b], (Some(b) < *max_bal).into())?;
        }
        for (s, (c, v)) in votes.iter().enumerate().filter_map(|(s, vote)| Some((s, (*vote)?))) {
            shadow.assume("last_vote", elements![n, s, c, v], 1)?;
            (0..=c).try_for_each(|b| shadow.assume("voted_up_to", elements![n, s, b], 1))?;
        }
        (0..state.snapshots[n])
            .try_for_each(|s| shadow.assume("in_snapshot", elements![n, s], 1))?;
    }
    for &(n, b, length) in &state.reports {
        (0..length).try_for_each(|s| shadow.assume("one_b_snapshot", elements![n, b, s], 1))?;
    }
    state.base.msgs.iter().try_for_each(|message| match *message {
        Sent::OneA { bal } => shadow.assume("one_a", elements![bal], 1),
        Sent::OneB { acc: n, bal: b, ref votes } => {
            for (s, (c, v)) in votes.iter().enumerate().filter_map(|(s, vote)| Some((s, (*vote)?)))
            {
                shadow.assume("one_b_vote", elements![n, b, s, c, v], 1)?;
                (0..=c).try_for_each(|c| shadow.assume("one_b_up_to", elements![n, b, s, c], 1))?;
            }
            shadow.assume("one_b", elements![n, b], 1)
        }
        Sent::TwoA { bal, slot, val } => shadow.assume("two_a", elements![bal, slot, val], 1),
        Sent::TwoB { acc, bal, slot, val } => {
            shadow.assume("two_b", elements![acc, bal, slot, val], 1)
        }
    })
}
