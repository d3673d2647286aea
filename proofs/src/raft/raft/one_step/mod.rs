//! One step of a Raft replica from any state.
//!
//! The check assumes these facts about a message. The sender's log matches the node's up to any
//! shared entry. Unless it is stale, it has the discarded entries. A vote arrives after the
//! candidate's term is durable.

mod check;
mod draw;

use bisim::consensus::Entry;
use bisim::consensus::quorum::is_majority;
use bisim::protocol::NodeId;
use bisim::raft::{LogIndex, Message, Peer, Role, Server, Term};
use bisim_conformance::one_step::{self, Case, Choices, Clauses, OneStep, Outcome, State, all};

use super::{Add, Implementation, RaftNode};
use crate::evidence::Target;
use crate::shared::consensus::one_step::{
    Limits, Setting, Specified, is_compacted_within, is_sorted_up_to, stored,
};

const LIMITS: Limits = Limits { nodes: [3, 7], terms: [2, 4], length: [2, 5], spare_terms: 0 };

static SPECIFIED: Specified = Specified::new(super::theorem::theorem);

const SILENCE: &str = "the bug only omits messages, and the model never requires one";

/// The seeded bugs that a check of a single step cannot detect, each with the reason.
const CANNOT_SHOW: &[(&str, &str)] = &[
    ("raft/stays-leader", "ignoring a response looks like message loss"),
    ("raft/never-goes-back", "ignoring a rejection looks like message loss"),
    ("raft/silent-leader", SILENCE),
    ("raft/asks-all-but-one", SILENCE),
    ("raft/skips-pre-vote", "the model may start an election at any time"),
    ("raft/no-session", "the bug is in the replica's client sessions, not in Raft's steps"),
];

/// Adds the one-step check and its mutants to `target`.
pub(super) fn add(target: Target) -> Target {
    one_step::add::<AnyState, Implementation>(target, CANNOT_SHOW)
}

struct AnyState;

/// The uncompacted logs of the node and of the sender, with terms relative to `setting`'s base.
struct Context {
    setting: Setting,
    own: Vec<Entry<u64>>,
    theirs: Vec<Entry<u64>>,
}

impl OneStep for AnyState {
    type Node = RaftNode;
    type Context = Context;

    const NAME: &'static str = "raft";
    const SAMPLED: &'static str = "2 to 7 nodes, a window of 4 terms and 5 entries";
    const ENUMERATED: &'static str = "2 or 3 nodes, 2 terms, 2 entries";

    fn draw(choices: &mut Choices) -> Option<Case<Self>> {
        draw::case(choices)
    }

    fn invariant(state: &State<RaftNode>) -> Clauses {
        let (me, server) = (state.node.core().id(), state.node.core().server());
        let server = server.ok_or("the node has recovered")?;
        let (term, log, role) = (server.current_term(), server.log(), server.role());
        let (leads, written) = (role == Role::Leader, state.written());
        let stored = state.disk.log.last_index();
        let has_stood = term > Term(0) && server.voted_for() == Some(me);
        let unsynced = log.entries_from(stored.next());
        let votes = server.peers().iter().filter(|peer| peer.vote() == Some(true));
        all([
            ("the terms of the log ascend up to the current one", is_sorted_up_to(log, term)),
            ("snapshot ≤ commit ≤ last", is_compacted_within(log, server.commit_index())),
            (
                "the writes lead from the disk to the memory",
                (written.hard.current_term, written.hard.voted_for) == (term, server.voted_for())
                    && written.log == *log,
            ),
            ("a node that does not wait knows its disk", state.waits || server.synced() == stored),
            ("a leader waits for no write", !(leads && state.waits)),
            (
                "only a leader's own entries are unsynced",
                unsynced.iter().all(|of| of.term == term && has_stood && role != Role::Candidate),
            ),
            ("a candidate or leader has voted for itself", role == Role::Follower || has_stood),
            (
                "the known leader fits the role",
                leads == (server.leader() == Some(me))
                    && (role != Role::Candidate || server.leader().is_none()),
            ),
            (
                "a node that polls knows no leader",
                !server.is_polling() || server.leader().is_none(),
            ),
            (
                "a candidate lacks a majority",
                role != Role::Candidate || !is_majority(votes.count(), server.peers().len()),
            ),
        ])?;
        if leads { leader(me, server) } else { Ok(()) }
    }

    fn assumption(state: &State<RaftNode>, _from: NodeId, message: &Message<Add>) -> Clauses {
        let is_early = matches!((message, state.node.core().server()),
            (Message::RequestVoteResponse(response), Some(server))
                if state.waits
                    && response.vote_granted
                    && (server.role(), server.current_term()) == (Role::Candidate, response.term));
        all([("a vote arrives after the candidate's term is durable", !is_early)])
    }

    fn check(context: &Context, outcome: &Outcome<RaftNode>) -> Result<Vec<&'static str>, String> {
        check::step(context, &context.setting.lowered(outcome))
    }

    fn transitions() -> Vec<&'static str> {
        SPECIFIED.transitions()
    }
}

fn leader(me: NodeId, server: &Server<Add>) -> Clauses {
    let (log, peers) = (server.log(), server.peers());
    let is_in_log = |of: &Peer| {
        of.match_index() < of.next_index() && of.next_index() <= log.last_index().next()
    };
    let stored = stored(peers.iter().map(Peer::match_index), me, server.synced());
    all([
        ("a leader has match < next ≤ last + 1", peers.iter().all(is_in_log)),
        ("a leader has no match for itself", peers[me.0 as usize].match_index() == LogIndex(0)),
        (
            "a leader has committed the entries of its term that a majority stores",
            stored <= server.commit_index() || log.term_at(stored) != Some(server.current_term()),
        ),
    ])
}
