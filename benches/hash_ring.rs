//! The hash ring beside the crates that a user would pick instead, in one run.
//!
//! `hash_ring/look-up/n`: one look-up of a key of 16 bytes among `n` nodes, with 100 virtual nodes
//! each. `hash_ring/build/n`: the ring of `n` names; `hash_ring/add/n` and `hash_ring/remove/n`:
//! one node more, and one less. `sorted-vec` is the obvious code: sorted points and a binary
//! search. All subjects hash with wyhash, our ring's default. The memory of each ring and the keys
//! that moved needlessly are printed before the times.

mod rings;

use std::hint::black_box;

use bisim_benches::allocations::{Counting, counted};
use bisim_benches::few_samples;
use criterion::{BatchSize, Criterion, criterion_group, criterion_main};

use rings::{ConsistentHashRing, Hashring, Ours, Ring, SortedVec};

#[global_allocator]
static ALLOCATOR: Counting = Counting;

const NODES: [usize; 3] = [10, 100, 1000];
/// The keys that are looked up in turns.
const KEYS: usize = 1024;
/// The keys whose owners are compared.
const COMPARED: usize = 20_000;

fn names(nodes: usize) -> Vec<String> {
    (0..nodes).map(|node| format!("10.0.{}.{}:443", node / 256, node % 256)).collect()
}

fn keys(count: usize) -> Vec<String> {
    let word = |key: u64| key.wrapping_mul(0x9e37_79b9_7f4a_7c15);
    (0..count as u64).map(|key| format!("{:016x}", word(key))).collect()
}

/// Prints the memory of a ring of a thousand nodes, and the keys that move when one more node comes
/// and goes.
fn facts<R: Ring>() {
    let names = names(1000);
    let mut ring = None;
    let memory = counted(|| ring = Some(R::build(&names))).held;
    let mut ring = ring.expect("the ring was built");
    let keys = keys(COMPARED);
    let owners = |ring: &R| keys.iter().map(|key| ring.owner(key)).collect::<Vec<_>>();
    let before = owners(&ring);
    ring.add("10.9.9.9:443");
    let after = owners(&ring);
    let moved = before.iter().zip(&after).filter(|(from, to)| from != to);
    let (to_new, needless): (Vec<_>, Vec<_>) = moved.partition(|(_, to)| *to == "10.9.9.9:443");
    ring.remove("10.9.9.9:443");
    let lost = before.iter().zip(&owners(&ring)).filter(|(from, back)| from != back).count();
    println!(
        "{:<22} {:>8} KiB   {:>4} keys of {COMPARED} move to a new node, {} needlessly, \
         {lost} stay away",
        R::NAME,
        memory / 1024,
        to_new.len(),
        needless.len()
    );
}

fn look_up<R: Ring>(criterion: &mut Criterion, nodes: usize) {
    let (ring, keys) = (R::build(&names(nodes)), keys(KEYS));
    let mut next = 0;
    let mut group = criterion.benchmark_group(format!("hash_ring/look-up/{nodes}"));
    group.bench_function(R::NAME, |bencher| {
        bencher.iter(|| {
            next = (next + 1) % KEYS;
            ring.look_up(black_box(&keys[next]))
        });
    });
}

fn changes<R: Ring>(criterion: &mut Criterion, nodes: usize) {
    let names = names(nodes);
    let mut group = criterion.benchmark_group(format!("hash_ring/build/{nodes}"));
    group.bench_function(R::NAME, |bencher| bencher.iter(|| R::build(black_box(&names))));
    group.finish();
    let mut group = criterion.benchmark_group(format!("hash_ring/add/{nodes}"));
    group.bench_function(R::NAME, |bencher| {
        let with = |mut ring: R| {
            ring.add("10.9.9.9:443");
            ring
        };
        bencher.iter_batched(|| R::build(&names), with, BatchSize::LargeInput);
    });
    group.finish();
    let mut group = criterion.benchmark_group(format!("hash_ring/remove/{nodes}"));
    group.bench_function(R::NAME, |bencher| {
        let without = |mut ring: R| {
            ring.remove(&names[nodes / 2]);
            ring
        };
        bencher.iter_batched(|| R::build(&names), without, BatchSize::LargeInput);
    });
}

fn all(criterion: &mut Criterion) {
    facts::<Ours>();
    facts::<SortedVec>();
    facts::<Hashring>();
    facts::<ConsistentHashRing>();
    for nodes in NODES {
        look_up::<Ours>(criterion, nodes);
        look_up::<SortedVec>(criterion, nodes);
        look_up::<Hashring>(criterion, nodes);
        look_up::<ConsistentHashRing>(criterion, nodes);
        changes::<Ours>(criterion, nodes);
        changes::<SortedVec>(criterion, nodes);
        changes::<Hashring>(criterion, nodes);
    }
}

criterion_group!(name = benches; config = few_samples(); targets = all);
criterion_main!(benches);
