//! The state of a node.

use alloc::boxed::Box;
use alloc::vec::Vec;

#[cfg(feature = "serde")]
use serde::{Deserialize, Serialize};

use super::{Ballot, Log, LogIndex, Suffix};
use crate::consensus;
use crate::protocol::NodeId;

/// The state that a node must remember over a crash: the highest ballot that it has promised, and
/// its votes.
pub type Durable<C> = consensus::Durable<C, Ballot>;

/// One atomic change of the durable state.
pub type Record<C> = consensus::Record<C, Ballot>;

/// The role of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
pub enum Role {
    /// It votes for the leader of its ballot, if it knows one.
    Follower(Option<NodeId>),
    /// It is in phase 1.
    Candidate,
    /// It is in phase 2.
    Leader,
}

/// The knowledge that a candidate or a leader has of a member, itself included.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
pub struct Peer<C> {
    /// Candidate: its promise, with its votes.
    pub(super) promise: Option<Box<Suffix<C>>>,
    /// Leader: it has voted in all slots up to this one.
    pub(super) accepted: LogIndex,
    /// Leader: the heartbeats until it takes proposals without a vote for lost. The stored name is
    /// that of an earlier field; any value is valid.
    #[cfg_attr(feature = "serde", serde(rename = "accepted_before"))]
    pub(super) patience: u64,
    /// Leader: the next slot that it is sent.
    pub(super) next: LogIndex,
    /// Leader: it has answered since the last election timeout.
    pub(super) active: bool,
}

impl<C> Peer<C> {
    /// Returns the slot up to which a leader knows that the member has voted in its ballot.
    pub fn accepted(&self) -> LogIndex {
        self.accepted
    }
}

impl<C> Default for Peer<C> {
    fn default() -> Self {
        let (promise, accepted, patience, next) = Default::default();
        Self { promise, accepted, patience, next, active: false }
    }
}

/// The state of a node, except for the state of its timers. Its memory runs ahead of its disk.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
pub struct Server<C> {
    pub(super) durable: Durable<C>,
    /// The place up to which the log is known to be on the disk.
    pub(super) synced: LogIndex,
    pub(super) decided: LogIndex,
    pub(super) role: Role,
    /// The highest ballot that it has heard of.
    pub(super) highest: Ballot,
    /// Leader: see [`Accept::opened`](super::Accept::opened).
    pub(super) opened: LogIndex,
    /// The members, in their order.
    pub(super) peers: Vec<Peer<C>>,
}

impl<C: Clone> Server<C> {
    /// A node that starts from its disk.
    pub(super) fn recover(durable: Durable<C>, members: usize) -> Self {
        let snapshot = durable.log.snapshot();
        Self {
            synced: durable.log.last_index(),
            decided: snapshot.map_or(LogIndex(0), |snapshot| snapshot.last_included_index),
            highest: durable.hard,
            durable,
            role: Role::Follower(None),
            opened: LogIndex(0),
            peers: core::iter::repeat_with(Peer::default).take(members).collect(),
        }
    }
}

impl<C> Server<C> {
    /// The highest ballot that the node has promised.
    pub fn promised(&self) -> Ballot {
        self.durable.hard
    }

    /// The last vote in each slot, with the votes that are not on disk yet.
    pub fn log(&self) -> &Log<C> {
        &self.durable.log
    }

    /// The last slot that is decided, as far as the node knows. All before it are, too.
    pub fn decided(&self) -> LogIndex {
        self.decided
    }

    /// Returns the highest ballot that the node has heard of.
    pub fn highest(&self) -> Ballot {
        self.highest
    }

    /// Returns the node's knowledge of each member, in their order.
    pub fn peers(&self) -> &[Peer<C>] {
        &self.peers
    }

    /// The role.
    pub fn role(&self) -> Role {
        self.role
    }

    /// Returns whether the node has voted in the ballot that it has promised. Then it has the
    /// leader's values in all slots up to its last vote.
    pub fn has_voted(&self) -> bool {
        self.log().last_term() == self.promised()
    }
}
