//! The properties of the one-file hash ring, as its look-ups show them.
//!
//! Every key belongs to a member. The owners depend only on the members and their numbers of
//! points. A change of one node moves keys only to or from that node. And with a good hash
//! function, a node's share of the keys is roughly its share of the points.

use std::collections::BTreeMap;

use proptest::sample::select;
use proptest::strategy::Strategy;

use crate::run::{isolated, reach, record, violate};
use crate::{Answer, Programs, Sampling};

const CASES: u32 = 256;
/// One name is a prefix of another, and one is empty.
const NAMES: &[&str] = &["A", "AB", "B", ""];
const KEYS: u32 = 32;
const MOVE: &str = "a key that moves between two nodes";

/// A ring under test. [`check_hash_ring!`](crate::check_hash_ring) implements this for a file.
pub trait Subject {
    /// Calls `insert`, or `remove` if `points` is `None`.
    fn change(&mut self, node: &str, points: Option<u32>);
    /// Calls `owner`.
    fn owner(&self, key: &str) -> Option<String>;
}

/// Creates an empty ring. Its hash function is the file's, followed by `narrow`.
pub type New = fn(narrow: Box<dyn Fn(u64) -> u64>) -> Box<dyn Subject>;

/// Checks the properties of the ring in a module. Returns an [`Answer`].
#[macro_export]
macro_rules! check_hash_ring {
    ($file:ident, $sampling:expr) => {{
        struct Adapter<H>($file::Ring<H>);
        impl<H: Fn(&[u8]) -> u64> $crate::hash_ring::Subject for Adapter<H> {
            fn change(&mut self, node: &str, points: Option<u32>) {
                match points {
                    Some(points) => _ = self.0.insert(node, points),
                    None => _ = self.0.remove(node),
                }
            }
            fn owner(&self, key: &str) -> Option<String> {
                self.0.owner(key.as_bytes()).map(|node| node.to_string())
            }
        }
        let new: $crate::hash_ring::New = |narrow| {
            Box::new(Adapter($file::Ring::new(move |bytes: &[u8]| narrow($file::hash(bytes)))))
        };
        $crate::hash_ring::check(new, $sampling)
    }};
}

/// Checks random changes, on the whole circle and on circles so small that points collide.
pub fn check(new: New, sampling: Sampling) -> Answer {
    let points = select(&[Some(1), Some(2), Some(3), Some(0), None, None][..]);
    let programs = Programs {
        cases: CASES,
        setups: vec![u64::MAX, 7, 3, 2],
        calls: (select(NAMES), points).boxed(),
        max_calls: 12,
        rule: None,
        goals: &[MOVE],
    };
    let answer = programs.check(sampling, move |&positions, changes| {
        record(format!("the circle has {positions} positions"));
        check_changes(|| new(Box::new(move |hash| hash % positions)), changes);
    });
    let Answer::Holds(_) = answer else { return answer };
    match isolated("", false, move || check_shares(new(Box::new(|hash| hash)))) {
        Ok(_) => answer,
        Err(counterexample) => Answer::Violated(counterexample.to_string()),
    }
}

fn check_changes(new: impl Fn() -> Box<dyn Subject>, changes: &[(&str, Option<u32>)]) {
    let keys: Vec<_> = (0..KEYS).map(|number| format!("user:{number}")).collect();
    let (mut ring, mut members) = (new(), BTreeMap::new());
    for &(node, points) in changes {
        let old_owners: Vec<_> = keys.iter().map(|key| ring.owner(key)).collect();
        record(match points {
            Some(points) => format!("insert({node:?}, {points})"),
            None => format!("remove({node:?})"),
        });
        ring.change(node, points);
        members.insert(node, points.unwrap_or(0));
        members.retain(|_, points| *points > 0);

        let mut fresh = new();
        members.iter().for_each(|(node, &points)| fresh.change(node, Some(points)));
        for (key, old) in keys.iter().zip(old_owners) {
            let (owner, due) = (ring.owner(key), fresh.owner(key));
            let fault = |why| violate(format!("owner({key:?}) returns {owner:?}, but {why}"));
            if !owner.as_deref().map_or(members.is_empty(), |it| members.contains_key(it)) {
                fault(format!("the members are {:?}", members.keys()));
            }
            if let Some((old, owner)) = old.zip(owner.clone()).filter(|(old, new)| old != new) {
                reach(MOVE);
                if old != node && owner != node {
                    fault(format!("the key was on {old:?}, and neither node has changed"));
                }
            }
            if owner != due {
                fault(format!("{due:?} if the same members join in alphabetical order"));
            }
        }
    }
}

fn check_shares(mut ring: Box<dyn Subject>) {
    const KEYS: u32 = 30_000;
    let nodes = [("cache-1", 150), ("cache-2", 150), ("cache-3", 150), ("cache-4", 300)];
    for (node, points) in nodes {
        record(format!("insert({node:?}, {points})"));
        ring.change(node, Some(points));
    }
    let owners: Vec<_> = (0..KEYS).map(|number| ring.owner(&format!("user:{number}"))).collect();
    for (node, points) in nodes {
        let count = owners.iter().filter(|owner| owner.as_deref() == Some(node)).count() as u32;
        // With 150 points, a share deviates by 8 % on average. So no good hash is off by a third.
        let fair = KEYS * points / 750;
        if count.abs_diff(fair) > fair / 3 {
            violate(format!("{node} owns {count} of {KEYS} keys, instead of about {fair}"));
        }
    }
}
