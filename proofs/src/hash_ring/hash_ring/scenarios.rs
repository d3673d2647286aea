//! The shipped ring as a system under test, and the operations that are sampled on it.

use bisim::hash_ring::{Change, HashRing, Member};
use proptest::prelude::{Just, Strategy, any, prop_oneof};
use proptest::sample::select;
use serde::{Deserialize, Serialize};

use crate::hash_ring::Truncated;
use crate::sequences::{Bounds, bounds};

/// The largest weight of a node.
pub(super) const HEAVIEST: u8 = 3;

/// An operation that a conformance check applies to both a hash ring and its model.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) enum Operation {
    /// Adds a node to the ring, or changes its weight.
    Set {
        /// The number of the node.
        node: u8,
        /// The node's new weight, from 0 to 3.
        weight: u8,
    },
    /// Removes a node from the ring.
    Remove {
        /// The number of the node.
        node: u8,
    },
    /// Looks up the node that owns a key.
    LookUp {
        /// The key, which is hashed as two little-endian bytes.
        key: u16,
    },
    /// Looks up a key's preference list: the distinct nodes that follow it on the ring.
    Preference {
        /// The key, which is hashed as two little-endian bytes.
        key: u16,
    },
    /// Rebuilds the ring from its members, as another process would, and checks that both rings
    /// agree. The run continues with the new ring.
    Elsewhere,
    /// Looks up many keys, and checks that each node owns about its share of them.
    Measure,
}

pub(super) fn sampled_bounds() -> impl Strategy<Value = Bounds> {
    (select(vec![3_u32, 10, 64]), 2..=5_u32, 1..=4_u32).prop_map(|(bits, nodes, points)| {
        bounds([("bits", bits), ("nodes", nodes), ("virtual_nodes", points)])
    })
}

pub(super) fn sampled_operations() -> impl Strategy<Value = Operation> {
    let key = || any::<u16>();
    prop_oneof![
        6 => (0_u8..5, 0..=HEAVIEST).prop_map(|(node, weight)| Operation::Set { node, weight }),
        3 => (0_u8..5).prop_map(|node| Operation::Remove { node }),
        8 => key().prop_map(|key| Operation::LookUp { key }),
        3 => key().prop_map(|key| Operation::Preference { key }),
        2 => Just(Operation::Elsewhere),
        1 => Just(Operation::Measure),
    ]
}

/// The name and the weight of each member of a ring.
pub(super) type Members = Vec<(String, u32)>;

/// A hash ring under test: the implementation, or a mutant.
pub(super) trait Adapter {
    /// Adds a node or changes its weight. Returns its previous weight, if it was a member.
    fn set(&mut self, name: &str, weight: u32) -> Option<u32>;

    /// Removes a node. Returns the weight that it had if it was a member.
    fn remove(&mut self, name: &str) -> Option<u32>;

    /// Returns the node that owns `key`.
    fn owner(&self, key: &[u8]) -> Option<String>;

    /// Returns the preference list of `key`: the distinct nodes that follow it on the ring.
    fn preference(&self, key: &[u8]) -> Vec<String>;

    /// Returns each point's hash, node and replica number, in ring order.
    fn points(&self) -> Vec<(u64, String, u32)>;

    /// Builds a new ring from `members` in the given order, as another process would.
    fn elsewhere(&self, members: &Members) -> Box<dyn Adapter>;
}

impl Adapter for HashRing<String, Truncated> {
    fn set(&mut self, name: &str, weight: u32) -> Option<u32> {
        self.insert(name.to_owned(), weight).expect("the ring is small")
    }

    fn remove(&mut self, name: &str) -> Option<u32> {
        Self::remove(self, name)
    }

    fn owner(&self, key: &[u8]) -> Option<String> {
        self.node(key).cloned()
    }

    fn preference(&self, key: &[u8]) -> Vec<String> {
        self.replicas(key).cloned().collect()
    }

    fn points(&self) -> Vec<(u64, String, u32)> {
        Self::points(self).map(|(slot, name, replica)| (slot, name.clone(), replica)).collect()
    }

    fn elsewhere(&self, members: &Members) -> Box<dyn Adapter> {
        let mut ring = Self::with(*self.hash(), self.virtual_nodes());
        let members = members.iter().cloned().map(|(name, weight)| Member { name, weight });
        ring.change(members.map(Change::Set)).expect("the ring is small");
        // Round-trip the ring through JSON, as if the other process had loaded a snapshot.
        let text = serde_json::to_string(&ring).expect("a ring has string keys only");
        let read: Self = serde_json::from_str(&text).expect("a ring can read its own snapshot");
        Box::new(read)
    }
}
