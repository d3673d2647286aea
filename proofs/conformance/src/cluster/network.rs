//! Models of networks, which decide whether a sent message is delivered, duplicated or lost.

use std::fmt::Debug;
use std::hash::{Hash, Hasher};

use bisim::protocol::NodeId;
use bisim_models::common::Value;
use serde::{Deserialize, Serialize};

use super::Shared;

/// A message in flight, with its sender and receiver.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Envelope<M> {
    /// The message.
    pub message: M,
    /// The sender.
    pub from: NodeId,
    /// The receiver.
    pub to: NodeId,
}

/// An action of the network, such as delivering or losing a message.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Move<M> {
    /// Delivers a message to its receiver.
    Deliver(Envelope<M>),
    /// Delivers a message and keeps it in flight, so that it can arrive again.
    Duplicate(Envelope<M>),
    /// Adds a second copy of a message in flight, without delivering it.
    Copy(Envelope<M>),
    /// Drops a message in flight.
    Drop(Envelope<M>),
    /// Breaks the link between two nodes.
    Break(NodeId, NodeId),
    /// Notifies a node that its link to a peer has broken.
    Tell {
        /// The node that is notified.
        node: NodeId,
        /// The node at the other end of the broken link.
        peer: NodeId,
    },
}

/// A model of a network, which holds the messages in flight and decides what can happen to them.
/// Choose the network that the algorithm's published specification assumes.
pub trait Network<M>: Value + Default {
    /// Whether the network is a set of messages, each of which may arrive any number of times. If
    /// so, the order in which messages are sent and repeated sends make no difference.
    const IS_SET: bool = false;

    /// Whether messages travel over ordered [`Links`](super::Links). If so, a message to a crashed
    /// node waits until that node restarts.
    const ARE_LINKS: bool = false;

    /// Adds a sent message to the network.
    fn send(&mut self, envelope: Envelope<M>);

    /// Appends to `moves` every move that the network can make now.
    fn offer(&self, moves: &mut Vec<Move<M>>);

    /// Performs the move `of`. Returns the delivered message, or `None` if the move delivers none.
    ///
    /// # Errors
    /// Fails if the move is not possible now, such as the delivery of a message not in flight.
    fn make(&mut self, of: &Move<M>) -> Result<Option<Envelope<M>>, NoSuchMessage>;

    /// Closes the link from one node to a peer. The default, for a network without links, does
    /// nothing.
    fn end_link(&mut self, _by: NodeId, _peer: NodeId) {}

    /// Drops the messages in flight that the predicate rejects. The default keeps all messages.
    fn retain(&mut self, _keeps: impl Fn(&Envelope<M>) -> bool) {}
}

/// A network that records all messages ever sent, for refinement mappings and properties.
pub trait Remembers<M>: Network<M> {
    /// Returns the set of all messages ever sent.
    fn sent(&self) -> &SentSet<M>;
}

/// The error of [`Network::make`] for an impossible move, such as one whose message is not in
/// flight.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct NoSuchMessage;

/// A network that is the set of all messages ever sent, as in Paxos.tla. Each may arrive any number
/// of times, or never, which covers loss, duplication, delay and reordering.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct SentSet<M>(Shared<Vec<Envelope<M>>>);

impl<M: Debug + Hash> Hash for SentSet<M> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.0.hash(state);
    }
}

impl<M> Default for SentSet<M> {
    fn default() -> Self {
        Self(Shared::default())
    }
}

impl<M> SentSet<M> {
    /// Returns an iterator over all messages ever sent, in sorted order.
    pub fn iter(&self) -> impl Iterator<Item = &Envelope<M>> {
        self.0.iter()
    }
}

impl<M: Value + Ord> Network<M> for SentSet<M> {
    const IS_SET: bool = true;

    fn send(&mut self, envelope: Envelope<M>) {
        if let Err(at) = self.0.binary_search(&envelope) {
            self.0.make_mut().insert(at, envelope);
        }
    }

    fn offer(&self, moves: &mut Vec<Move<M>>) {
        moves.extend(self.0.iter().cloned().map(Move::Deliver));
    }

