//! One event at one node, as the checks see it.

use bisim::protocol::NodeId;
use bisim::service::{Reply, Step};

use super::{Message, Node, Record};
use crate::cluster::{ClusterAction, Move, Site};

/// One event at one node, with the node's state before and after, and its steps and replies.
pub(crate) struct Turn<'a> {
    pub(crate) id: usize,
    pub(crate) event: &'a ClusterAction<Node>,
    pub(crate) before: &'a Site<Node>,
    pub(crate) after: &'a Site<Node>,
    /// The node after the event, or `None` if it has crashed.
    pub(crate) node: Option<&'a Node>,
    pub(crate) steps: &'a [Step<()>],
    pub(crate) replies: &'a [Reply],
}

impl Turn<'_> {
    /// Returns the record that becomes durable, if this event completes a write.
    pub(crate) fn durable(&self) -> Option<&Record> {
        let oldest = self.before.pending.first().map(|pending| &pending.record);
        oldest.filter(|_| matches!(self.event, ClusterAction::Durable { .. }))
    }

    /// Returns the sender and the message, if this event is a delivery.
    pub(crate) fn message(&self) -> Option<(NodeId, &Message)> {
        match self.event {
            ClusterAction::Network(Move::Deliver(it) | Move::Duplicate(it)) => {
                Some((it.from, &it.message))
            }
            _ => None,
        }
    }
}
