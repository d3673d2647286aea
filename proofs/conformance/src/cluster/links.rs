//! A network of TCP-like links, each of which keeps the order of its messages until it breaks.

use std::collections::BTreeMap;

use bisim::protocol::NodeId;
use bisim_models::common::Value;
use serde::{Deserialize, Serialize};

use super::{Envelope, Move, Network, NoSuchMessage};

/// An item in the queue of a link: a message, or the notice that the link has broken.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum OnLink<M> {
    /// A message in flight.
    Message(M),
    /// The notice that the link has broken. It arrives as an `Event::Disconnected`.
    Broken,
}

/// A network of TCP-like links, each of which delivers messages in order until it breaks.
///
/// A break loses the messages in flight, and those that a node sends before it is notified of the
/// break. After the notification, the node sends over a new link.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(from = "Vec<Queue<M>>", into = "Vec<Queue<M>>")]
#[serde(bound(serialize = "M: Clone + Serialize", deserialize = "M: Deserialize<'de>"))]
pub struct Links<M>(
    /// The queue of items in flight for each (sender, receiver) pair. No queue is empty.
    BTreeMap<(NodeId, NodeId), Vec<OnLink<M>>>,
);

/// The messages in flight from one node to another, oldest first.
type Queue<M> = ((NodeId, NodeId), Vec<OnLink<M>>);

impl<M> From<Vec<Queue<M>>> for Links<M> {
    fn from(queues: Vec<Queue<M>>) -> Self {
        Self(queues.into_iter().collect())
    }
}

impl<M> From<Links<M>> for Vec<Queue<M>> {
    fn from(links: Links<M>) -> Self {
        links.0.into_iter().collect()
    }
}

impl<M> Default for Links<M> {
    fn default() -> Self {
        Self(BTreeMap::new())
    }
}

impl<M> Links<M> {
    /// Returns the items in flight from node `from` to node `to`, oldest first.
    pub fn queue(&self, from: NodeId, to: NodeId) -> &[OnLink<M>] {
        self.0.get(&(from, to)).map(Vec::as_slice).unwrap_or_default()
    }

    /// Returns whether the link to `peer` has broken and `node` has not been notified yet.
    pub fn is_unaware(&self, node: NodeId, peer: NodeId) -> bool {
        self.queue(peer, node).iter().any(|next| matches!(next, OnLink::Broken))
    }

    /// Removes and returns the oldest item in flight from `from` to `to`, if there is one.
    pub fn take(&mut self, from: NodeId, to: NodeId) -> Option<OnLink<M>> {
        let queue = self.0.get_mut(&(from, to))?;
        let first = queue.remove(0);
        if queue.is_empty() {
            self.0.remove(&(from, to));
        }
        Some(first)
    }

    /// Breaks the link between two nodes: drops its messages and queues a notice for both nodes.
    pub fn break_link(&mut self, one: NodeId, other: NodeId) {
        for way in [(one, other), (other, one)] {
            self.0.insert(way, vec![OnLink::Broken]);
        }
    }

    /// Closes the link from node `by` to `peer`: drops its messages and notifies only `peer`.
    pub fn end_link(&mut self, by: NodeId, peer: NodeId) {
        self.break_link(by, peer);
        self.0.remove(&(peer, by));
    }
}

impl<M: Value + Ord> Network<M> for Links<M> {
    const ARE_LINKS: bool = true;

    fn send(&mut self, Envelope { from, to, message }: Envelope<M>) {
        if !self.is_unaware(from, to) {
            self.0.entry((from, to)).or_default().push(OnLink::Message(message));
        }
    }

    fn offer(&self, moves: &mut Vec<Move<M>>) {
        for (&(from, to), queue) in &self.0 {
            moves.extend(queue.first().map(|first| match first {
                OnLink::Message(message) => {
                    Move::Deliver(Envelope { from, to, message: message.clone() })
                }
                OnLink::Broken => Move::Tell { node: to, peer: from },
            }));
        }
    }

    fn make(&mut self, of: &Move<M>) -> Result<Option<Envelope<M>>, NoSuchMessage> {
        let (first, (from, to)) = match of {
            Move::Deliver(Envelope { from, to, message }) => {
                (OnLink::Message(message.clone()), (*from, *to))
            }
            Move::Tell { node, peer } => (OnLink::Broken, (*peer, *node)),
            Move::Break(one, other) => {
                self.break_link(*one, *other);
                return Ok(None);
            }
            _ => return Err(NoSuchMessage),
        };
        if self.queue(from, to).first() != Some(&first) {
            return Err(NoSuchMessage);
        }
        Ok(match self.take(from, to) {
            Some(OnLink::Message(message)) => Some(Envelope { from, to, message }),
            _ => None,
        })
    }

    fn end_link(&mut self, by: NodeId, peer: NodeId) {
        Self::end_link(self, by, peer);
    }
}
