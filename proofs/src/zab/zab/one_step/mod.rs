//! One step of a Zab server from any state.
//!
//! Zab relies on FIFO links, which no invariant of one server describes. [`AnyState::assumption`]
//! states which message can arrive next on a link. Only random schedules check that assumption.
//!
//! A link carries CEPOCH, NEWEPOCH, ACKEPOCH, NEWLEADER and ACKLD in this order, and then the rest.
//! The check also assumes that a snapshot's sender still leads.

mod check;
mod draw;
mod shadow;

use bisim::consensus::quorum;
use bisim::protocol::{NodeId, Out};
use bisim::zab::{
    Durable, Entry, Epochs, Learner, Link, LogIndex, Message, NewLeader, Node, Phase, Role, Zxid,
};
use bisim_conformance::one_step::{self, Case, Choices, Clauses, OneStep, Outcome, State, all};
use serde::{Deserialize, Serialize};

use super::ZabNodes;
use crate::evidence::Target;
use crate::shared::consensus::one_step::{
    self as shared, Limits, Setting, Specified, compact, convert, is_compacted_within,
    is_sorted_up_to, keeps_decisions,
};
use crate::shared::consensus::snapshots::Compacting;

/// The bounds of a test case. One epoch is spare, because the theorem does not cover overflow.
const LIMITS: Limits = Limits { nodes: [3, 5], terms: [2, 4], length: [2, 4], spare_terms: 1 };

static SPECIFIED: Specified = Specified::new(super::theorem::theorem);

/// Adds the one-step check and its mutants to `target`. No seeded bug is exempt from it.
pub(super) fn add(target: Target) -> Target {
    one_step::add::<AnyState, Compacting<ZabNodes>>(target, &[])
}

pub(super) struct AnyState;

pub(super) struct Context {
    setting: Setting,
    /// The sender's uncompacted history, with epochs relative to the base of `setting`.
    theirs: Vec<Entry<u64>>,
}

/// The fields of [`bisim::zab::Server`].
#[derive(Serialize, Deserialize)]
struct Server {
    durable: Durable<u64>,
    synced: LogIndex,
    committed: LogIndex,
    role: Role,
    phase: Phase,
    learners: Vec<Learner>,
}

impl Server {
    fn of(node: &Node<u64>) -> Result<Self, &'static str> {
        node.server().map(convert).ok_or("the node has recovered")
    }

    fn has(&self, zxid: Zxid) -> bool {
        self.durable.log.contains(zxid.counter, zxid.epoch)
    }

    fn leader(&self, state: &State<Node<u64>>) -> Clauses {
        let (Durable { hard: Epochs { accepted, current }, log }, me) =
            (&self.durable, state.node.id());
        let (own, last) = (&self.learners[me.0 as usize], log.last_index());
        let others = || self.learners.iter().filter(|learner| !std::ptr::eq(*learner, own));
        let is_established = self.phase == Phase::Broadcast;
        let has_epoch = has_epoch(&self.learners);
        let is_in_order = |of: &Learner| {
            (of.link < Link::Connected || of.last_epoch.is_some())
                && (of.link < Link::Accepted || of.accepted.is_some())
                && (of.link < Link::Synchronized || of.synchronized)
                && (of.accepted.is_none() || (of.last_epoch.is_some() && has_epoch))
                && (!of.synchronized || (of.accepted.is_some() && self.phase > Phase::Discovery))
        };
        let is_acked = |of: &Learner| match of.synchronized {
            true => of.acked == last || (is_established && of.acked < last),
            false => of.acked == LogIndex(0),
        };
        all([
            (
                "a leader is its own follower",
                (own.link, own.synchronized) == (Link::Synchronized, true)
                    && own.accepted.is_some()
                    && own.last_epoch.is_some_and(|epoch| has_epoch || epoch == *accepted),
            ),
            ("a follower's answers come in order", others().all(is_in_order)),
            ("the quorums of answers decide the phase", self.phase == phase(&self.learners)),
            (
                "a leader's epoch is new until it is established",
                match self.phase {
                    Phase::Discovery => !has_epoch || current < accepted,
                    Phase::Synchronization => current == accepted && log.last_term() < *current,
                    Phase::Broadcast => current == accepted && current.0 > 0,
                },
            ),
            ("followers have acknowledged a part of the history", others().all(is_acked)),
            (
                "a new epoch follows the history on the disk",
                is_established || !has_epoch || state.disk.log.last_index() == last,
            ),
            (
                "an established leader commits exactly what a quorum has on disk",
                !is_established
                    || (!state.waits && self.committed == stored(&self.learners, me, self.synced)),
            ),
        ])
    }

    /// Returns whether a history continues the committed part of the follower's.
    fn can_take(&self, new: &NewLeader<u64>) -> bool {
        new.after.counter >= self.committed && (new.snapshot.is_some() || self.has(new.after))
    }
}

fn has_quorum(learners: &[Learner], answered: fn(&Learner) -> bool) -> bool {
    quorum::is_majority(learners.iter().filter(|of| answered(of)).count(), learners.len())
}

/// Returns whether a leader has proposed its epoch.
fn has_epoch(learners: &[Learner]) -> bool {
    has_quorum(learners, |of| of.last_epoch.is_some())
}

