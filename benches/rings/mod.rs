//! The subjects of the benchmark of hash rings: ours, the obvious code, and peers, all with the
//! same questions.

mod peers;

use bisim::hash_ring::{HashRing, RingHash, WyHash};

pub(crate) use peers::{ConsistentHashRing, Hashring};

/// The virtual nodes of a node.
const VIRTUAL_NODES: u64 = 100;

/// A way to find the node of a key.
pub(crate) trait Ring: Sized {
    /// The crate, or ours.
    const NAME: &'static str;
    /// The result of a look-up.
    type Found<'a>
    where
        Self: 'a;

    /// The ring of these nodes.
    fn build(names: &[String]) -> Self;

    /// Looks a key up: this is measured.
    fn look_up(&self, key: &str) -> Self::Found<'_>;

    /// The name of the owner.
    fn owner(&self, key: &str) -> String;

    /// One node more.
    fn add(&mut self, name: &str);

    /// One node less.
    fn remove(&mut self, name: &str);
}

/// Ours.
pub(crate) struct Ours(HashRing<String>);

impl Ring for Ours {
    const NAME: &'static str = "bisim";
    type Found<'a> = Option<&'a String>;

    fn build(names: &[String]) -> Self {
        Self(HashRing::of(names.iter().cloned()).expect("the ring is small"))
    }

    #[inline]
    fn look_up(&self, key: &str) -> Option<&String> {
        self.0.node(key)
    }

    fn owner(&self, key: &str) -> String {
        self.look_up(key).cloned().expect("the ring has nodes")
    }

    fn add(&mut self, name: &str) {
        self.0.insert(name.to_owned(), 1).expect("the ring is small");
    }

    fn remove(&mut self, name: &str) {
        self.0.remove(name);
    }
}

/// Sorted points and a search by halves.
pub(crate) struct SortedVec {
    names: Vec<String>,
    points: Vec<(u64, u32)>,
}

impl SortedVec {
    fn points(name: &str, node: u32) -> impl Iterator<Item = (u64, u32)> {
        (0..VIRTUAL_NODES).map(move |seed| (WyHash::seeded(seed).hash(name.as_bytes()), node))
    }
}

impl Ring for SortedVec {
    const NAME: &'static str = "sorted-vec";
    type Found<'a> = &'a String;

    fn build(names: &[String]) -> Self {
        let of = |(node, name): (u32, &String)| Self::points(name, node).collect::<Vec<_>>();
        let mut points: Vec<_> = (0..).zip(names).flat_map(of).collect();
        points.sort_unstable();
        Self { names: names.to_vec(), points }
    }

    #[inline]
    fn look_up(&self, key: &str) -> &String {
        let hash = WyHash::default().hash(key.as_bytes());
        let place = self.points.partition_point(|(point, _)| *point < hash);
        let (_, node) = self.points.get(place).unwrap_or(&self.points[0]);
        &self.names[*node as usize]
    }

    fn owner(&self, key: &str) -> String {
        self.look_up(key).clone()
    }

    fn add(&mut self, name: &str) {
        let node = self.names.len() as u32;
        self.names.push(name.to_owned());
        self.points.extend(Self::points(name, node));
        self.points.sort();
    }

    fn remove(&mut self, name: &str) {
        let node = self.names.iter().position(|other| other == name).expect("it is there");
        self.points.retain(|(_, of)| *of as usize != node);
    }
}
