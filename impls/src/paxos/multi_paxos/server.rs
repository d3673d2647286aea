//! The state of a node.

use alloc::boxed::Box;
use alloc::vec::Vec;

#[cfg(feature = "serde")]
use serde::{Deserialize, Serialize};

use super::{Ballot, Log, LogIndex, Suffix};
use crate::consensus;
use crate::protocol::NodeId;

/// The state that survives a crash: the highest ballot that the node has promised, and a log with
/// its last vote in each slot.
pub type Durable<C> = consensus::Durable<C, Ballot>;

/// One atomic change of the durable state.
pub type Record<C> = consensus::Record<C, Ballot>;

/// The role of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
pub enum Role {
    /// The node acts only as acceptor and learner. The field is the leader that it follows, if it
    /// knows one.
    Follower(Option<NodeId>),
    /// The node has started a ballot, and is collecting promises (phase 1).
    Candidate,
    /// The node has the promises of a majority, and proposes commands (phase 2).
    Leader,
}

/// The state that a candidate or a leader keeps for each member, itself included: the member's
/// promise, and its replication progress.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
pub struct Peer<C> {
    /// Candidate: the member's promise of the current ballot, with its votes.
    pub(super) promise: Option<Box<Suffix<C>>>,
    /// Leader: the member holds the leader's values up to this slot. It only grows within a ballot,
    /// and is at most the leader's last slot.
    pub(super) accepted: LogIndex,
    /// Leader: the number of heartbeats left until unacknowledged proposals count as lost. It is
    /// serialized under the name of a field that it replaced, and any stored value is valid.
    #[cfg_attr(feature = "serde", serde(rename = "accepted_before"))]
    pub(super) patience: u64,
    /// Leader: the next slot to send to the member; above `accepted`.
    pub(super) next: LogIndex,
    /// Leader: true if the member has responded since the last election timeout.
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

/// The in-memory state of a Multi-Paxos node, which can be ahead of its disk. The driver keeps the
/// timers.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
pub struct Server<C> {
    /// The promised ballot, which never decreases, and the last vote in each slot, without gaps. If
    /// the last vote is of the promised ballot, all slots hold the values of that ballot's leader.
    pub(super) durable: Durable<C>,
    /// The slot up to which the log is known to be on disk; at most its last slot. A leader counts
    /// its own votes only up to here.
    pub(super) synced: LogIndex,
    /// The last slot known to be decided: all slots up to it hold values that were chosen in
    /// ballots up to the promised one. It lies between the end of the snapshot and the end of the
    /// log, and decreases only at a restart.
    pub(super) decided: LogIndex,
    /// The role. A candidate or a leader owns the ballot that it has promised.
    pub(super) role: Role,
    /// The highest ballot that the node has heard of; at least the promised one. Its next ballot is
    /// above it.
    pub(super) highest: Ballot,
    /// Leader: the slot of its opening no-op. Phase 1 found no vote from this slot on. The leader
    /// decides nothing until a majority has voted up to here.
    pub(super) opened: LogIndex,
    /// The promise and replication progress of each member, this node included, in the order of the
    /// members' ids.
    pub(super) peers: Vec<Peer<C>>,
}

impl<C: Clone> Server<C> {
    /// Creates a follower from its durable state, in a cluster of `members` nodes.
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
    /// Returns the highest ballot that the node has promised.
    pub fn promised(&self) -> Ballot {
        self.durable.hard
    }

    /// Returns the node's last vote in each slot, including the votes that are not on disk yet.
    pub fn log(&self) -> &Log<C> {
        &self.durable.log
    }

    /// Returns the last slot that the node knows to be decided. All earlier slots are decided too.
    pub fn decided(&self) -> LogIndex {
        self.decided
    }

    /// Returns the highest ballot that the node has heard of.
    pub fn highest(&self) -> Ballot {
        self.highest
    }

    /// Returns the promise and replication progress of each member, this node included, in the
    /// order of the members' ids.
    pub fn peers(&self) -> &[Peer<C>] {
        &self.peers
    }

    /// Returns whether the node is a follower, a candidate or the leader.
    pub fn role(&self) -> Role {
        self.role
    }

    /// Returns whether the node has voted in the ballot that it has promised. If so, all slots up
    /// to its last vote hold the values of that ballot's leader.
    pub fn has_voted(&self) -> bool {
        self.log().last_term() == self.promised()
    }
}