/// Returns the phase that a leader must be in, given the responses recorded in `learners`.
fn phase(learners: &[Learner]) -> Phase {
    if has_quorum(learners, |of| of.synchronized) {
        Phase::Broadcast
    } else if has_quorum(learners, |of| of.accepted.is_some()) {
        Phase::Synchronization
    } else {
        Phase::Discovery
    }
}

/// Returns the last transaction that a quorum has, if the leader has those up to `own`.
fn stored(learners: &[Learner], leader: NodeId, own: LogIndex) -> LogIndex {
    shared::stored(learners.iter().map(|of| of.acked), leader, own)
}

impl OneStep for AnyState {
    type Node = Node<u64>;
    type Context = Context;

    const NAME: &'static str = "zab";
    const SAMPLED: &'static str = "2 to 5 nodes, a window of 4 epochs and 4 transactions";
    const ENUMERATED: &'static str = "2 or 3 nodes, 2 epochs, 2 transactions";

    fn draw(choices: &mut Choices) -> Option<Case<Self>> {
        draw::case(choices)
    }

    fn invariant(state: &State<Self::Node>) -> Clauses {
        let server = Server::of(&state.node)?;
        let Durable { hard: Epochs { accepted, current }, log } = &server.durable;
        // Read the unsynced entries from the writes: a pending snapshot may have compacted the log.
        let mut unsynced = state.behind.iter().flat_map(|write| write.record.append.iter());
        all([
            (
                "the epochs of the history ascend up to current ≤ accepted",
                is_sorted_up_to(log, *current) && current <= accepted,
            ),
            ("snapshot ≤ committed ≤ last", is_compacted_within(log, server.committed)),
            ("the writes lead from the disk to the memory", state.written() == server.durable),
            (
                "only transactions of the accepted epoch are unsynced",
                unsynced.all(|entry| entry.term == *accepted),
            ),
            (
                "a server that does not wait knows its disk",
                state.waits || server.synced == state.disk.log.last_index(),
            ),
        ])?;
        match server.role {
            Role::Leading => server.leader(state),
            Role::Looking => all([("only a role has a phase", server.phase == Phase::Discovery)]),
            Role::Following(leader) => all([
                ("a server follows another one", leader != state.node.id()),
                (
                    "a follower delivers in the epoch that it has accepted",
                    server.phase < Phase::Broadcast || current == accepted,
                ),
            ]),
        }
    }

    fn assumption(state: &State<Self::Node>, from: NodeId, message: &Message<u64>) -> Clauses {
        let server = Server::of(&state.node)?;
        let Durable { hard: Epochs { accepted, current }, log } = &server.durable;
        let Learner { link, acked, .. } = server.learners[from.0 as usize];
        let leads = |expected| server.role == Role::Leading && link == expected;
        let follows = |phase| (server.role, server.phase) == (Role::Following(from), phase);
        let has_history =
            current == accepted && (follows(Phase::Synchronization) || follows(Phase::Broadcast));
        let is_last = |zxid: &Zxid| zxid.counter == log.last_index() && server.has(*zxid);
        all([match message {
            Message::Invite(..) => return Ok(()),
            Message::CEpoch(_) => {
                ("CEPOCH begins a link", server.role != Role::Leading || link == Link::Broken)
            }
            Message::NewEpoch(_) => ("NEWEPOCH answers CEPOCH", follows(Phase::Discovery)),
            Message::AckEpoch(..) => {
                ("ACKEPOCH answers NEWEPOCH", leads(Link::Connected) && has_epoch(&server.learners))
            }
            Message::NewLeader(new) => (
                "NEWLEADER answers ACKEPOCH, and keeps what is committed",
                follows(Phase::Synchronization) && server.can_take(new),
            ),
            Message::AckLeader(last) => (
                "ACKLD answers NEWLEADER, and names its last transaction",
                leads(Link::Accepted)
                    && !state.waits
                    && match server.phase {
                        Phase::Discovery => false,
                        Phase::Synchronization => is_last(last),
                        Phase::Broadcast => server.has(*last) && last.counter >= acked,
                    },
            ),
            Message::CommitLeader(last) => (
                "COMMITLD follows NEWLEADER, and keeps what is committed",
                has_history && server.has(*last) && last.counter >= server.committed,
            ),
            Message::Propose(after, entries) => (
                "PROPOSE follows NEWLEADER and the earlier proposals",
                has_history
                    && current.0 > 0
                    && is_last(after)
                    && entries.iter().all(|of| of.term == *current),
            ),
            Message::Ack(last) => (
                "ACK follows ACKLD and the earlier acknowledgements",
                leads(Link::Synchronized) && server.has(*last) && last.counter > acked,
            ),
            Message::Commit(last) => (
                "COMMIT follows COMMITLD, its proposal and the earlier commits",
                follows(Phase::Broadcast) && server.has(*last) && last.counter > server.committed,
            ),
        }])
    }

    fn check(
        context: &Context,
        outcome: &Outcome<Self::Node>,
    ) -> Result<Vec<&'static str>, String> {
        let transitions = check::step(context, &context.setting.lowered(outcome))?;
        keeps_decisions(outcome).map(|()| transitions)
    }

    fn transitions() -> Vec<&'static str> {
        SPECIFIED.transitions()
    }

    fn compact(node: &mut Self::Node, last: u64, kept: u64, out: &mut impl Out<Self::Node>) {
        compact(node, last, kept, out);
    }
}
