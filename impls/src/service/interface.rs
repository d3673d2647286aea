//! What clients and operators ask of a member, and its answers.

use alloc::vec::Vec;
use core::fmt;

use bytes::Bytes;
use serde::{Deserialize, Serialize};

use super::Membership;
use crate::protocol::NodeId;
use crate::replica;
use crate::session::{ClientId, SequenceNumber};
use crate::state_machine::Command;

/// The driver's name for a request that has no session. The reply repeats it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct RequestId(pub u64);

/// A request. Each may be repeated, at any member.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Request {
    /// Applies a command exactly once. It needs the leader.
    Call(Command<Bytes>),
    /// Applies several commands, each exactly once. The leader proposes those that it accepts as
    /// one batch.
    CallAll(Vec<Command<Bytes>>),
    /// Answers a query linearizably, at any voter or learner.
    Read(RequestId, Bytes),
    /// Changes the members. It needs the leader, which first lets the new voters catch up.
    Reconfigure {
        /// The request.
        id: RequestId,
        /// The configuration that is to end, so that a late request undoes no later change.
        from: u64,
        /// The members of the next one.
        members: Membership,
    },
    /// Makes this voter the leader. It needs the present leader.
    Transfer(RequestId, NodeId),
}

/// The answer to a request.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Reply {
    /// The answer to a command.
    Call(replica::Reply<Bytes>),
    /// The command exceeds [`message_bytes`](super::Settings::message_bytes), and was not proposed.
    TooLarge(ClientId, SequenceNumber),
    /// The answer to a query.
    Read(RequestId, Bytes),
    /// The configuration with this number has the requested members. A majority of its voters has
    /// stored its starting state, so the removed members may be switched off.
    Reconfigured(RequestId, u64),
    /// The voter leads.
    Transferred(RequestId),
    /// The member refuses or abandons the request.
    Refused(RequestId, Refusal),
}

/// The reason why a member refuses or abandons a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Refusal {
    /// Another member must be asked: the leader, if it is known. A change may still take effect.
    NotLeader(Option<NodeId>),
    /// The member is overloaded, another transfer of leadership is in progress, or a later request
    /// has replaced this one. A change of members may still take effect.
    Busy,
    /// The query exceeds [`message_bytes`](super::Settings::message_bytes).
    TooLarge,
    /// The member is in the configuration of this number, which has other members.
    Conflict(u64),
    /// See [`Membership::is_valid`].
    InvalidMembers,
    /// This id belongs to a removed member.
    Removed(NodeId),
    /// The successor is no voter.
    NotAVoter(NodeId),
    /// This node has not answered in time.
    Unreachable(NodeId),
}

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NotLeader(Some(id)) => {
                write!(f, "this member does not lead: ask member {}", id.0)
            }
            Self::NotLeader(None) => write!(f, "this member knows no leader: ask another"),
            Self::Busy => write!(f, "the member is busy: try again"),
            Self::TooLarge => write!(f, "the query exceeds the size of a message: shorten it"),
            Self::Conflict(number) => {
                write!(f, "the cluster is in configuration {number}: read its members again")
            }
            Self::InvalidMembers => write!(
                f,
                "a cluster needs a voter, at most {} members, and addresses of at most {} bytes",
                Membership::MAX_MEMBERS,
                Membership::MAX_ADDRESS
            ),
            Self::Removed(id) => write!(f, "member {} was removed: join under a new id", id.0),
            Self::NotAVoter(id) => write!(f, "member {} is no voter: name a voter", id.0),
            Self::Unreachable(id) => {
                write!(
                    f,
                    "member {} does not answer in time: check its address and log, then retry",
                    id.0
                )
            }
        }
    }
}

impl core::error::Error for Refusal {}

/// The role of a member.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Role {
    /// No configuration has named it yet.
    Joining,
    /// It applies commands and answers reads, but does not vote.
    Learner,
    /// It votes.
    Follower,
    /// It votes and takes commands.
    Leader,
    /// It has been removed. It still serves its state to members that lack it.
    Removed,
}

/// The sizes of what a member's journal must hold, in bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub struct Footprint {
    /// The latest snapshot.
    pub snapshot: u64,
    /// The applied entries after it.
    pub entries: u64,
    /// The value of `entries` at which the next snapshot is due.
    pub interval: u64,
    /// True if the entries after the snapshot include a command, so the machine may have changed.
    pub has_commands: bool,
}

/// The kind of a step in which a member calls its [`Machine`](super::Machine).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[non_exhaustive]
pub enum Work {
    /// It applies one entry.
    Apply,
    /// It answers one query.
    Query,
    /// It takes a snapshot.
    Snapshot,
    /// It restores another member's snapshot.
    Restore,
}

/// The reason why a member has stopped. It then ignores every event.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Fault {
    /// The founders are not valid, or do not include the member.
    InvalidFounders,
    /// The cluster knows that this member had stored more than it has.
    LostState,
    /// Records are missing from the journal, or its snapshot fails its checksum.
    DamagedJournal,
    /// [`Machine::restore`](super::Machine::restore) refuses an intact snapshot.
    UnreadableSnapshot,
}

impl fmt::Display for Fault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::InvalidFounders => {
                "the founders are not valid: list this member and a voter, within the limits"
            }
            Self::LostState => {
                "this member has lost state that it had stored: replace it by one with a new id"
            }
            Self::DamagedJournal => {
                "the journal is damaged: replace this member by one with a new id"
            }
            Self::UnreadableSnapshot => {
                "the state machine cannot read a snapshot: run the program that wrote it"
            }
        })
    }
}

impl core::error::Error for Fault {}
