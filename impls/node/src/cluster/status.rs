//! A member's view of its cluster, and the changes of that view.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::sync::watch;

use crate::{Algorithm, Membership, NodeId, Role};

/// A member's view of itself and its cluster. It may be stale.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Status {
    /// The id of the member that reported this status.
    pub id: NodeId,
    /// The reporting member's role, such as leader or follower.
    pub role: Role,
    /// The cluster's consensus algorithm.
    pub algorithm: Algorithm,
    /// The member that is the leader or is about to become it, or `None` if none is known.
    pub leader: Option<NodeId>,
    /// The version number of the membership, which increases with each membership change.
    pub configuration: u64,
    /// The cluster's voters and learners, with their addresses.
    pub members: Membership,
    /// The index of the last log entry that the reporting member has applied.
    pub applied: u64,
    /// The reporting member's view of each other member, ordered by id.
    #[serde(default)]
    pub peers: Vec<Peer>,
}

/// The progress and health of another member, as seen by the member that reported a [`Status`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Peer {
    /// The peer's member id.
    pub id: NodeId,
    /// The number of log entries that the reporting member has applied, but that the peer has not
    /// yet reported as applied.
    pub lag: u64,
    /// The time since the peer's last message, in whole heartbeat intervals, or `None` if the
    /// reporting member has received none since it started.
    pub silence: Option<Duration>,
    /// The log index at which the two members last compared state
    /// [digests](crate::StateMachine::digest), if those differed. `None` if they matched, or were
    /// not compared since the peer last started.
    pub mismatch: Option<u64>,
}

/// A subscription to changes of a member's role, its leader and the cluster's membership. Created
/// by [`Node::watch`](crate::Node::watch).
///
/// A member may still report that it is the leader after the others have elected a successor. Use
/// the role as a hint for where to run work, never for mutual exclusion.
#[derive(Clone, Debug)]
pub struct Watch(pub(crate) watch::Receiver<Option<Status>>);

impl Watch {
    /// Waits until the role, leader or membership changes, and returns the member's status as of
    /// the latest change. The first call returns immediately. Returns `None` once the member has
    /// stopped.
    pub async fn next(&mut self) -> Option<Status> {
        self.0.changed().await.ok()?;
        self.0.has_changed().ok()?;
        self.0.borrow_and_update().clone()
    }
}
