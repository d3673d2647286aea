//! Crates that a user would pick instead.

use std::hash::{BuildHasherDefault, Hasher};

use bisim::hash_ring::{RingHash, WyHash};
use consistent_hash_ring::RingBuilder;

use super::{Ring, VIRTUAL_NODES};

/// Our ring's hash function as a hasher of the standard library.
#[derive(Default)]
struct WyHasher(u64);

impl Hasher for WyHasher {
    #[inline]
    fn write(&mut self, bytes: &[u8]) {
        self.0 = WyHash::seeded(self.0).hash(bytes);
    }

    /// Ignores the byte with which `str` ends its hash, so that a key is hashed once, as in ours.
    #[inline]
    fn write_u8(&mut self, _: u8) {}

    #[inline]
    fn finish(&self) -> u64 {
        self.0
    }
}

type SameHash = BuildHasherDefault<WyHasher>;

/// The crate `hashring`, whose virtual nodes are nodes: pairs of numbers, with a table of names.
pub(crate) struct Hashring {
    names: Vec<String>,
    ring: hashring::HashRing<(u32, u32), SameHash>,
}

impl Hashring {
    fn nodes(node: usize) -> impl Iterator<Item = (u32, u32)> {
        (0..VIRTUAL_NODES).map(move |replica| (node as u32, replica as u32))
    }
}

impl Ring for Hashring {
    const NAME: &'static str = "hashring";
    type Found<'a> = Option<&'a String>;

    fn build(names: &[String]) -> Self {
        let mut ring = hashring::HashRing::with_hasher(SameHash::new());
        ring.batch_add((0..names.len()).flat_map(Self::nodes).collect());
        Self { names: names.to_vec(), ring }
    }

    #[inline]
    fn look_up(&self, key: &str) -> Option<&String> {
        self.ring.get(&key).map(|(node, _)| &self.names[*node as usize])
    }

    fn owner(&self, key: &str) -> String {
        self.look_up(key).cloned().expect("the ring has nodes")
    }

    fn add(&mut self, name: &str) {
        self.ring.batch_add(Self::nodes(self.names.len()).collect());
        self.names.push(name.to_owned());
    }

    fn remove(&mut self, name: &str) {
        let node = self.names.iter().position(|other| other == name).expect("it is there");
        for node in Self::nodes(node) {
            self.ring.remove(&node);
        }
    }
}

/// The crate `consistent_hash_ring`: nodes are numbers, with a table of names.
pub(crate) struct ConsistentHashRing {
    names: Vec<String>,
    ring: consistent_hash_ring::Ring<u32, SameHash>,
}

impl Ring for ConsistentHashRing {
    const NAME: &'static str = "consistent_hash_ring";
    type Found<'a> = &'a String;

    fn build(names: &[String]) -> Self {
        let ring = RingBuilder::new(SameHash::new()).vnodes(VIRTUAL_NODES as usize);
        let nodes: Vec<_> = (0..names.len() as u32).collect();
        Self { names: names.to_vec(), ring: ring.nodes(&nodes).build() }
    }

    #[inline]
    fn look_up(&self, key: &str) -> &String {
        &self.names[*self.ring.get(key) as usize]
    }

    fn owner(&self, key: &str) -> String {
        self.look_up(key).clone()
    }

    fn add(&mut self, name: &str) {
        self.ring.insert(self.names.len() as u32);
        self.names.push(name.to_owned());
    }

    fn remove(&mut self, name: &str) {
        let node = self.names.iter().position(|other| other == name).expect("it is there");
        self.ring.remove(&(node as u32));
    }
}
