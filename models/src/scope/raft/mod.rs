//! Raft's scopes, and the weights of its random walks.

mod reduction;
mod situations;

use situations::{
    CONFLICT, FIGURE_8, LATE_ANSWER, LOST, OUTDATED, OVERWRITE, SNAPSHOT, TWO_LEADERS, UNSYNCED,
    UNSYNCED_COMMIT, leaders,
};

use super::{Scope, Scopes};
use crate::common::{StateProperty, Symmetry};
use crate::raft::{Action, Message, Raft, Role, State};

/// The `max_msgs` from which walks hold acknowledgements back. They would fill a smaller network.
const ROOMY_NETWORK: u32 = 20;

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
            .at(&extended(3, 10))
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
            .at(&extended(4, 10))
            .walked(1_000, 600)
            .reaching(&[TWO_LEADERS, CONFLICT, OVERWRITE, OUTDATED, UNSYNCED]),
        Scope::new("five", "five servers, all extensions")
            .at(&extended(5, 10))
            .walked(1_000, 600)
            .reaching(&[TWO_LEADERS, CONFLICT, OVERWRITE, OUTDATED, UNSYNCED]),
        Scope::new("late", "three servers, acknowledgements that arrive terms later")
            .at(&extended(3, ROOMY_NETWORK))
            .walked(2_000, 400)
            .reaching(&[TWO_LEADERS, CONFLICT, OVERWRITE, LATE_ANSWER]),
        Scope::new("duplicates", "two servers, two values, duplicates, all extensions")
            .at(&[
                ("values", 2),
                ("max_term", 2),
                ("max_log", 2),
                ("max_msgs", 1),
                ("max_dup", 2),
                ("max_entries", 2),
                ("hardened", 1),
                ("step_down", 1),
                ("free_next", 1),
                ("sync", 1),
                ("snapshots", 1),
            ])
            .reaching(&[UNSYNCED]),
        // No log has room for a new entry, so `sync` would have nothing to write.
        Scope::new("shipped-8e", "from Figure 8 (e), with duplicates, step-downs and pipelining")
            .at(&[
                ("servers", 3),
                ("values", 2),
                ("max_term", 4),
                ("max_msgs", 1),
                ("max_dup", 2),
                ("max_entries", 2),
                ("start", 2),
                ("hardened", 1),
                ("step_down", 1),
                ("free_next", 1),
                ("snapshots", 1),
            ])
            .reaching(&[CONFLICT, OVERWRITE, LOST, SNAPSHOT]),
        Scope::new("shipped", "three servers, one election, all extensions")
            .at(&[
                ("servers", 3),
                ("max_term", 2),
                ("max_log", 2),
                ("max_msgs", 1),
                ("max_entries", 2),
                ("hardened", 1),
                ("step_down", 1),
                ("free_next", 1),
                ("sync", 1),
                ("snapshots", 1),
            ])
            .reaching(&[UNSYNCED, UNSYNCED_COMMIT]),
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
        // An acknowledgement for a former leader waits until that server leads again.
        let is_held_back = |m: &Message| {
            self.constants.max_msgs >= ROOMY_NETWORK as usize
                && matches!(m, Message::AppendEntriesResponse { msuccess: true, .. })
                && state.server(m.mdest()).volatile.state != Role::Leader
        };
        match *action {
            Action::Receive { ref m }
            | Action::DropMessage { ref m }
            | Action::DuplicateMessage { ref m }
                if is_held_back(m) =>
            {
                0
            }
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
const fn extended(servers: u32, max_msgs: u32) -> [(&'static str, u32); 13] {
    [
        ("servers", servers),
        ("values", 2),
        ("max_term", 30),
        ("max_log", 4),
        ("max_msgs", max_msgs),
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
