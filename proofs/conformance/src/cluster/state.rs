//! The state of a cluster, and its actions.

use bisim::protocol::{NodeId, WriteId};
use bisim_models::common::SortedSet;
use serde::{Deserialize, Serialize};

use super::{Checked, Envelope, Move, Shared};

/// The global state of a [`Cluster`](super::Cluster): its nodes, disks and network.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound(
    serialize = "P: Checked, N: Serialize",
    deserialize = "P: Checked, N: Deserialize<'de>"
))]
pub struct ClusterState<P: Checked, N> {
    /// Each node with its disk and timers, indexed by node id.
    pub sites: Vec<Shared<Site<P>>>,
    /// The network, which holds the messages in flight.
    pub network: N,
    /// The number of crashes that may still happen.
    pub crashes_left: u32,
    /// The number of actions so far that [`Cluster::counting`](super::Cluster::counting) selects.
    #[serde(default)]
    pub counted: u32,
    /// The distinct replies sent to clients so far, sorted. A history variable: no node reads it.
    pub replies: Vec<P::Reply>,
    /// The steps that the nodes have recorded so far. It is empty unless the cluster uses
    /// [`keeping_steps`](super::Cluster::keeping_steps).
    #[serde(default, skip_serializing_if = "SortedSet::is_empty")]
    pub taken: SortedSet<P::Step>,
}

/// One machine of a cluster: a node with its disk, its pending writes and its timers.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound = "P: Checked")]
pub struct Site<P: Checked> {
    /// The node's state in memory, or `None` while it is crashed.
    pub node: Option<P>,
    /// The node's durable state, which survives a crash.
    pub disk: P::Durable,
    /// The writes that are not durable yet, oldest first.
    pub pending: Vec<Pending<P>>,
    /// The timers that are armed, sorted.
    pub armed: Vec<P::Timer>,
}

/// A write that is not durable yet, with the messages, replies and steps that wait for it.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound = "P: Checked")]
pub struct Pending<P: Checked> {
    /// The id of the write.
    pub id: WriteId,
    /// The record that is written.
    pub record: P::Record,
    /// Whether this is a background write, which the node's later output does not wait for.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub behind: bool,
    /// The messages that are sent once the write is durable.
    pub messages: Vec<Envelope<P::Message>>,
    /// The replies that are sent to clients once the write is durable.
    pub replies: Vec<P::Reply>,
    /// The recorded steps that take effect once the write is durable.
    pub steps: Vec<P::Step>,
    /// The node's state before the write. It is `None` unless the cluster uses
    /// [`keeping_before`](super::Cluster::keeping_before).
    #[serde(default = "none", skip_serializing_if = "Option::is_none")]
    pub before: Option<Before<P>>,
}

fn none<T>() -> Option<T> {
    None
}

/// A node's state before a pending write, recorded for the refinement mapping. A crash would undo
/// everything that the node has done since its oldest pending write, so the other nodes can only
/// have seen the earlier state. No node reads this value.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound = "P: Checked")]
pub struct Before<P: Checked> {
    /// The node's state before the event that issued the write.
    pub node: Shared<P>,
    /// The delivered messages whose resulting steps still wait for the write.
    pub arrived: Vec<Envelope<P::Message>>,
}

/// One step that a [`Cluster`](super::Cluster) can take, such as a delivery, a timeout or a crash.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound = "P: Checked")]
pub enum ClusterAction<P: Checked> {
    /// The network delivers, duplicates or drops a message, or breaks a link or reports a break.
    Network(Move<P::Message>),
    /// The oldest pending write of a node becomes durable.
    Durable {
        /// The node whose write becomes durable.
        node: NodeId,
    },
    /// A timer fires.
    Fire {
        /// The node whose timer fires.
        node: NodeId,
        /// The timer that fires.
        timer: P::Timer,
    },
    /// A client makes a request to a node.
    Request {
        /// The node that receives the request.
        node: NodeId,
        /// The client's request.
        request: P::Request,
    },
    /// A node crashes: it loses its memory, its timers and its writes that are not durable.
    Crash {
        /// The node that crashes.
        node: NodeId,
    },
    /// A node that has crashed starts again from its durable state.
    Restart {
        /// The node that restarts.
        node: NodeId,
    },
}

impl<P: Checked> Site<P> {
    /// Returns the oldest pending write that is not a background write, if there is one. Until it
    /// is durable, the other nodes can only see this node's earlier state.
    pub fn held(&self) -> Option<&Pending<P>> {
        self.pending.iter().find(|pending| !pending.behind)
    }
}

impl<P: Checked> ClusterAction<P> {
    /// Returns the node that takes part in the action, or `None` if only the network does.
    pub fn node(&self) -> Option<NodeId> {
        match self {
            Self::Network(Move::Deliver(envelope) | Move::Duplicate(envelope)) => Some(envelope.to),
            Self::Network(Move::Copy(_) | Move::Drop(_) | Move::Break(..)) => None,
            Self::Network(Move::Tell { node, .. })
            | Self::Durable { node }
            | Self::Fire { node, .. }
            | Self::Request { node, .. }
            | Self::Crash { node }
            | Self::Restart { node } => Some(*node),
        }
    }
}
