//! Three published rings mishandle points that collide, and ours does not. With a hash of 10 bits,
//! 50 nodes of 8 virtual nodes collide often.

use std::hash::{BuildHasher, Hasher};

use bisim::hash_ring::{Change, HashRing, Member, RingHash, WyHash};
use consistent_hash_ring::RingBuilder;

const NODES: u32 = 50;
const VIRTUAL_NODES: u32 = 8;
const KEYS: u32 = 4_000;

/// The first 10 bits of the default hash, for all subjects.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
struct TenBits;

impl RingHash for TenBits {
    fn hash(&self, bytes: &[u8]) -> u64 {
        WyHash::default().hash(bytes) >> 54
    }
}

/// The same as a hasher of the standard library.
struct TenBitsHasher(u64);

impl Hasher for TenBitsHasher {
    fn write(&mut self, bytes: &[u8]) {
        self.0 = WyHash::seeded(self.0).hash(bytes);
    }

    fn finish(&self) -> u64 {
        self.0 >> 54
    }
}

impl BuildHasher for TenBits {
    type Hasher = TenBitsHasher;

    fn build_hasher(&self) -> TenBitsHasher {
        TenBitsHasher(0)
    }
}

fn names() -> Vec<String> {
    (0..NODES).map(|node| format!("node {node}")).collect()
}

/// The owners of all keys, after nodes came in this order and one more came and went.
type Owners = fn(&[String], Option<&str>) -> Vec<String>;

fn ours(names: &[String], visitor: Option<&str>) -> Vec<String> {
    let mut ring = HashRing::with(TenBits, VIRTUAL_NODES);
    let set = |name: &String| Change::Set(Member { name: name.clone(), weight: 1 });
    names.iter().for_each(|name| ring.change([set(name)]).expect("a small ring"));
    if let Some(visitor) = visitor {
        ring.insert(visitor.to_owned(), 1).expect("a small ring");
        ring.remove(visitor);
    }
    (0..KEYS).map(|key| ring.node(key.to_le_bytes()).expect("nodes").clone()).collect()
}

fn hashring(names: &[String], visitor: Option<&str>) -> Vec<String> {
    let mut ring = hashring::HashRing::with_hasher(TenBits);
    let each = |name: &str| {
        let name = name.to_owned();
        (0..VIRTUAL_NODES).map(move |replica| (name.clone(), replica))
    };
    names.iter().flat_map(|name| each(name)).for_each(|node| ring.add(node));
    if let Some(visitor) = visitor {
        each(visitor).for_each(|node| ring.add(node));
        each(visitor).for_each(|node| _ = ring.remove(&node));
    }
    (0..KEYS).map(|key| ring.get(&key).expect("nodes").0.clone()).collect()
}

fn consistent_hash_ring(names: &[String], visitor: Option<&str>) -> Vec<String> {
    let ring = RingBuilder::new(TenBits).vnodes(VIRTUAL_NODES as usize);
    let mut ring = ring.nodes(names).build();
    if let Some(visitor) = visitor {
        ring.insert(visitor.to_owned());
        ring.remove(visitor);
    }
    (0..KEYS).map(|key| ring.get(key).clone()).collect()
}

fn hash_rings(names: &[String], visitor: Option<&str>) -> Vec<String> {
    let visitor = visitor.map(str::to_owned);
    let mut ring = hash_rings::consistent::Ring::with_hasher(TenBits);
    names.iter().for_each(|name| ring.insert_node(name, VIRTUAL_NODES as usize));
    if let Some(visitor) = &visitor {
        ring.insert_node(visitor, VIRTUAL_NODES as usize);
        ring.remove_node(visitor);
    }
    (0..KEYS).map(|key| ring.get_node(&key).clone()).collect()
}

/// How many keys have another owner if the nodes come in the opposite order, and if one more node
/// came and went.
fn differences(owners: Owners) -> (usize, usize) {
    let (names, mut backwards) = (names(), names());
    backwards.reverse();
    let here = owners(&names, None);
    let differ = |there: Vec<String>| here.iter().zip(&there).filter(|(a, b)| a != b).count();
    (differ(owners(&backwards, None)), differ(owners(&names, Some("visitor"))))
}

#[test]
fn equal_members_make_equal_rings_here_and_not_in_the_peers() {
    assert_eq!(differences(ours), (0, 0));
    // And whether the removal of one node takes away what another has at the same place.
    let peers: [(&str, Owners, bool); 3] = [
        ("hashring", hashring, false),
        ("consistent_hash_ring", consistent_hash_ring, true),
        ("hash-rings", hash_rings, true),
    ];
    for (name, owners, takes_away) in peers {
        let (by_order, by_visit) = differences(owners);
        println!("{name}: {by_order} of {KEYS} keys by order, {by_visit} after a visit");
        assert!(by_order > 0, "{name} keeps equal points in an order of its own by now");
        assert_eq!(by_visit > 0, takes_away, "{name}: {by_visit} keys after a visit");
    }
}
