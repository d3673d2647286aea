//! A truncated hash function, which gives the checks a small hash space.

use bisim::hash_ring::{RingHash, WyHash};
use serde::{Deserialize, Serialize};

/// A hash function that keeps only the top `bits` bits of [`WyHash`]. Checks use few bits to make
/// collisions frequent.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Truncated {
    /// The number of bits to keep, from 1 to 64.
    pub(crate) bits: u32,
    /// The seed of the underlying [`WyHash`].
    pub(crate) seed: u64,
}

impl Truncated {
    /// Creates a hash function with seed 0 that keeps the top `bits` bits, from 1 to 64.
    pub(crate) const fn to(bits: u32) -> Self {
        Self { bits, seed: 0 }
    }
}

impl RingHash for Truncated {
    fn hash(&self, bytes: &[u8]) -> u64 {
        WyHash::seeded(self.seed).hash(bytes) >> (64 - self.bits)
    }
}
