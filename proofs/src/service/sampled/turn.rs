//! One event at one node, as the checks see it.

use bisim::protocol::NodeId;
use bisim::service::{Reply, Step};

use super::{Message, Node, Record};
use crate::cluster::{ClusterAction, Move, Site};

/// One event at one node.
pub(crate) struct Turn<'a> {
    pub(crate) id: usize,
    pub(crate) event: &'a ClusterAction<Node>,
    pub(crate) before: &'a Site<Node>,
    pub(crate) after: &'a Site<Node>,
    /// The node after the event, unless that is a crash.
    pub(crate) node: Option<&'a Node>,
    pub(crate) steps: &'a [Step<()>],
    pub(crate) replies: &'a [Reply],
}

impl Turn<'_> {
    /// Returns the record that becomes durable.
    pub(crate) fn durable(&self) -> Option<&Record> {
        let oldest = self.before.pending.first().map(|pending| &pending.record);
        oldest.filter(|_| matches!(self.event, ClusterAction::Durable { .. }))
    }

    /// Returns the message that arrives, after its sender.
    pub(crate) fn message(&self) -> Option<(NodeId, &Message)> {
        match self.event {
            ClusterAction::Network(Move::Deliver(it) | Move::Duplicate(it)) => {
                Some((it.from, &it.message))
            }
            _ => None,
        }
    }
}
