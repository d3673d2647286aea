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
    /// The nodes exchange messages until they are quiet.
    Settle,
    /// They settle, and then all tick.
    Tick,
    /// This node and the followers on its side of the partition give up their leader.
    Suspect(NodeId),
    /// The actions above carry no message between these nodes and the others. Such messages wait.
    Partition(SmallSet),
    /// The partition ends.
    Heal,
    /// A partition cuts the leaders off, and this node suspects them.
    Depose(NodeId),
    /// The network keeps a copy of each message under way, unless it has links.
    Copy,
    /// Those copies are under way again.
    Release,
    /// This writer sends its command to a node.
    Call(NodeId, u8),
    /// An operator asks a node for these voters. The others become learners, or are removed.
    Reconfigure { node: NodeId, voters: SmallSet, removes: bool },
    /// An operator asks a node to hand over to this one.
    Transfer(NodeId, NodeId),
    /// The machine of this node takes no more steps, while its core goes on.
    Stall(NodeId),
    /// All machines run again, and each stalled node ticks.
    Resume,
    /// One event.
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

/// The kinds of actions for a model without slow machines.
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
