//! Mutants of the hash ring.

use std::collections::BTreeMap;

use bisim::hash_ring::{HashRing, RingHash, jump_hash, places};

use crate::hash_ring::Truncated;
use crate::hash_ring::hash_ring::scenarios::{Adapter, Members};

/// A bug that can be seeded into the hash ring under test.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Variant {
    /// A lookup picks the node by the key's hash modulo the number of nodes.
    Modulo,
    /// A point overwrites another with the same hash, and removing it loses both.
    Overwrites,
    /// Points with the same hash are ordered by the time of their insertion.
    LastComeFirst,
    /// A lookup does not wrap around, so a key after the last point has no owner.
    DoesNotGoRound,
    /// A key whose hash equals a point goes to the following point.
    StrictlyAfter,
    /// Removing a node rebuilds the ring with a different number of points per node.
    OtherPointsAfterRemoval,
    /// Jump hash replaces the ring, and removing a node renumbers the remaining ones.
    JumpWithRemoval,
    /// A preference list takes the next points, so it can name the same node twice.
    ReplicasRepeatNodes,
    /// A lookup reduces the key's hash to three quarters of the ring, which skews the load.
    BiasedCast,
    /// Points are numbered across all nodes, so one node's weight moves the others' points.
    SharedNumbers,
    /// Each process hashes with its own seed, so processes disagree on a key's owner.
    SeedOfTheProcess,
}

use Variant::{
    BiasedCast, DoesNotGoRound, JumpWithRemoval, LastComeFirst, Modulo, OtherPointsAfterRemoval,
    Overwrites, ReplicasRepeatNodes, SeedOfTheProcess, SharedNumbers, StrictlyAfter,
};

/// An empty ring with a bug.
pub(super) fn mutated(variant: Variant, hash: Truncated, virtual_nodes: u32) -> Box<dyn Adapter> {
    Box::new(Mutated::new(variant, hash, virtual_nodes))
}

/// A ring with the bug `variant`. It either misuses the library's ring or keeps its own points.
struct Mutated {
    variant: Variant,
    hash: Truncated,
    virtual_nodes: u32,
    members: BTreeMap<String, u32>,
    ring: HashRing<String, Truncated>,
    /// The points, sorted by hash, for the variants whose lookups do not use `ring`.
    kept: Vec<(u64, String)>,
}

impl Mutated {
    fn new(variant: Variant, hash: Truncated, virtual_nodes: u32) -> Self {
        let ring = HashRing::with(hash, virtual_nodes);
        let members = BTreeMap::new();
        Self { variant, hash, virtual_nodes, members, ring, kept: Vec::new() }
    }

    fn slots(&self, name: &str, weight: u32) -> Vec<u64> {
        places(&self.hash, name.as_bytes(), 0..weight * self.virtual_nodes).collect()
    }

    /// Inserts a member's points into `kept`. `Overwrites` first drops points with the same hash.
    fn keep(&mut self, name: &str, weight: u32) {
        for slot in self.slots(name, weight) {
            if self.variant == Overwrites {
                self.kept.retain(|(taken, _)| *taken != slot);
            }
            let place = self.kept.partition_point(|(other, _)| *other < slot);
            self.kept.insert(place, (slot, name.to_owned()));
        }
    }

    /// Removes a member's points from `kept`. `Overwrites` also drops others with the same hash.
    fn forget(&mut self, name: &str, weight: u32) {
        let slots = self.slots(name, weight);
        let overwrites = self.variant == Overwrites;
        self.kept.retain(|(slot, of)| if overwrites { !slots.contains(slot) } else { of != name });
    }

    /// Rebuilds `kept` by hashing one running index across all members, instead of their names.
    fn number(&mut self) {
        self.kept.clear();
        let mut first = 0;
        for (name, weight) in &self.members {
            let end = first + weight * self.virtual_nodes;
            let slots = places(&self.hash, b"point", first..end);
            self.kept.extend(slots.map(|slot| (slot, name.clone())));
            first = end;
        }
        self.kept.sort();
    }

    fn live(&self) -> Vec<&String> {
        self.members.iter().filter(|(_, weight)| **weight > 0).map(|(name, _)| name).collect()
    }
}

impl Adapter for Mutated {
    fn set(&mut self, name: &str, weight: u32) -> Option<u32> {
        let before = self.members.insert(name.to_owned(), weight);
        self.ring.insert(name.to_owned(), weight).expect("the ring is small");
        match self.variant {
            Overwrites | LastComeFirst => {
                self.forget(name, before.unwrap_or(0));
                self.keep(name, weight);
            }
            SharedNumbers => self.number(),
            _ => {}
        }
        before
    }

    fn remove(&mut self, name: &str) -> Option<u32> {
        let weight = self.members.remove(name)?;
        self.ring.remove(name);
        match self.variant {
            Overwrites | LastComeFirst => self.forget(name, weight),
            SharedNumbers => self.number(),
            OtherPointsAfterRemoval => {
                self.virtual_nodes += 1;
                self.ring = HashRing::with(self.hash, self.virtual_nodes);
                for (name, weight) in &self.members {
                    self.ring.insert(name.clone(), *weight).expect("the ring is small");
                }
            }
            _ => {}
        }
        Some(weight)
    }

    fn owner(&self, key: &[u8]) -> Option<String> {
        let hash = self.hash.hash(key);
        match self.variant {
            Modulo => {
                let live = self.live();
                let place = hash.checked_rem(live.len() as u64)?;
                Some(live[place as usize].clone())
            }
            JumpWithRemoval => {
                let live = self.live();
                Some(live[jump_hash(hash, live.len() as u32)? as usize].clone())
            }
            Overwrites | LastComeFirst | SharedNumbers => {
                let next = self.kept.iter().find(|(slot, _)| *slot >= hash);
                next.or(self.kept.first()).map(|(_, name)| name.clone())
            }
            DoesNotGoRound => {
                let next = self.ring.points().find(|(slot, ..)| *slot >= hash);
                next.map(|(_, name, _)| name.clone())
            }
            StrictlyAfter => self.ring.node_at(hash.checked_add(1).unwrap_or(0)).cloned(),
            BiasedCast => {
                // The modulo folds the last quarter of the hash space onto the first.
                let circle = 1_u128 << self.hash.bits;
                self.ring.node_at((u128::from(hash) % (circle * 3 / 4)) as u64).cloned()
            }
            OtherPointsAfterRemoval | ReplicasRepeatNodes | SeedOfTheProcess => {
                self.ring.node(key).cloned()
            }
        }
    }

    fn preference(&self, key: &[u8]) -> Vec<String> {
        if self.variant != ReplicasRepeatNodes {
            return self.ring.replicas(key).cloned().collect();
        }
        let hash = self.hash.hash(key);
        let points: Vec<_> = self.ring.points().collect();
        let first = points.iter().position(|(slot, ..)| *slot >= hash).unwrap_or(0);
        let next = points[first..].iter().chain(&points[..first]).take(self.ring.live());
        next.map(|(_, name, _)| (*name).clone()).collect()
    }

    fn points(&self) -> Vec<(u64, String, u32)> {
        self.ring.points().map(|(slot, name, replica)| (slot, name.clone(), replica)).collect()
    }

    fn elsewhere(&self, members: &Members) -> Box<dyn Adapter> {
        let mut hash = self.hash;
        if self.variant == SeedOfTheProcess {
            hash.seed += 1;
        }
        let mut ring = Self::new(self.variant, hash, self.virtual_nodes);
        members.iter().for_each(|(name, weight)| _ = ring.set(name, *weight));
        Box::new(ring)
    }
}
