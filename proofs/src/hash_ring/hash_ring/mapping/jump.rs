//! Jump hash in lockstep with the ring of [one key](super::one_key).
//!
//! A node of the model is a block of buckets, so that a few nodes reach 2^32 buckets. A key ranks
//! the blocks into which it jumps, the last one first. The other blocks never own it.

use bisim::hash_ring::jump_hash;
use bisim_models::hash_ring::ring::{Action, HashRing, State};
use proptest::prelude::{Strategy, any, prop_oneof};
use proptest::sample::select;
use serde::{Deserialize, Serialize};

use super::ALLOWED;
use super::one_key::{KEY, OneKey};
use crate::report::counted;
use crate::sequences::{Bounds, Failed, Sequential, bounds, values};

const BLOCKS: u8 = 15;
/// The largest block size, at which all blocks together have `u32::MAX` buckets.
const LARGEST: u32 = u32::MAX / BLOCKS as u32;

/// An operation that grows or shrinks the range of buckets to `blocks` blocks.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(in super::super) struct Resize {
    blocks: u8,
}

/// A check of one key's bucket under jump hash against the model.
pub(in super::super) struct Jump {
    /// The function under test: `jump_hash`, or a mutant.
    bucket: fn(u64, u32) -> Option<u32>,
    key: u64,
    /// The number of buckets per block. Each block is one node of the model.
    block: u32,
    /// The current number of blocks. The model's members are the nodes `0..blocks`.
    blocks: u8,
    ring: OneKey,
}

/// The buckets to which a key jumps as their number grows (Lamping and Veach 2014, figure 1).
fn jumps(mut key: u64) -> impl Iterator<Item = u64> {
    std::iter::successors(Some(0_u64), move |bucket| {
        key = key.wrapping_mul(2_862_933_555_777_941_757).wrapping_add(1);
        let stretch = 2_f64.powi(31) / ((key >> 33) as f64 + 1.0);
        Some(((*bucket as f64 + 1.0) * stretch) as u64)
    })
}

impl Sequential for Jump {
    type Model = HashRing;
    type Operation = Resize;
    type Bug = fn(u64, u32) -> Option<u32>;

    const SYSTEM_NAME: &'static str = "jump hash";
    const SAMPLED: &'static str = "jump hash of one key, 0 to 2^32 - 1 buckets, up to 60 resizes";
    const CHECKS: &'static [&'static str] = &[ALLOWED];

    fn has_action(class: &str) -> bool {
        !["Reweigh", "PreferenceList"].contains(&class)
    }

    fn bounds() -> impl Strategy<Value = Bounds> {
        let half = || prop_oneof![6 => any::<u32>(), 1 => select(vec![0, u32::MAX])];
        let drawn = (half(), half(), select(vec![1, 1, 17, 4_500, LARGEST]));
        drawn.prop_map(|(high, low, block)| {
            bounds([("key_high", high), ("key_low", low), ("block", block)])
        })
    }

    fn operations() -> impl Strategy<Value = Resize> {
        (0..=BLOCKS).prop_map(|blocks| Resize { blocks })
    }

    fn begin(bounds: &Bounds, bug: Option<Self::Bug>, _: Option<&'static str>) -> Option<Self> {
        let ranges =
            [("key_high", 0..=u32::MAX), ("key_low", 0..=u32::MAX), ("block", 1..=LARGEST)];
        let [high, low, block] = values(bounds, ranges)?;
        let (key, never) = (u64::from(high) << 32 | u64::from(low), u64::from(BLOCKS) + 1);
        let mut ranks = vec![never; BLOCKS.into()];
        let reached = jumps(key).map(|bucket| bucket / u64::from(block));
        for node in reached.take_while(|node| *node < u64::from(BLOCKS)) {
            ranks[node as usize] = u64::from(BLOCKS) - node;
        }
        let subject =
            format!("jump hash (impls/src/hash_ring/jump.rs), key {key}, {block} buckets a node");
        let (bucket, ring) = (bug.unwrap_or(jump_hash), OneKey::new(subject, 1, ranks));
        Some(Self { bucket, key, block, blocks: 0, ring })
    }

    fn state(&self) -> &State {
        &self.ring.state
    }

    fn sentence(&self, resize: &Resize) -> Option<String> {
        let (blocks, block) = (resize.blocks.min(BLOCKS), self.block);
        Some(format!(
            "the caller looks up its key among {} of {} each",
            counted(blocks.into(), "node"),
            counted(block as usize, "bucket")
        ))
    }

    fn take(&mut self, resize: &Resize) -> Result<Vec<usize>, Failed> {
        let (before, blocks) = (self.blocks, resize.blocks.min(BLOCKS));
        self.blocks = blocks;
        let bucket = (self.bucket)(self.key, u32::from(blocks) * self.block);
        let node = bucket.map(|bucket| u8::try_from(bucket / self.block).unwrap_or(u8::MAX));
        let added = (before..blocks).map(|node| Action::AddNode { node, weight: 1 });
        let removed = (blocks..before).rev().map(|node| Action::RemoveNode { node });
        self.ring.take(added.chain(removed).chain([Action::LookUp { key: KEY, node }]))
    }
}
