//! The placement of fixed keys by every ring.

use bisim::hash_ring::compat::{Ketama, Nginx};
use bisim::hash_ring::{BoundedLoad, HashRing, LoadFactor, Rendezvous, WyHash, jump_hash};

const MEMBERS: [(&str, u32); 4] = [("a:80", 1), ("b:80", 2), ("c:80", 1), ("d:80", 3)];

/// Returns a ring with the default hash and number of virtual nodes.
pub(crate) fn ring() -> HashRing<String> {
    let mut ring = HashRing::of([]).unwrap();
    for (name, weight) in MEMBERS {
        ring.insert(name.to_owned(), weight).unwrap();
    }
    ring
}

/// Returns a line for each algorithm, with the first letter of the owner of each key. The keys have
/// every length up to 100, since the hash treats short and long keys differently.
pub(crate) fn placements(ring: &HashRing<String>) -> Vec<String> {
    let keys: Vec<_> = (1..=100).map(|n| format!("{n:k>n$}")).collect();
    let mut rendezvous = Rendezvous::with(WyHash::seeded(7));
    for (name, weight) in MEMBERS {
        rendezvous.insert(name, weight);
    }
    let mut bounded = BoundedLoad::new(ring.clone(), LoadFactor::new(1.05).unwrap());
    for key in &keys {
        bounded.insert(key.clone());
    }
    let (ketama, nginx) = (Ketama::new(MEMBERS), Nginx::new(MEMBERS).unwrap());
    let line = |name: &str, owner: &dyn Fn(&str) -> Option<char>| {
        format!("{name}: {}", keys.iter().map(|key| owner(key).unwrap()).collect::<String>())
    };
    vec![
        line("ring", &|key| ring.node(key)?.chars().next()),
        line("second replica", &|key| ring.replicas(key).nth(1)?.chars().next()),
        line("rendezvous", &|key| rendezvous.node(key)?.chars().next()),
        line("bounded", &|key| bounded.node(key)?.chars().next()),
        line("ketama", &|key| ketama.node(key)?.chars().next()),
        line("nginx", &|key| nginx.node(key)?.chars().next()),
        line("jump", &|key| char::from_digit(jump_hash(key.len() as u64, 10)?, 10)),
    ]
}
