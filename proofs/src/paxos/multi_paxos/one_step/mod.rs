//! One step of a Multi-Paxos node from any state.
//!
//! The check assumes these facts about a message. A leader owns its ballot, and repeats chosen
//! values.

mod check;
mod draw;
mod facts;

use bisim::paxos::multi_paxos::{
    Accept, Ballot, Durable, Entry, LogIndex, Message, Node, Role, Suffix,
};
use bisim::protocol::{NodeId, Out};
use bisim_conformance::one_step::{self, Case, Choices, Clauses, OneStep, Outcome, State, all};
use serde::{Deserialize, Serialize};

use super::FaultyMultiPaxos;
use crate::evidence::Target;
use crate::shared::consensus::one_step::{
    Limits, Setting, Specified, compact, convert, is_compacted_within, is_sorted_up_to,
    keeps_decisions,
};
use crate::shared::consensus::snapshots::Compacting;

const LIMITS: Limits = Limits { nodes: [3, 5], terms: [2, 5], length: [2, 4], spare_terms: 0 };

static SPECIFIED: Specified = Specified::new(super::theorem::theorem);

/// Adds the one-step check and its mutants to `target`. No seeded bug is exempt from it.
pub(super) fn add(target: Target) -> Target {
    one_step::add::<AnyState, Compacting<FaultyMultiPaxos>>(target, &[])
}

pub(super) struct AnyState;

/// The part of a test case that lies outside the node: its size, and the chosen slots.
pub(super) struct Context {
    setting: Setting,
    /// The chosen prefix of the log: each slot's value, with the first ballot that chose it.
    chosen: Vec<Entry<u64>>,
}

/// The fields of [`bisim::paxos::multi_paxos::Server`].
#[derive(Serialize, Deserialize)]
struct Server {
    durable: Durable<u64>,
    synced: LogIndex,
    decided: LogIndex,
    role: Role,
    highest: Ballot,
    opened: LogIndex,
    peers: Vec<Peer>,
}

/// The fields of [`bisim::paxos::multi_paxos::Peer`].
#[derive(Serialize, Deserialize)]
struct Peer {
    promise: Option<Suffix<u64>>,
    accepted: LogIndex,
    patience: u64,
    next: LogIndex,
    active: bool,
}

impl Server {
    fn of(node: &Node<u64>) -> Result<Self, &'static str> {
        node.server().map(convert).ok_or("the node has recovered")
    }

    fn candidate(&self, me: NodeId) -> Clauses {
        let Durable { hard: ballot, log } = &self.durable;
        let promises = || self.peers.iter().filter_map(|peer| peer.promise.as_ref());
        let own = self.peers[me.0 as usize].promise.as_ref();
        let slots = || (self.decided.0 + 1..=log.last_index().0 + 1).map(LogIndex);
        all([
            ("a candidate has not voted in its ballot", log.last_term() < *ballot),
            ("a candidate lacks a majority", 2 * promises().count() <= self.peers.len()),
            (
                "a promise covers the undecided slots",
                promises().all(|votes| self.is_covered(votes)),
            ),
            (
                "a candidate's own promise holds its votes",
                own.is_some_and(|votes| slots().all(|slot| votes.get(slot) == log.get(slot))),
            ),
        ])
    }

    fn is_covered(&self, votes: &Suffix<u64>) -> bool {
        votes.after <= self.decided || votes.snapshot.is_some()
    }

    fn leader(&self, state: &State<Node<u64>>) -> Clauses {
        let (Durable { hard: ballot, log }, disk) = (&self.durable, &state.disk.log);
        let (last, has_written) = (log.last_index(), disk.last_term() == *ballot);
        all([
            (
                "a leader has voted from its opening slot on",
                (LogIndex(1)..=last).contains(&self.opened)
                    && log.contains(self.opened, *ballot)
                    && log.last_term() == *ballot,
            ),
            (
                "a leader's disk has its whole opening, or ends before that slot",
                has_written == (disk.last_index() >= self.opened) && !(has_written && state.waits),
            ),
            (
                "a leader counts itself only for votes on its disk",
                self.synced < self.opened || self.synced <= disk.last_index(),
            ),
            (
                "a leader counts and sends only slots of its log",
                self.peers.iter().all(|peer| peer.accepted <= last && peer.next <= last.next()),
            ),
        ])
    }
}

/// Returns the member that may lead in a ballot.
fn owner(ballot: Ballot, members: usize) -> NodeId {
    NodeId((ballot.0 % members as u64) as u32)
}

impl OneStep for AnyState {
    type Node = Node<u64>;
    type Context = Context;

    const NAME: &'static str = "multi-paxos";
    const SAMPLED: &'static str = "2 to 5 nodes, a window of 5 ballots and 4 slots";
    const ENUMERATED: &'static str = "2 or 3 nodes, 2 ballots, 2 slots";

    fn draw(choices: &mut Choices) -> Option<Case<Self>> {
        draw::case(choices)
    }

    /// Checks the node's local invariant. Its claims about other nodes are in [`facts`].
    fn invariant(state: &State<Self::Node>) -> Clauses {
        let (me, server) = (state.node.id(), Server::of(&state.node)?);
        let Durable { hard: ballot, log } = &server.durable;
        let owns = *ballot > Ballot(0) && owner(*ballot, server.peers.len()) == me;
        let mut unwritten = state.behind.iter().flat_map(|write| write.record.append.iter());
        all([
            ("the ballots of the votes ascend up to the promise", is_sorted_up_to(log, *ballot)),
            ("snapshot ≤ decided ≤ last", is_compacted_within(log, server.decided)),
            ("the writes lead from the disk to the memory", state.written() == server.durable),
            (
                "only a leader's own votes are written behind",
                unwritten.all(|vote| owns && vote.term == *ballot),
            ),
            ("the node has heard of its promise", *ballot <= server.highest),
            (
                "a candidate or leader owns its ballot",
                owns || matches!(server.role, Role::Follower(_)),
            ),
        ])?;
        match server.role {
            Role::Follower(_) => Ok(()),
            Role::Candidate => server.candidate(me),
            Role::Leader => server.leader(state),
        }
    }

    fn assumption(state: &State<Self::Node>, from: NodeId, message: &Message<u64>) -> Clauses {
        let server = Server::of(&state.node)?;
        let owns = |ballot| ("a leader owns its ballot", owner(ballot, server.peers.len()) == from);
        match message {
            Message::Prepare(ballot, _) | Message::Decided(ballot, _) => all([owns(*ballot)]),
            Message::Accept(accept) => all([
                owns(accept.ballot),
                ("a snapshot without proposals ends in their ballot", shows_ballot(accept)),
            ]),
            Message::Promise(ballot, votes) => {
                let is_awaited = (server.role, server.durable.hard) == (Role::Candidate, *ballot);
                let is_covered = !is_awaited || server.is_covered(votes);
                all([("a promise covers the undecided slots", is_covered)])
            }
            _ => Ok(()),
        }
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

/// Returns false if `accept` has no proposals, and a snapshot that ends in another ballot.
fn shows_ballot(accept: &Accept<u64>) -> bool {
    let snapshot = accept.snapshot.as_ref().and_then(|prefix| prefix.snapshot.as_ref());
    !accept.entries.is_empty() || snapshot.is_none_or(|of| of.last_included_term == accept.ballot)
}
