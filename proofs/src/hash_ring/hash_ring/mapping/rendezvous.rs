//! Rendezvous hashing in lockstep with the ring of [one key](super::one_key).
//!
//! A node's point number `w - 1` has the rank of its score at weight `w`. The score grows with the
//! weight, so the nearest point of a member is that of its current weight.

use bisim::hash_ring::{Rendezvous, RingHash as _, WyHash};
use bisim_models::hash_ring::ring::{Action, HashRing, State};
use proptest::prelude::{Strategy, any};
use proptest::sample::select;
use serde::{Deserialize, Serialize};

use super::one_key::{KEY, OneKey};
use super::{ALLOWED, name, number};
use crate::hash_ring::Truncated;
use crate::hash_ring::hash_ring::scenarios::HEAVIEST;
use crate::sequences::{Bounds, Failed, Sequential, bounds, values};
use crate::shared::sentences::weighs;
use crate::threads::same;

const NODES: u8 = 5;
/// The largest scale factor from the model's weights to the code's that fits a `u32`.
const LARGEST: u32 = u32::MAX / HEAVIEST as u32;
/// The maximum key length in bytes, which spans more than two of the hash's largest blocks.
const LONGEST: u32 = 120;

/// The name of the check that the hash uses every byte of a key, which the model cannot detect.
const EVERY_BYTE: &str = "every byte of a key decides its slot";

/// The library's rendezvous hashing, with a truncated hash.
pub(in super::super) type Nodes = Rendezvous<String, Truncated>;
/// A function that finds a key's owner: the library's, or a mutant.
pub(in super::super) type Owner = fn(&Nodes, &[u8]) -> Option<String>;

/// An operation that sets a node's weight, or removes the node if `weight` is `None`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(in super::super) struct Set {
    node: u8,
    weight: Option<u8>,
}

/// A check of one key's owner under rendezvous hashing against the model.
pub(in super::super) struct Scores {
    nodes: Nodes,
    owner: Owner,
    key: Vec<u8>,
    /// The index of a byte of the key that the hash ignores, if any. Such a byte fails the check.
    skipped: Option<usize>,
    /// The weight that 1 in the model stands for.
    unit: u32,
    ring: OneKey,
}

/// The finalizer of SplitMix64. This copy detects a change in the library, which would move keys.
fn mix(word: u64) -> u64 {
    let rounds = [(30, 0xbf58_476d_1ce4_e5b9), (27, 0x94d0_49bb_1331_11eb), (31, 1)];
    rounds.iter().fold(word, |word, (shift, factor)| (word ^ word >> shift).wrapping_mul(*factor))
}

/// Ranks each node at each weight by `weight / -ln(u)` (Schindelhauer and Schomaker 2005). Of equal
/// scores the larger draw wins. Nodes with equal draws share a rank, so that their names decide.
fn ranks(hash: Truncated, key: &[u8], unit: u32) -> Vec<u64> {
    let scores = (0..NODES).flat_map(|node| {
        let draw = mix(hash.hash(key) ^ mix(hash.hash(name(node).as_bytes())));
        let uniform = ((draw >> 32) as f64 + 0.5) / 2_f64.powi(32);
        (1..=HEAVIEST)
            .map(move |weight| (f64::from(unit * u32::from(weight)) / -uniform.ln(), draw))
    });
    let scores: Vec<_> = scores.collect();
    scores.iter().map(|own| scores.iter().filter(|other| *other > own).count() as u64).collect()
}

fn skipped_byte(key: &[u8]) -> Option<usize> {
    let (hash, mut other) = (WyHash::default(), key.to_vec());
    (0..key.len()).find(|&at| {
        let before = hash.hash(&other);
        other[at] ^= 1;
        hash.hash(&other) == before
    })
}

impl Sequential for Scores {
    type Model = HashRing;
    type Operation = Set;
    type Bug = Owner;

    const SYSTEM_NAME: &'static str = "rendezvous";
    const SAMPLED: &'static str =
        "rendezvous hashing of one key, 5 nodes of weight 0 to 2^32 - 1, up to 60 changes";
    const CHECKS: &'static [&'static str] = &[ALLOWED, EVERY_BYTE];

    fn bounds() -> impl Strategy<Value = Bounds> {
        let drawn = (select(vec![64, 64, 2]), any::<u32>(), select(vec![1, 100, LARGEST]));
        drawn.prop_map(|(bits, key, unit)| bounds([("bits", bits), ("key", key), ("unit", unit)]))
    }

    fn operations() -> impl Strategy<Value = Set> {
        let drawn = (0..NODES, 0..=HEAVIEST + 1);
        drawn
            .prop_map(|(node, weight)| Set { node, weight: (weight <= HEAVIEST).then_some(weight) })
    }

    fn begin(bounds: &Bounds, bug: Option<Owner>, _: Option<&'static str>) -> Option<Self> {
        let ranges = [("bits", 1..=64), ("key", 0..=u32::MAX), ("unit", 1..=LARGEST)];
        let [bits, key, unit] = values(bounds, ranges)?;
        let length = key % (LONGEST + 1);
        let key: Vec<_> = key.to_le_bytes().into_iter().cycle().take(length as usize).collect();
        let (hash, skipped) = (Truncated::to(bits), skipped_byte(&key));
        let owner = bug.unwrap_or(|nodes, key| nodes.node(key).cloned());
        let subject = format!("rendezvous (impls/src/hash_ring/rendezvous.rs), key {key:?}");
        let ring = OneKey::new(subject, HEAVIEST, ranks(hash, &key, unit));
        Some(Self { nodes: Rendezvous::with(hash), owner, key, skipped, unit, ring })
    }

    fn state(&self) -> &State {
        &self.ring.state
    }

    fn sentence(&self, set: &Set) -> Option<String> {
        let change = weighs("node", set.node % NODES, set.weight.map(|it| it.min(HEAVIEST)));
        Some(format!("{change}, and the caller looks up its key"))
    }

    /// Applies `set`, and compares the old weight, the key's owner and its replicas with the model.
    fn take(&mut self, set: &Set) -> Result<Vec<usize>, Failed> {
        if let Some(at) = self.skipped {
            let why = format!("the hash ignores byte {at} of a key of {} bytes", self.key.len());
            return Err(Failed { check: EVERY_BYTE, why });
        }
        let (node, weight) = (set.node % NODES, set.weight.map(|weight| weight.min(HEAVIEST)));
        let scaled = |weight: u8| self.unit * u32::from(weight);
        let before = match weight {
            Some(weight) => self.nodes.insert(name(node), scaled(weight)),
            None => self.nodes.remove(name(node)),
        };
        same("the weight was", before, self.ring.state.weights[usize::from(node)].map(scaled))
            .map_err(|why| Failed { check: ALLOWED, why: why.to_string() })?;
        let change = self.ring.change(node, weight);
        let owner = (self.owner)(&self.nodes, &self.key).as_deref().and_then(number);
        let replicas = self.nodes.replicas(&self.key);
        let nodes = replicas.into_iter().filter_map(|name| number(name)).collect();
        let look_ups =
            [Action::LookUp { key: KEY, node: owner }, Action::PreferenceList { key: KEY, nodes }];
        self.ring.take(change.into_iter().chain(look_ups))
    }
}
