//! Raft's scopes, and the weights of its random walks.

mod reduction;
mod situations;

use situations::{
    CONFLICT, FIGURE_8, LATE_ANSWER, LOST, OUTDATED, OVERWRITE, SNAPSHOT, TWO_LEADERS, UNSYNCED,
    UNSYNCED_COMMIT, leaders,
};

use super::{Scope, Scopes};
use crate::common::{StateProperty, Symmetry};
use crate::raft::{Action, Raft, Role, State};

impl Scopes for Raft {
    const SCOPES: &'static [Scope] = &[
        Scope::new("figure-8", "three servers, from the conflicting logs of Figure 8 (c)")
            .at(&[("servers", 3), ("max_term", 5), ("max_log", 2), ("max_msgs", 1), ("start", 1)])
            .reaching(&[TWO_LEADERS, CONFLICT, OVERWRITE, LOST, OUTDATED, FIGURE_8]),
        Scope::new("three", "three servers, two elections")
            .at(&[("servers", 3), ("max_msgs", 1)])
            .reaching(&[TWO_LEADERS, CONFLICT, OVERWRITE, LOST]),
        Scope::new("refined", "three servers, one election, with slow writes and snapshots")
            .at(&[
                ("servers", 3),
                ("max_term", 2),
                ("max_log", 2),
                ("max_msgs", 1),
                ("max_entries", 2),
                ("hardened", 1),
                ("sync", 1),
                ("snapshots", 1),
            ])
            .reaching(&[UNSYNCED, UNSYNCED_COMMIT]),
        Scope::new("refined-8e", "from Figure 8 (e), with slow writes and snapshots")
            .at(&[
                ("servers", 3),
                ("max_term", 4),
                ("max_log", 2),
                ("max_msgs", 1),
                ("start", 2),
                ("hardened", 1),
                ("sync", 1),
                ("snapshots", 1),
            ])
            .reaching(&[CONFLICT, OVERWRITE, LOST, UNSYNCED, UNSYNCED_COMMIT, SNAPSHOT]),
        Scope::new("long", "three servers, many terms, all extensions")
            .at(&extended(3))
            .walked(5_000, 400)
            .reaching(&[
                TWO_LEADERS,
                CONFLICT,
                OVERWRITE,
                LOST,
                LATE_ANSWER,
                OUTDATED,
                FIGURE_8,
                UNSYNCED,
                UNSYNCED_COMMIT,
                SNAPSHOT,
            ]),
        Scope::new("four", "four servers, which can split in halves; all extensions")
            .at(&extended(4))
            .walked(1_000, 600)
            .reaching(&[TWO_LEADERS, CONFLICT, OVERWRITE, OUTDATED, UNSYNCED]),
        Scope::new("five", "five servers, all extensions")
            .at(&extended(5))
            .walked(1_000, 600)
            .reaching(&[TWO_LEADERS, CONFLICT, OVERWRITE, OUTDATED, UNSYNCED]),
    ];

    fn situations() -> Vec<StateProperty<Self>> {
        situations::all()
    }

    fn reduction(&self) -> Symmetry<State> {
        reduction::of(self.constants.servers.into())
    }

    /// Most elections end before the next one begins, and most messages arrive.
    fn weight(&self, state: &State, action: &Action) -> u32 {
        let in_flight = |i, j| {
            let mut ends = state.messages.iter().map(|(m, _)| (m.msource(), m.mdest()));
            ends.any(|ends| ends == (i, j) || ends == (j, i))
        };
        match *action {
            Action::Timeout { .. } if leaders(state).next().is_some() => 10,
            Action::Timeout { .. } => {
                let idle = state.servers.iter().all(|s| s.volatile.state == Role::Follower);
                if idle { 50 } else { 5 }
            }
            Action::Restart { .. } | Action::StepDown { .. } | Action::SetNextIndex { .. } => 3,
            Action::RequestVote { i, j } | Action::AppendEntries { i, j, .. }
                if in_flight(i, j) =>
            {
                10
            }
            Action::DuplicateMessage { .. } | Action::InstallSnapshot { .. } => 5,
            Action::DropMessage { .. } | Action::TakeSnapshot { .. } => 10,
            Action::ClientRequest { .. } => 40 / u32::from(self.constants.values),
            Action::AppendEntries { .. } | Action::AdvanceCommitIndex { .. } => 40,
            Action::Sync { .. } => 60,
            Action::RequestVote { .. } => 200,
            Action::Receive { .. } | Action::BecomeLeader { .. } => 400,
        }
    }
}

/// Bounds beyond any search, with the history variables and every extension.
const fn extended(servers: u32) -> [(&'static str, u32); 13] {
    [
        ("servers", servers),
        ("values", 2),
        ("max_term", 30),
        ("max_log", 4),
        ("max_msgs", 10),
        ("max_dup", 2),
        ("max_entries", 2),
        ("history", 1),
        ("hardened", 1),
        ("step_down", 1),
        ("free_next", 1),
        ("sync", 1),
        ("snapshots", 1),
    ]
}
