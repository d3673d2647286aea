//! The actions. `i`, `j`, `v` and `m` are raft.tla's: a server, another, a value, a message.

use serde::{Deserialize, Serialize};

use super::{Index, Message, ServerId, ValueId};

/// An action of `Next`, or one of those that the model adds.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Action {
    /// A server restarts from stable storage.
    Restart {
        /// The server.
        i: ServerId,
    },
    /// A server starts an election.
    Timeout {
        /// The server.
        i: ServerId,
    },
    /// A candidate asks a server for its vote.
    RequestVote {
        /// The candidate.
        i: ServerId,
        /// The server; it may be the candidate itself.
        j: ServerId,
    },
    /// A candidate has the votes of a majority.
    BecomeLeader {
        /// The candidate.
        i: ServerId,
    },
    /// A leader receives a request of a client.
    ClientRequest {
        /// The leader.
        i: ServerId,
        /// The request.
        v: ValueId,
    },
    /// A leader commits the entries that a majority has.
    AdvanceCommitIndex {
        /// The leader.
        i: ServerId,
    },
    /// A leader sends entries, or a heartbeat.
    AppendEntries {
        /// The leader.
        i: ServerId,
        /// The follower.
        j: ServerId,
        /// The number of entries.
        entries: Index,
    },
    /// A server receives a message. (Published, `Receive` is a disjunction; which of its handlers
    /// applies follows from message and state.)
    Receive {
        /// The message.
        m: Message,
    },
    /// The network duplicates a message.
    DuplicateMessage {
        /// The message.
        m: Message,
    },
    /// The network loses a message.
    DropMessage {
        /// The message.
        m: Message,
    },
    /// Extension: a leader gives up.
    StepDown {
        /// The leader.
        i: ServerId,
    },
    /// Extension: a leader changes the next entry to send.
    SetNextIndex {
        /// The leader.
        i: ServerId,
        /// The follower.
        j: ServerId,
        /// The index of the entry.
        next: Index,
    },
    /// Extension: the next entry of a log is on its server's disk.
    Sync {
        /// The server.
        i: ServerId,
    },
    /// Extension: a server has a snapshot on its disk.
    TakeSnapshot {
        /// The server.
        i: ServerId,
        /// The last entry that it includes.
        last: Index,
    },
    /// Extension: a leader sends a snapshot.
    InstallSnapshot {
        /// The leader.
        i: ServerId,
        /// The follower.
        j: ServerId,
        /// The last entry that it includes; 0 for a chunk that is not the last one.
        last: Index,
    },
}

impl Action {
    /// The server that acts, if the action is not the network's.
    pub fn server(&self) -> Option<ServerId> {
        match *self {
            Self::Restart { i }
            | Self::Timeout { i }
            | Self::RequestVote { i, .. }
            | Self::BecomeLeader { i }
            | Self::ClientRequest { i, .. }
            | Self::AdvanceCommitIndex { i }
            | Self::AppendEntries { i, .. }
            | Self::StepDown { i }
            | Self::Sync { i }
            | Self::TakeSnapshot { i, .. }
            | Self::InstallSnapshot { i, .. }
            | Self::SetNextIndex { i, .. } => Some(i),
            Self::Receive { ref m } => Some(m.mdest()),
            Self::DuplicateMessage { .. } | Self::DropMessage { .. } => None,
        }
    }

    /// The largest server that the action names.
    #[inline]
    pub(super) fn largest_server(&self) -> ServerId {
        match *self {
            Self::Restart { i }
            | Self::Timeout { i }
            | Self::BecomeLeader { i }
            | Self::ClientRequest { i, .. }
            | Self::AdvanceCommitIndex { i }
            | Self::StepDown { i }
            | Self::Sync { i }
            | Self::TakeSnapshot { i, .. } => i,
            Self::RequestVote { i, j }
            | Self::AppendEntries { i, j, .. }
            | Self::InstallSnapshot { i, j, .. }
            | Self::SetNextIndex { i, j, .. } => i.max(j),
            Self::Receive { ref m }
            | Self::DuplicateMessage { ref m }
            | Self::DropMessage { ref m } => m.msource().max(m.mdest()),
        }
    }

    /// The action as it is when history is off.
    #[must_use]
    pub fn without_history(&self) -> Self {
        match self {
            Self::Receive { m } => Self::Receive { m: m.without_history() },
            Self::DuplicateMessage { m } => Self::DuplicateMessage { m: m.without_history() },
            Self::DropMessage { m } => Self::DropMessage { m: m.without_history() },
            other => other.clone(),
        }
    }
}
