//! The state of a cluster, and its actions.

use bisim::protocol::{NodeId, WriteId};
use bisim_models::common::SortedSet;
use serde::{Deserialize, Serialize};

use super::{Checked, Envelope, Move, Shared};

/// The state of a cluster.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound(
    serialize = "P: Checked, N: Serialize",
    deserialize = "P: Checked, N: Deserialize<'de>"
))]
pub struct ClusterState<P: Checked, N> {
    /// The nodes with their disks.
    pub sites: Vec<Shared<Site<P>>>,
    /// The network.
    pub network: N,
    /// The number of crashes that may still happen.
    pub crashes_left: u32,
    /// The number of actions so far that are counted.
    #[serde(default)]
    pub counted: u32,
    /// All replies to clients so far, in order. History: only properties read it.
    pub replies: Vec<P::Reply>,
    /// All steps so far, if they are kept. History: only maps read it.
    #[serde(default, skip_serializing_if = "SortedSet::is_empty")]
    pub taken: SortedSet<P::Step>,
}

/// A node with its disk.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound = "P: Checked")]
pub struct Site<P: Checked> {
    /// The node, while it runs.
    pub node: Option<P>,
    /// The durable state.
    pub disk: P::Durable,
    /// The writes that are not durable yet, oldest first.
    pub pending: Vec<Pending<P>>,
    /// The timers that are armed, in order.
    pub armed: Vec<P::Timer>,
}

/// A write that is not durable yet, with all that waits for it.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound = "P: Checked")]
pub struct Pending<P: Checked> {
    /// The name of the write.
    pub id: WriteId,
    /// The record that is written.
    pub record: P::Record,
    /// True if the node does not wait for it, but sends while it writes.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub behind: bool,
    /// The messages that leave when it is durable.
    pub messages: Vec<Envelope<P::Message>>,
    /// The replies to clients that leave when it is durable.
    pub replies: Vec<P::Reply>,
    /// The steps that are taken when it becomes durable.
    pub steps: Vec<P::Step>,
    /// The state before the write, if that is kept.
    #[serde(default = "none", skip_serializing_if = "Option::is_none")]
    pub before: Option<Before<P>>,
}

fn none<T>() -> Option<T> {
    None
}

/// The state before a write, for maps. A crash would undo everything that a node has done since its
/// oldest write that is not durable, so the rest of the cluster sees the node as it was before.
/// History: no node reads it.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound = "P: Checked")]
pub struct Before<P: Checked> {
    /// The node before the event that led to the write.
    pub node: Shared<P>,
    /// The messages that have arrived, and that led to steps which wait for the write.
    pub arrived: Vec<Envelope<P::Message>>,
}

/// An action of a cluster.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound = "P: Checked")]
pub enum ClusterAction<P: Checked> {
    /// The network makes a move.
    Network(Move<P::Message>),
    /// The oldest write of a node becomes durable.
    Durable {
        /// The node.
        node: NodeId,
    },
    /// A timer fires.
    Fire {
        /// The node.
        node: NodeId,
        /// The timer.
        timer: P::Timer,
    },
    /// A client makes a request to a node.
    Request {
        /// The node.
        node: NodeId,
        /// The request.
        request: P::Request,
    },
    /// A node crashes: it loses its memory, its timers and its writes that are not durable.
    Crash {
        /// The node.
        node: NodeId,
    },
    /// A node that has crashed starts again from its durable state.
    Restart {
        /// The node.
        node: NodeId,
    },
}

impl<P: Checked> Site<P> {
    /// The oldest write that the node waits for: until it is durable, the others see the node as it
    /// was before.
    pub fn held(&self) -> Option<&Pending<P>> {
        self.pending.iter().find(|pending| !pending.behind)
    }
}

impl<P: Checked> ClusterAction<P> {
    /// The node that the action concerns; none if the network loses or copies a message.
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
