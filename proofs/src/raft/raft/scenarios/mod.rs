//! The clusters of Raft nodes that are explored, sampled and simulated.

mod compaction;
mod exceptions;
mod next_index;
mod prepared;
mod property;
mod scope;
mod simulation;
mod situations;
mod withheld;

use bisim::raft::Timer;
use proptest::prelude::*;

use super::Implementation;
use crate::cluster::{ClusterAction, Move, Shared, Site, Situation};
use crate::sampling::Scheduled;

pub use prepared::leader_changes;
pub(super) use property::TERMS_BEGIN_BY_PROMISES;
pub use property::servers;
pub use scope::{Add, RaftCluster, RaftNetwork, RaftNode, RaftScope, RaftState};
pub use simulation::{Figure3, SimulatedRaft};

/// Small bounds, with two nodes and one election, that a search exhausts in seconds.
pub const SMALL: RaftScope = RaftScope {
    nodes: 2,
    max_term: 2,
    max_log: 2,
    room: 2,
    writes: 2,
    crashes: 1,
    polls: 0,
    clients: 1,
    commands: 1,
    snapshots: 0,
    max_entries: 2,
    window: 1,
    no_op: true,
    fast_backtracking: false,
    eager_commit: false,
    pre_vote: false,
    check_quorum: false,
};

/// Three nodes in one election, with a crash and without optional features.
pub(in crate::raft::raft) const FIGURE_2: RaftScope =
    RaftScope { nodes: 3, max_log: 1, writes: 1, no_op: false, ..SMALL };

/// Two nodes in two elections, with pre-vote and check-quorum.
pub(in crate::raft::raft) const POLLS: RaftScope = RaftScope {
    max_term: 3,
    max_log: 1,
    writes: 1,
    crashes: 0,
    polls: 3,
    no_op: false,
    pre_vote: true,
    check_quorum: true,
    ..SMALL
};

/// Like `POLLS`, with a crash, a longer log, and at most one message in flight.
pub(in crate::raft::raft) const POLLS_AND_CRASH: RaftScope =
    RaftScope { max_log: 2, room: 1, crashes: 1, polls: 4, no_op: true, ..POLLS };

/// Two nodes in two elections, so that their logs can diverge, with fast backtracking.
pub(in crate::raft::raft) const BACKTRACKING: RaftScope =
    RaftScope { max_term: 3, room: 1, writes: 1, window: 2, fast_backtracking: true, ..SMALL };

/// Two nodes in one election, whose leader pipelines entries and announces its commits at once.
pub(in crate::raft::raft) const PIPELINING: RaftScope =
    RaftScope { crashes: 0, max_entries: 1, window: 2, eager_commit: true, ..SMALL };

/// Two nodes that take a snapshot after each command, with a crash.
pub(in crate::raft::raft) const SNAPSHOTS: RaftScope = RaftScope { snapshots: 1, ..SMALL };

/// Three nodes that take a snapshot after each command, so that one of them may need it.
pub(in crate::raft::raft) const FAR_BEHIND: RaftScope =
    RaftScope { snapshots: 1, crashes: 0, ..FIGURE_2 };

/// Two nodes in two elections, with the options of `Config::recommended`.
pub(in crate::raft::raft) const RECOMMENDED: RaftScope = RaftScope {
    max_log: 2,
    room: 1,
    polls: 2,
    max_entries: 1_024,
    window: 256,
    no_op: true,
    fast_backtracking: true,
    eager_commit: true,
    ..POLLS
};

/// Like `RECOMMENDED`, with a crash and a third round of pre-votes.
pub(in crate::raft::raft) const RECOMMENDED_AND_CRASH: RaftScope =
    RaftScope { crashes: 1, polls: 3, ..RECOMMENDED };

/// Bounds within which the implementation is checked exhaustively against the model. Two further
/// searches have the options of `Config::recommended`.
pub const REFINED: [RaftScope; 8] =
    [SMALL, FIGURE_2, POLLS, POLLS_AND_CRASH, BACKTRACKING, PIPELINING, SNAPSHOTS, FAR_BEHIND];

impl Scheduled for Implementation {
    const SAMPLED: &'static str = "3 to 7 nodes";
    const DONE: &'static str = "a client was answered";
    const LONGEST: usize = 4_000;
    const KINDS: &'static [(&'static str, u32)] = &[
        ("delivered", 48),
        ("duplicated", 3),
        ("dropped", 3),
        ("made durable", 30),
        ("election timeouts", 2),
        ("heartbeats", 4),
        ("leases ended", 2),
        ("requests", 6),
        ("crashes", 1),
        ("restarts", 3),
    ];

    fn kind_of(action: &ClusterAction<RaftNode>) -> usize {
        match action {
            ClusterAction::Network(Move::Deliver(_) | Move::Tell { .. }) => 0,
            ClusterAction::Network(Move::Duplicate(_) | Move::Copy(_)) => 1,
            ClusterAction::Network(Move::Drop(_) | Move::Break(..)) => 2,
            ClusterAction::Durable { .. } => 3,
            ClusterAction::Fire { timer: Timer::Election, .. } => 4,
            ClusterAction::Fire { timer: Timer::Heartbeat, .. } => 5,
            ClusterAction::Fire { timer: Timer::Lease, .. } => 6,
            ClusterAction::Request { .. } => 7,
            ClusterAction::Crash { .. } => 8,
            ClusterAction::Restart { .. } => 9,
        }
    }

    /// Draws scopes with random options, three clients of four commands each, and up to 20 crashes.
    fn scopes() -> impl Strategy<Value = RaftScope> {
        let switches = (any::<bool>(), any::<bool>(), any::<bool>(), any::<bool>(), any::<bool>());
        // Prefer three nodes: a small cluster gets through the most terms in one schedule.
        let nodes = prop_oneof![3 => Just(3), 1 => 4..=7_u32];
        (nodes, 1..=4_u32, 1..=3_u32, 0..=3_u32, switches).prop_map(
            |(nodes, max_entries, window, snapshots, switches)| {
                let (no_op, fast_backtracking, eager_commit, pre_vote, check_quorum) = switches;
                RaftScope {
                    nodes,
                    max_entries,
                    window,
                    snapshots,
                    no_op,
                    fast_backtracking,
                    eager_commit,
                    pre_vote,
                    check_quorum,
                    ..LONG
                }
            },
        )
    }

    fn situations() -> Vec<Situation<RaftNode>> {
        situations::sampled()
    }

    fn sites(state: &RaftState) -> &[Shared<Site<Self::Node>>] {
        &state.sites
    }

    fn cluster_action(action: &ClusterAction<Self::Node>) -> Option<&ClusterAction<Self::Node>> {
        Some(action)
    }

    fn done(&self, state: &RaftState) -> bool {
        !state.replies.is_empty()
    }
}

/// The base scope of random schedules. No schedule reaches its bounds on terms, logs or messages.
const LONG: RaftScope = RaftScope {
    nodes: 3,
    max_term: 10_000,
    max_log: 10_000,
    room: 10_000,
    writes: 10_000,
    crashes: 20,
    polls: 10_000,
    clients: 3,
    commands: 4,
    snapshots: 0,
    max_entries: 1,
    window: 1,
    no_op: false,
    fast_backtracking: false,
    eager_commit: false,
    pre_vote: false,
    check_quorum: false,
};
