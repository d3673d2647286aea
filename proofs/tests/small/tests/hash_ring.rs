//! Checks `impls/small/hash_ring.rs`: its properties, its steps, and its own hash function.

mod ring;

use std::collections::BTreeMap;
use std::rc::Rc;

use bisim_small::hash_ring::{self, Ring, hash};
use bisim_small_harness::{Answer, Question, Report, Sampling, beat, check_hash_ring, watched};
use bisim_small_proofs::hash_ring::{Event, Hash, Mapping};
use bisim_small_proofs::new_ring;

#[test]
fn the_ring_keeps_its_properties_and_follows_its_model() {
    let sampling = Sampling::from_environment();
    let report = Report::new("hash_ring", |question| match question {
        Question::Properties => check_hash_ring!(hash_ring, sampling),
        Question::Steps => ring::check(new_ring!(hash_ring), sampling),
    });
    report.assert_holds();
}

/// The sampled circle is tiny. This test has 64-bit positions, both ends of the circle, many points
/// and an empty name.
#[test]
fn the_ring_follows_its_model_on_the_whole_circle() {
    let properties = || check_hash_ring!(hash_ring, Sampling::from_environment());
    watched(follow_on_the_whole_circle).assert_steps_hold("hash_ring", properties);
}

fn follow_on_the_whole_circle() -> Answer {
    let only_the_ends = |bytes: &[u8]| [0, 1, u64::MAX - 1, u64::MAX][(hash(bytes) >> 62) as usize];
    let hashes: [Hash; 2] = [Rc::new(hash), Rc::new(only_the_ends)];
    for (hash, points) in hashes.iter().flat_map(|hash| [(hash, 1), (hash, 2), (hash, 60)]) {
        let mut ring = Mapping::new(new_ring!(hash_ring), Rc::clone(hash), &["", "A", "a", "é"]);
        let (model, mut state) = ring.model(points);
        let insertions = [2, 0, 3, 1].map(|node| Event::Insert { node, points });
        let removals = [2, 3, 0, 1].map(|node| Event::Remove { node });
        for change in insertions.into_iter().chain(removals) {
            let look_ups = (0..100).map(|number| Event::LookUp { key: format!("user:{number}") });
            for event in [change].into_iter().chain(look_ups) {
                beat("a call of the ring");
                match ring.step(&event, &model, &state) {
                    Ok((_, next)) => state = next,
                    Err(why) => {
                        return Answer::Violated(format!("{}\n{why}", ring.describe(&event)));
                    }
                }
            }
        }
    }
    Answer::Holds("4 nodes with up to 60 points".to_owned())
}

#[test]
fn shares_of_similar_keys_follow_the_points() {
    const KEYS: u32 = 30_000;
    let mut ring = Ring::new(hash);
    let nodes = [("cache-1", 150), ("cache-2", 150), ("cache-3", 150), ("cache-4", 300)];
    nodes.iter().for_each(|(node, points)| ring.insert(node, *points));
    assert_eq!(ring.points().count(), 750);

    let mut counts = BTreeMap::new();
    for number in 0..KEYS {
        *counts.entry(ring.owner(format!("user:{number}").as_bytes())).or_insert(0_u32) += 1;
    }
    for (node, points) in nodes {
        let (count, fair) = (counts[&Some(node)], KEYS * points / 750);
        assert!(count.abs_diff(fair) < fair / 5, "{node} has {count} keys instead of {fair}");
    }
}

/// Processes that run different versions of the file must still agree on the owners.
#[test]
fn the_hash_function_never_changes() {
    assert_eq!(
        [b"".as_slice(), b"user:42"].map(hash),
        [0x8570_e254_d5cb_36d5, 0x27bf_41e4_f089_9b5e]
    );
}
