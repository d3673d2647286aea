//! A 64-bit fingerprint of a state: the same in every run and on every worker.
//!
//! The hash is SipHash-1-3. Faster hashes that fold the halves of a product can confuse a word with
//! its complement.

use std::hash::{BuildHasherDefault, Hash, Hasher};

use siphasher::sip::SipHasher13;

/// Marks a `usize` that does not fit in one byte.
const ESCAPE: u8 = 0xff;

/// Returns a 64-bit hash of `value`: SipHash-1-3 with a fixed key. The result is never 0, so that 0
/// can mark a free slot in a table.
#[inline]
pub fn fingerprint<T: Hash>(value: &T) -> u64 {
    fingerprint_and_digests(value).0
}

/// Returns the fingerprint of `value`, and whether `write_u64` got a number above `u32::MAX`. Such
/// a number may be the digest of a member of one of Stateright's sets.
#[inline]
pub(crate) fn fingerprint_and_digests<T: Hash>(value: &T) -> (u64, bool) {
    let mut hasher = Fingerprinter::new();
    value.hash(&mut hasher);
    (hasher.finish().max(1), hasher.words >> 32 != 0)
}

/// Returns the fingerprint of the data that `write` passes to the hasher.
pub(crate) fn fingerprint_with(write: &dyn Fn(&mut dyn Hasher)) -> u64 {
    let mut hasher = Fingerprinter::new();
    write(&mut hasher);
    hasher.finish().max(1)
}

const BUFFER: usize = 192;

/// A hasher that buffers small writes, because SipHash is faster on one large slice.
///
/// A single `usize` or `isize` is usually a length or an enum's discriminant. It takes one byte if
/// it is below [`ESCAPE`] and not negative, and nine otherwise. Other numbers, and the items of a
/// slice of integers, take their full width.
struct Fingerprinter {
    buffer: [u8; BUFFER],
    used: usize,
    /// The hash of the bytes before those in the buffer, if there are any.
    sip: Option<SipHasher13>,
    /// The bitwise OR of all values passed to `write_u64` so far.
    words: u64,
}

impl Fingerprinter {
    #[inline]
    fn new() -> Self {
        Self { buffer: [0; BUFFER], used: 0, sip: None, words: 0 }
    }

    #[cold]
    fn spill(&mut self, bytes: &[u8]) {
        let sip = self.sip.get_or_insert_default();
        sip.write(&self.buffer[..self.used]);
        sip.write(bytes);
        self.used = 0;
    }

    /// Appends the bytes of a number. The constant size lets the compiler inline the copy.
    #[inline]
    fn take<const N: usize>(&mut self, bytes: [u8; N]) {
        match self.buffer.get_mut(self.used..).and_then(<[u8]>::first_chunk_mut) {
            Some(room) => {
                *room = bytes;
                self.used += N;
            }
            None => self.spill(&bytes),
        }
    }

    #[cold]
    fn take_escaped(&mut self, value: u64) {
        self.take([ESCAPE]);
        self.take(value.to_le_bytes());
    }

    #[inline]
    fn take_small(&mut self, value: u64) {
        if value < u64::from(ESCAPE) { self.take([value as u8]) } else { self.take_escaped(value) }
    }
}

impl Hasher for Fingerprinter {
    #[inline]
    fn write(&mut self, bytes: &[u8]) {
        match self.buffer.get_mut(self.used..self.used + bytes.len()) {
            Some(room) => {
                room.copy_from_slice(bytes);
                self.used += bytes.len();
            }
            None => self.spill(bytes),
        }
    }

    #[inline]
    fn write_u8(&mut self, value: u8) {
        self.take([value]);
    }

    #[inline]
    fn write_u16(&mut self, value: u16) {
        self.take(value.to_le_bytes());
    }

    #[inline]
    fn write_u32(&mut self, value: u32) {
        self.take(value.to_le_bytes());
    }

    #[inline]
    fn write_u64(&mut self, value: u64) {
        self.words |= value;
        self.take(value.to_le_bytes());
    }

    #[inline]
    fn write_i64(&mut self, value: i64) {
        self.take(value.to_le_bytes());
    }

    #[inline]
    fn write_usize(&mut self, value: usize) {
        self.take_small(value as u64);
    }

    #[inline]
    fn write_isize(&mut self, value: isize) {
        self.take_small(value as i64 as u64);
    }

    fn finish(&self) -> u64 {
        let mut sip = self.sip.unwrap_or_default();
        sip.write(&self.buffer[..self.used]);
        sip.finish()
    }
}

