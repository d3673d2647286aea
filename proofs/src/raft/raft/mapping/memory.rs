//! Maps a server's volatile state, and its ids, terms and indices, to those of the model.

use bisim::protocol::NodeId;
use bisim::raft::{self as shipped, LogIndex};
use bisim_models::common::SmallSet;
use bisim_models::raft::{self as model, Indices, Role, Volatile};

use super::Add;

/// Maps the state that a server loses in a restart.
pub(super) fn volatile(node: &shipped::Server<Add>) -> Volatile {
    let peers = || node.peers().iter().enumerate();
    let voted = |grants: fn(bool) -> bool| -> SmallSet {
        let voters = peers().filter(|(_, peer)| peer.vote().is_some_and(grants));
        voters.map(|(place, _)| place).collect()
    };
    Volatile {
        state: match node.role() {
            shipped::Role::Follower => Role::Follower,
            shipped::Role::Candidate => Role::Candidate,
            shipped::Role::Leader => Role::Leader,
        },
        commit_index: index(node.commit_index()),
        votes_responded: voted(|_| true),
        votes_granted: voted(|granted| granted),
        next_index: peers().map(|(_, peer)| index(peer.next_index())).collect::<Indices>(),
        match_index: peers().map(|(_, peer)| index(peer.match_index())).collect::<Indices>(),
    }
}

/// Converts to `u16`, saturating. Only a mutant produces a number that does not fit.
pub(super) fn number(value: u64) -> u16 {
    u16::try_from(value).unwrap_or(u16::MAX)
}

/// Returns the last index that the log's snapshot includes, or 0 without a snapshot.
pub(super) fn snapshot(log: &shipped::Log<Add>) -> model::Index {
    log.snapshot().map_or(0, |snapshot| index(snapshot.last_included_index))
}

pub(super) fn server(id: NodeId) -> model::ServerId {
    u8::try_from(id.0).unwrap_or(u8::MAX)
}

pub(super) fn term(term: shipped::Term) -> model::Term {
    number(term.0).saturating_add(1)
}

pub(super) fn index(index: LogIndex) -> model::Index {
    number(index.0)
}

/// Maps the term `at` of the entry at `index`. Index 0 has term 0 in both code and model.
pub(super) fn term_before(index: LogIndex, at: shipped::Term) -> model::Term {
    if index == LogIndex(0) { 0 } else { term(at) }
}
