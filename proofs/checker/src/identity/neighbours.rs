//! Finds the states that a hash can confuse with others, because of their sets.
//!
//! Stateright's sets and maps hash as the digests of their members, without a length. That loses
//! nothing if other data stands between any two sets. So if two unequal states have one hash for
//! this reason, each of them has adjacent sets, of which one is not empty. A search inspects every
//! distinct state for that shape, and relies on the plain hash only while it has found none.

use std::fmt::Debug;
use std::hash::Hasher;

use rustc_hash::FxHashSet;

use super::form;

/// The most plain numbers that a worker remembers. A full set starts again.
const REMEMBERED: usize = 1 << 16;

/// One worker's inspection of states.
#[derive(Default)]
pub(crate) struct Neighbours {
    /// Large numbers, such as timestamps, that a state has shown in its `Debug` form. No form shows
    /// a digest, so a state that hashes only these has no member in any of Stateright's sets.
    plain: FxHashSet<u64>,
    /// The other large numbers that the current state has hashed.
    unknown: Vec<u64>,
}

impl Neighbours {
    /// Returns whether another state could have the same hash, with a member in another set.
    pub(crate) fn is_ambiguous(
        &mut self,
        state: &dyn Debug,
        hash: &dyn Fn(&mut dyn Hasher),
    ) -> bool {
        self.unknown.clear();
        hash(self);
        if self.unknown.is_empty() {
            return false;
        }
        if self.plain.len() > REMEMBERED {
            self.plain.clear();
        }
        let text = form::text_of(state);
        for &number in &self.unknown {
            if !text.contains(&number.to_string()) {
                return form::has_adjacent_sets(text.as_bytes());
            }
            self.plain.insert(number);
        }
        false
    }
}

impl Hasher for Neighbours {
    fn write(&mut self, _: &[u8]) {}

    fn write_u64(&mut self, number: u64) {
        if number >> 32 != 0 && !self.plain.contains(&number) {
            self.unknown.push(number);
        }
    }

    fn write_i64(&mut self, _: i64) {}

    fn finish(&self) -> u64 {
        0
    }
}
