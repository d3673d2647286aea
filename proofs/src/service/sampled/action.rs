//! The actions of a schedule.
//!
//! A change of members takes hundreds of events, which single random choices rarely complete. So
//! some actions stand for many events. Each of those events is still checked by itself.

use bisim::protocol::NodeId;
use bisim_models::common::SmallSet;
use serde::Serialize;

use super::Node;
use crate::cluster::{ClusterAction, kind_of};

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub(crate) enum Action {
    /// The oldest write of each node becomes durable, and the next messages arrive.
    Exchange,
    /// `Exchange` repeats until nothing is left to deliver or write, up to a limit.
    Settle,
    /// After a `Settle`, every node's tick and heartbeat timers fire.
    Tick,
    /// The followers on this node's side of the partition drop their leader, and it times out.
    Suspect(NodeId),
    /// These nodes are cut off from the others: `Exchange` holds back the messages between them.
    Partition(SmallSet),
    /// The partition ends.
    Heal,
    /// A partition cuts off all leaders, followed by a `Suspect` of this node.
    Depose(NodeId),
    /// The network saves a copy of each message in flight, unless it uses ordered links.
    Copy,
    /// The messages that `Copy` has saved re-enter the network.
    Release,
    /// The client with this number sends its command to the node.
    Call(NodeId, u8),
    /// An operator asks `node` to change the voters. The rest become learners unless `removes`.
    Reconfigure { node: NodeId, voters: SmallSet, removes: bool },
    /// An operator asks the first node to transfer its leadership to the second.
    Transfer(NodeId, NodeId),
    /// This node's state machine stops applying entries, while its consensus core keeps running.
    Stall(NodeId),
    /// All stalled state machines resume, and their nodes' tick timers fire.
    Resume,
    /// A single event of the cluster, such as a delivery, a timeout or a crash.
    #[serde(untagged)]
    Event(ClusterAction<Node>),
}

/// The kinds of actions with their weights. The first are those of [`kind_of`].
pub(super) const KINDS: &[(&str, u32)] = &[
    ("delivered", 40),
    ("duplicated", 6),
    ("dropped", 4),
    ("made durable", 12),
    ("timers fired", 4),
    ("reads", 20),
    ("crashes", 2),
    ("restarts", 12),
    ("links broken", 1),
    ("exchanges", 36),
    ("quiet phases", 6),
    ("ticks", 12),
    ("suspicions", 4),
    ("partitions", 2),
    ("partitions healed", 3),
    ("commands", 20),
    ("changes asked", 5),
    ("transfers asked", 1),
    ("leaders cut off", 3),
    ("messages copied", 6),
    ("copies released", 2),
    ("machines stalled", 3),
    ("machines resumed", 5),
];

/// `KINDS` without `Stall` and `Resume`, for a model whose state machines cannot lag.
pub(super) const KINDS_WITHOUT_STALLS: &[(&str, u32)] = KINDS.split_at(KINDS.len() - 2).0;

impl Action {
    /// Returns an index into [`KINDS`].
    pub(super) fn kind(&self) -> usize {
        match self {
            Self::Event(event) => kind_of(event),
            Self::Exchange => 9,
            Self::Settle => 10,
            Self::Tick => 11,
            Self::Suspect(_) => 12,
            Self::Partition(_) => 13,
            Self::Heal => 14,
            Self::Call(..) => 15,
            Self::Reconfigure { .. } => 16,
            Self::Transfer(..) => 17,
            Self::Depose(_) => 18,
            Self::Copy => 19,
            Self::Release => 20,
            Self::Stall(_) => 21,
            Self::Resume => 22,
        }
    }

    pub(super) fn node(&self) -> Option<NodeId> {
        match self {
            Self::Event(event) => event.node(),
            Self::Suspect(node)
            | Self::Depose(node)
            | Self::Stall(node)
            | Self::Call(node, _)
            | Self::Reconfigure { node, .. }
            | Self::Transfer(node, _) => Some(*node),
            _ => None,
        }
    }
}
