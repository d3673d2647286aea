//! A node that replicates a counter by gossip.

use alloc::vec::Vec;

#[cfg(feature = "serde")]
use serde::{Deserialize, Serialize};

use super::{Counter, Refused, Update};
use crate::protocol::{Event, NodeId, Out, Protocol};

/// A sans-I/O node that holds one replica of a counter, and gossips it to its peers.
///
/// Each change is durable before any message or reply reveals it. A node that restarted with a
/// lower count than it had revealed would reuse the same counts for new updates, and the merge
/// would lose those updates.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
pub struct Replica<C> {
    id: NodeId,
    /// The other nodes. The first one is the next to get a message.
    peers: Vec<NodeId>,
    counter: C,
}

/// A request to a [`Replica`]. The reply is the node's local value, including the update if there
/// is one, or the reason why the node refuses the update.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
pub enum Request {
    /// Reads the local value.
    Read,
    /// Updates the counter. If a client retries after a lost reply, the update may count twice.
    Update(Update),
}

/// The gossip timer. When it fires, the node sends its replica to the next peer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
pub struct Gossip;

/// A model step that a [`Replica`] records.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
pub enum Step<C> {
    /// The node applies a local update.
    Update(Update),
    /// The node sends its replica to a peer.
    Send,
    /// The node merges a replica that it has received.
    Receive(C),
}

/// The reason why a node ignores a message: the message holds no update that is new to the node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
pub struct Stale;

impl<C: Counter> Replica<C> {
    /// Creates the node `id` with an empty counter and the given `peers`. No other node may ever
    /// use the same ID.
    ///
    /// The node gossips to its peers in the given order, so **shuffle each node's list**. Then 100
    /// nodes converge in about 14 rounds. With sorted lists they need 99, and all send to the same
    /// node at once. Sorting by a hash of both IDs shuffles without a random number generator:
    ///
    /// ```
    /// use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
    /// use bisim::counter::gossip::{GCounter, Replica};
    /// use bisim::protocol::NodeId;
    ///
    /// let id = NodeId(7);
    /// let mut peers: Vec<_> = (0..100).map(NodeId).filter(|peer| *peer != id).collect();
    /// peers.sort_by_key(|peer| BuildHasherDefault::<DefaultHasher>::new().hash_one((id, peer)));
    /// let node = Replica::<GCounter>::new(id, peers);
    /// ```
    pub fn new(id: NodeId, peers: impl IntoIterator<Item = NodeId>) -> Self {
        Self { id, peers: peers.into_iter().collect(), counter: C::default() }
    }

    /// Returns the node's ID.
    pub fn id(&self) -> NodeId {
        self.id
    }

    /// Returns the node's replica of the counter.
    pub fn counter(&self) -> &C {
        &self.counter
    }

    /// Merges `delta` into the counter, and returns whether it held anything new. If so, persists
    /// it and records `step`, which takes place once the write is durable.
    fn merge_and_persist<O: Out<Self>>(
        &mut self,
        delta: C,
        step: impl FnOnce() -> Step<C>,
        effects: &mut O,
    ) -> bool {
        let is_new = self.counter.merge(&delta);
        if is_new {
            let written = effects.write(delta);
            effects.step(written, step);
        }
        is_new
    }
}

impl<C: Counter> Protocol for Replica<C> {
    type Durable = C;
    /// A delta to merge into the durable counter.
    type Record = C;
    type Message = C;
    type Request = Request;
    type Reply = Result<i128, Refused>;
    type Timer = Gossip;
    type Step = Step<C>;
    type Ignored = Stale;

    fn apply(durable: &mut C, delta: &C) {
        durable.merge(delta);
    }

    fn handle<O: Out<Self>>(&mut self, event: Event<Self>, effects: &mut O) {
        match event {
            Event::Recover(counter) => {
                self.counter = counter;
                effects.arm(Gossip);
            }
            Event::Request(request) => {
                let result = match request {
                    Request::Read => Ok(()),
                    // `update` only computes a delta, or refuses. The merge changes the counter.
                    Request::Update(update) => self.counter.update(self.id, update).map(|delta| {
                        self.merge_and_persist(delta, || Step::Update(update), effects);
                    }),
                };
                // Even a read waits until the value that it reveals is durable.
                effects.reply(effects.latest_write(), result.map(|()| self.counter.value()));
            }
            Event::Message { message, .. } => {
                let copy = message.clone();
                if !self.merge_and_persist(message, || Step::Receive(copy), effects) {
                    effects.ignore(Stale);
                }
            }
            Event::Fired(Gossip) => {
                if let Some(&peer) = self.peers.first() {
                    effects.send(effects.latest_write(), peer, self.counter.clone());
                    effects.step(effects.latest_write(), || Step::Send);
                    self.peers.rotate_left(1);
                }
                effects.arm(Gossip);
            }
            Event::Durable(_) | Event::Disconnected(_) => {}
        }
    }
}