    fn make(&mut self, of: &Move<M>) -> Result<Option<Envelope<M>>, NoSuchMessage> {
        match of {
            Move::Deliver(envelope) if self.0.binary_search(envelope).is_ok() => {
                Ok(Some(envelope.clone()))
            }
            _ => Err(NoSuchMessage),
        }
    }
}

impl<M: Value + Ord> Remembers<M> for SentSet<M> {
    fn sent(&self) -> &SentSet<M> {
        self
    }
}

/// An unordered network: a multiset of messages in flight, each of which may be delivered,
/// duplicated or lost.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Bag<M>(Vec<Envelope<M>>);

impl<M> Default for Bag<M> {
    fn default() -> Self {
        Self(Vec::new())
    }
}

impl<M> Bag<M> {
    /// Returns the messages in flight in sorted order, with one element for each copy.
    pub fn under_way(&self) -> &[Envelope<M>] {
        &self.0
    }

    /// Drops every message for which `keeps` is false.
    pub fn keep_only(&mut self, keeps: impl Fn(&Envelope<M>) -> bool) {
        self.0.retain(keeps);
    }
}

impl<M: Value + Ord> Network<M> for Bag<M> {
    fn send(&mut self, envelope: Envelope<M>) {
        let at = self.0.partition_point(|other| *other < envelope);
        self.0.insert(at, envelope);
    }

    fn offer(&self, moves: &mut Vec<Move<M>>) {
        let mut distinct: Vec<_> = self.0.iter().collect();
        distinct.dedup();
        moves.reserve(4 * distinct.len());
        for make in [Move::Deliver, Move::Duplicate, Move::Copy, Move::Drop] {
            moves.extend(distinct.iter().map(|&envelope| make(envelope.clone())));
        }
    }

    fn make(&mut self, of: &Move<M>) -> Result<Option<Envelope<M>>, NoSuchMessage> {
        let at = |envelope| self.0.binary_search(envelope).map_err(|_| NoSuchMessage);
        match of {
            Move::Deliver(envelope) => {
                let at = at(envelope)?;
                Ok(Some(self.0.remove(at)))
            }
            Move::Duplicate(envelope) => at(envelope).map(|at| Some(self.0[at].clone())),
            Move::Copy(envelope) => {
                let at = at(envelope)?;
                self.0.insert(at, envelope.clone());
                Ok(None)
            }
            Move::Drop(envelope) => {
                let at = at(envelope)?;
                self.0.remove(at);
                Ok(None)
            }
            Move::Break(..) | Move::Tell { .. } => Err(NoSuchMessage),
        }
    }
}

/// A [`Bag`] network that also records all messages ever sent, for refinement mappings and
/// properties. It duplicates messages only with [`Move::Duplicate`], never with [`Move::Copy`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RememberedBag<M> {
    under_way: Bag<M>,
    sent: SentSet<M>,
}

impl<M: Debug + Hash> Hash for RememberedBag<M> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        let Self { under_way, sent } = self;
        (under_way, sent).hash(state);
    }
}

impl<M> Default for RememberedBag<M> {
    fn default() -> Self {
        Self { under_way: Bag::default(), sent: SentSet::default() }
    }
}

impl<M: Value + Ord> Network<M> for RememberedBag<M> {
    fn send(&mut self, envelope: Envelope<M>) {
        self.under_way.send(envelope.clone());
        self.sent.send(envelope);
    }

    fn offer(&self, moves: &mut Vec<Move<M>>) {
        let start = moves.len();
        self.under_way.offer(moves);
        let offered = moves.split_off(start);
        moves.extend(offered.into_iter().filter(|of| !matches!(of, Move::Copy(_))));
    }

    fn make(&mut self, of: &Move<M>) -> Result<Option<Envelope<M>>, NoSuchMessage> {
        self.under_way.make(of)
    }
}

impl<M: Value + Ord> Remembers<M> for RememberedBag<M> {
    fn sent(&self) -> &SentSet<M> {
        &self.sent
    }
}
