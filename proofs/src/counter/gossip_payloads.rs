//! The conversion of each gossiping counter to its payload in the model.

use bisim::counter::gossip::{Counter, EscrowCounter, GCounter, PnCounter};
use bisim::protocol::NodeId;
use bisim_models::common::Value;
use bisim_models::counter::gossip::{self as model, Payload};

use crate::cluster::small;

/// A counter CRDT of the library whose state can be converted to its model's.
pub trait Modelled: Counter + Value {
    /// The state of one replica in the model.
    type Payload: Payload;

    /// Converts this replica's state to the model's, for a cluster of `nodes` nodes.
    fn payload(&self, nodes: usize) -> Self::Payload;
}

impl Modelled for GCounter {
    type Payload = model::GCounter;

    fn payload(&self, nodes: usize) -> model::GCounter {
        model::GCounter(each(nodes, |node| small(self.count(node))))
    }
}

impl Modelled for PnCounter {
    type Payload = model::PnCounter;

    fn payload(&self, nodes: usize) -> model::PnCounter {
        let (p, n) = (self.increments().payload(nodes), self.decrements().payload(nodes));
        model::PnCounter { p, n }
    }
}

impl Modelled for EscrowCounter {
    type Payload = model::EscrowCounter;

    fn payload(&self, nodes: usize) -> model::EscrowCounter {
        let row = |i| model::GCounter(each(nodes, |j| small(self.transferred(i, j))));
        let u = model::GCounter(each(nodes, |i| small(self.used(i))));
        model::EscrowCounter { r: each(nodes, row), u }
    }
}

/// Returns the result of `of` for each of the first `nodes` nodes.
pub(super) fn each<T>(nodes: usize, of: impl Fn(NodeId) -> T) -> Vec<T> {
    (0..).take(nodes).map(NodeId).map(of).collect()
}
