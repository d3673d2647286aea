//! A key that tells adjacent sets apart, and formats only the states that it must.
//!
//! Each of Stateright's sets hashes the sorted digests of its members. So a digest that is not
//! larger than the one before begins another set, and the digests of a state fall into ascending
//! *runs*. If each run is one whole set, and no empty set stands beside one, then no member can
//! move to another set without changing the hash.
//!
//! Only the `Debug` form shows whether that is so. But the answer is the same for all states with
//! one *shape*, which is all that a state hashes, with the length of each run in place of its
//! digests. The key remembers such shapes, and the members that have no adjacent sets inside.

use std::cell::Cell;
use std::fmt::Debug;
use std::hash::Hasher;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

use super::fingerprint::{Fingerprinter, fingerprint};
use super::form;

/// The most shapes and members that are remembered.
const SLOTS: usize = 1 << 16;

/// An arbitrary number that marks a run in a shape, so that other data does not look like one.
const RUN: u64 = 0x9e37_79b9_7f4a_7c15;

/// The key of the states of one model.
#[derive(Default)]
pub(super) struct RunKey {
    /// The shapes and the members of states that cannot be confused, each in one fixed slot. A
    /// lost entry only costs time.
    known: OnceLock<Box<[AtomicU64]>>,
}

impl RunKey {
    pub(super) fn of(&self, state: &dyn Debug, hash: &dyn Fn(&mut dyn Hasher)) -> u64 {
        thread_local!(static BUFFERS: Cell<(Vec<u64>, Vec<u64>)> = Cell::default());
        let (members, lengths) = BUFFERS.take();
        let (shape, last, open, sizes) = (Fingerprinter::new(), 0, 0, 0);
        let mut runs = Runs { shape, members, lengths, last, open, sizes };
        runs.members.clear();
        runs.lengths.clear();
        hash(&mut runs);
        runs.close();
        let shape = runs.shape.finish();
        let mut key = fingerprint(&(shape, &runs.members));
        let knows_members = runs.members.iter().all(|&member| self.knows(member));
        if !(runs.members.is_empty() || knows_members && self.knows(shape)) {
            let text = form::text_of(state);
            if form::sizes_of_sets(&text).as_ref() != Some(&runs.lengths) {
                key = fingerprint(&(key, form::sets(&text)));
            } else if knows_members || !runs.may_be_plain_data() {
                for &entry in runs.members.iter().chain([&shape]) {
                    self.slot(entry).store(entry, Relaxed);
                }
            }
        }
        BUFFERS.set((runs.members, runs.lengths));
        key
    }

    fn knows(&self, entry: u64) -> bool {
        self.slot(entry).load(Relaxed) == entry
    }

    fn slot(&self, entry: u64) -> &AtomicU64 {
        let known = self.known.get_or_init(|| (0..SLOTS).map(|_| AtomicU64::new(0)).collect());
        &known[entry as usize % SLOTS]
    }
}

/// A hasher that separates the digests of a state from its shape.
struct Runs {
    shape: Fingerprinter,
    /// Each `u64` that is as large as a digest. It is mixed with the number of its run, because
    /// members of different types can have one digest.
    members: Vec<u64>,
    /// The last of these numbers, unmixed.
    last: u64,
    /// The length of each closed run, and that of the run after them.
    lengths: Vec<u64>,
    open: u64,
    /// Bit `n % 64` is set for each `usize` `n` that was hashed.
    sizes: u64,
}

impl Runs {
    #[inline]
    fn close(&mut self) {
        if self.open > 0 {
            self.shape.write_u64(RUN ^ self.open);
            self.lengths.push(std::mem::take(&mut self.open));
        }
    }

    /// Returns whether the runs could match the sets of a `Debug` form by chance. Large plain
    /// numbers look like runs, and a set of the standard library has the same form, but hashes its
    /// size.
    fn may_be_plain_data(&self) -> bool {
        self.lengths.iter().any(|length| self.sizes >> (length % 64) & 1 == 1)
    }
}

impl Hasher for Runs {
    #[inline]
    fn write(&mut self, bytes: &[u8]) {
        self.close();
        self.shape.write(bytes);
    }

    fn write_u64(&mut self, number: u64) {
        if number >> 32 == 0 {
            return self.write(&number.to_le_bytes());
        }
        if number <= self.last {
            self.close();
        }
        self.members.push(number ^ self.lengths.len() as u64);
        (self.last, self.open) = (number, self.open + 1);
    }

    fn write_i64(&mut self, number: i64) {
        self.write(&number.to_le_bytes());
    }

    fn write_usize(&mut self, number: usize) {
        self.sizes |= 1 << (number % 64);
        self.write_isize(number.cast_signed());
    }

    fn write_isize(&mut self, number: isize) {
        self.close();
        self.shape.write_isize(number);
    }

    fn finish(&self) -> u64 {
        self.shape.finish()
    }
}

#[cfg(test)]
mod tests {
    use std::collections::{BTreeSet, HashMap};
    use std::fmt::Debug;
    use std::hash::Hash;

    use fastrand::Rng;

    #[expect(clippy::disallowed_types, reason = "other people's models use it")]
    type Set<T = u8> = stateright::util::HashableHashSet<T>;

    fn set<S: FromIterator<u8>>(rng: &mut Rng) -> S {
        (0..rng.u8(..3)).map(|_| rng.u8(..4)).collect()
    }

    /// Asserts that random values have one key if and only if they are equal.
    fn assert_exact<T: Clone + Debug + Eq + Hash>(random: impl Fn(&mut Rng) -> T) {
        let (key, mut rng) = (crate::identity::run_key::<T>(), Rng::with_seed(0));
        let (mut keys, mut values) = (HashMap::new(), HashMap::new());
        for value in (0..10_000).map(|_| random(&mut rng)) {
            let key = key(&value);
            assert_eq!(*values.entry(key).or_insert_with(|| value.clone()), value);
            assert_eq!(*keys.entry(value).or_insert(key), key);
        }
    }

    #[test]
    fn the_key_tells_exactly_the_unequal_values_apart() {
        assert_exact::<(Set, Set)>(|rng| (set(rng), set(rng)));
        assert_exact::<Vec<Set>>(|rng| (0..rng.u8(..4)).map(|_| set(rng)).collect());
        assert_exact::<(Set, u8, Set, Set)>(|rng| (set(rng), rng.u8(..2), set(rng), set(rng)));
        assert_exact::<Set<(Set, Set)>>(|rng| Set::from_iter([(set(rng), set(rng))]));
        // The large numbers look like two runs, and the first set like one that has digests.
        assert_exact::<(BTreeSet<u8>, u8, Set, Set, u8, u64, u64)>(|rng| {
            (set(rng), 0, set(rng), set(rng), 0, 1 << 60, 1 << 50)
        });
    }
}