/// Returns the number of bytes that `value` writes to a hasher, counting a `usize` as one byte.
pub(crate) fn hashed_bytes(value: &impl Hash) -> usize {
    let mut counter = ByteCounter(0);
    value.hash(&mut counter);
    counter.0
}

struct ByteCounter(usize);

impl Hasher for ByteCounter {
    fn write(&mut self, bytes: &[u8]) {
        self.0 += bytes.len();
    }

    /// Counts a `usize` as one byte, as `Fingerprinter` does for small lengths and variant tags.
    fn write_usize(&mut self, _: usize) {
        self.0 += 1;
    }

    fn finish(&self) -> u64 {
        self.0 as u64
    }
}

/// A `BuildHasher` for maps and sets whose keys are fingerprints, which need no further hashing.
pub type ByFingerprint = BuildHasherDefault<Unhashed>;

/// A `Hasher` that returns a `u64` key unchanged, for keys that are already fingerprints.
#[derive(Clone, Copy, Debug, Default)]
pub struct Unhashed(u64);

impl Hasher for Unhashed {
    fn write(&mut self, bytes: &[u8]) {
        // Fingerprints arrive through `write_u64`. This fallback mixes in any other key.
        bytes.iter().for_each(|&byte| self.0 = self.0.rotate_left(8) ^ u64::from(byte));
    }

    fn write_u64(&mut self, fingerprint: u64) {
        self.0 = fingerprint;
    }

    fn finish(&self) -> u64 {
        self.0
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::fingerprint;

    #[test]
    fn a_fingerprint_is_the_siphash_of_the_values_bytes() {
        for length in 0..250u8 {
            let pairs: Vec<_> = (0..length).map(|n| (n, u16::from(n))).collect();
            let mut bytes = vec![length];
            bytes.extend((0..length).flat_map(|n| [n, n, 0]));
            bytes.extend([0xff, 0, 1, 0, 0, 0, 0, 0, 0, b'a', 0xff]);
            let expected = super::SipHasher13::new().hash(&bytes);
            assert_eq!(fingerprint(&(pairs, 256usize, "a")), expected, "{length} pairs");
        }
    }

    /// A hash that folds the halves of a product can confuse a word with its bitwise complement.
    #[test]
    fn a_word_and_its_complement_differ() {
        let n = 1_835_524_564u64;
        assert_ne!(fingerprint(&(n, 0i64)), fingerprint(&(n, -1i64)));
    }

    #[test]
    fn a_flipped_bit_flips_half_of_the_bits() {
        let mut flipped = [[0u32; 64]; 128];
        let rounds = 400u32;
        for round in 0..u128::from(rounds) {
            let value = round * 0x1_0000_0001_0000_0001;
            for (bit, counts) in flipped.iter_mut().enumerate() {
                let differs = fingerprint(&value) ^ fingerprint(&(value ^ 1 << bit));
                for (out, count) in counts.iter_mut().enumerate() {
                    *count += (differs >> out & 1) as u32;
                }
            }
        }
        for counts in flipped {
            for count in counts {
                // Seven standard deviations of a fair coin: 400 / 2 ± 7 * 10.
                assert!((130..=270).contains(&count), "{count} of {rounds} flips");
            }
        }
    }

    #[test]
    fn similar_values_differ_in_both_halves_of_the_fingerprint() {
        // Among 40,000 random 32-bit values, about 0.2 collisions are expected. Test both halves of
        // the fingerprint, because a table picks its shard and its slot from different bits.
        let values: Vec<u64> =
            (0..200u32).flat_map(|a| (0..200u16).map(move |b| fingerprint(&(a, b)))).collect();
        for half in [0, 32] {
            let distinct: BTreeSet<_> = values.iter().map(|value| (value >> half) as u32).collect();
            assert!(distinct.len() + 4 >= values.len(), "{} of {}", distinct.len(), values.len());
        }
    }

    #[test]
    fn values_with_different_lengths_have_different_fingerprints() {
        let set = |values: &[u8]| values.to_vec();
        let values = [
            fingerprint(&(set(&[1]), set(&[2]))),
            fingerprint(&(set(&[1, 2]), set(&[]))),
            fingerprint(&(set(&[]), set(&[1, 2]))),
            fingerprint(&("ab", "c")),
            fingerprint(&("a", "bc")),
            fingerprint(&[1u8, 0]),
            fingerprint(&[1u8]),
            fingerprint(&1u8),
            fingerprint(&1u16),
            fingerprint(&()),
        ];
        assert_eq!(values.iter().collect::<BTreeSet<_>>().len(), values.len());
    }
}
