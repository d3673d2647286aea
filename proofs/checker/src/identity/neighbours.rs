//! Detects states whose hash is ambiguous because they contain adjacent sets.
//!
//! Stateright's sets and maps hash as the digests of their members, without a length. That loses
//! nothing if other data stands between any two sets. So if two unequal states have one hash for
//! this reason, each of them has adjacent sets, of which one is not empty. A search that tries the
//! plain hash in place of a slower key inspects each new state for that shape, and restarts with
//! the slower key if it finds one.

use std::fmt::Debug;
use std::hash::{Hash, Hasher};

use super::form;

/// Returns each `u64` that a state hashes and that is as large as a digest. A state without one has
/// no member in any of Stateright's sets, and need not be formatted.
pub(crate) fn large_numbers(state: &impl Hash) -> Vec<u64> {
    let mut numbers = LargeNumbers(Vec::new());
    state.hash(&mut numbers);
    numbers.0
}

/// Returns whether another state could have the same hash, with a member in another set. `numbers`
/// are the state's [`large_numbers`].
pub(super) fn is_ambiguous(state: &dyn Debug, mut numbers: Vec<u64>) -> bool {
    let text = form::text_of(state);
    // A set does not print its digests. So a number that is printed as often as it is hashed is
    // plain data, such as a timestamp.
    let is_plain = |equal: &[u64]| text.matches(&equal[0].to_string()).count() >= equal.len();
    numbers.sort_unstable();
    form::has_adjacent_sets(text.as_bytes()) && !numbers.chunk_by(u64::eq).all(is_plain)
}

struct LargeNumbers(Vec<u64>);

impl Hasher for LargeNumbers {
    #[inline]
    fn write(&mut self, _: &[u8]) {}

    #[inline]
    fn write_u64(&mut self, number: u64) {
        if number >> 32 != 0 {
            self.0.push(number);
        }
    }

    fn write_i64(&mut self, _: i64) {}

    fn finish(&self) -> u64 {
        0
    }
}
