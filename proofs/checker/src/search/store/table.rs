//! The hash tables that hold the fingerprints of visited states.

use std::hint::black_box;

use memmap2::MmapMut;

/// A set of non-zero words: open addressing with linear probing, 8 bytes a slot.
///
/// The high bits of a word select its home slot. So the words are almost sorted, and growing the
/// table is one sequential pass over the old table and the new one.
pub(crate) struct Table {
    memory: MmapMut,
    /// The home of a word is `word >> shift`.
    shift: u32,
    len: usize,
    /// The maximum load factor, in eighths.
    load: usize,
}

impl Table {
    const FIRST_CAPACITY: usize = 1 << 10;

    pub(crate) fn new() -> Self {
        Self::with_capacity(Self::FIRST_CAPACITY, 5)
    }

    /// Creates an empty set with a higher load factor, which saves memory but slows look-ups.
    pub(crate) fn dense() -> Self {
        Self::with_capacity(Self::FIRST_CAPACITY, 7)
    }

    fn with_capacity(capacity: usize, load: usize) -> Self {
        debug_assert!(capacity.is_power_of_two() && capacity > 1);
        let memory = MmapMut::map_anon(8 * capacity).expect("no memory for the visited states");
        // Random look-ups miss the TLB with small pages, so ask for huge pages. A system without
        // them refuses, and is only slower.
        #[cfg(target_os = "linux")]
        let _ = memory.advise(memmap2::Advice::HugePage);
        Self { memory, shift: u64::BITS - capacity.trailing_zeros(), len: 0, load }
    }

    #[inline]
    fn capacity(&self) -> usize {
        self.memory.len() / 8
    }

    #[inline]
    fn get(&self, slot: usize) -> u64 {
        u64::from_ne_bytes(self.memory.as_chunks().0[slot])
    }

    #[inline]
    fn set(&mut self, slot: usize, word: u64) {
        self.memory.as_chunks_mut().0[slot] = word.to_ne_bytes();
    }

    /// Inserts `word`, and returns whether it was new.
    #[inline]
    pub(crate) fn insert(&mut self, word: u64) -> bool {
        debug_assert!(word != 0, "0 marks a free slot");
        let slot = self.find(word);
        if self.get(slot) == word {
            return false;
        }
        self.set(slot, word);
        self.len += 1;
        if self.len > self.most() {
            self.grow();
        }
        true
    }

    /// Returns whether the word is in the set.
    pub(crate) fn contains(&self, word: u64) -> bool {
        self.get(self.find(word)) == word
    }

    /// The slot that holds the word, or the free one where it belongs.
    #[inline]
    fn find(&self, word: u64) -> usize {
        let mask = self.capacity() - 1;
        let mut slot = (word >> self.shift) as usize;
        while self.get(slot) != 0 && self.get(slot) != word {
            slot = (slot + 1) & mask;
        }
        slot
    }

    /// The most words before the table grows.
    fn most(&self) -> usize {
        self.capacity() / 8 * self.load
    }

    /// Returns the bytes that the table would allocate to hold `new` more words. Returns 0 if it
    /// would not grow, or is too small to matter.
    pub(crate) fn growth(&self, new: usize) -> u64 {
        let grows = self.len + new > self.most() && self.capacity() >= 1 << 20;
        if grows { 16 * self.capacity() as u64 } else { 0 }
    }

    #[cold]
    fn grow(&mut self) {
        let mut larger = Self::with_capacity(self.capacity() * 2, self.load);
        for word in (0..self.capacity()).map(|slot| self.get(slot)).filter(|&word| word != 0) {
            let slot = larger.find(word);
            larger.set(slot, word);
        }
        larger.len = self.len;
        *self = larger;
    }
}

/// A set of non-zero words, split over one or several tables. The table count is a power of two.
pub(crate) struct Tables(Vec<Table>);

impl Tables {
    /// Creates an empty set. A dense one takes less memory and is slower. It is split into eight
    /// tables, because a growing table briefly needs both its old and its new memory.
    pub(crate) fn new(is_dense: bool) -> Self {
        Self(if is_dense { (0..8).map(|_| Table::dense()).collect() } else { vec![Table::new()] })
    }

    /// Returns the index of the table for `word`. Uses middle bits, because the low bits can be
    /// equal throughout a worker's shard, and the high bits choose a slot in the table.
    #[inline]
    fn index(&self, word: u64) -> usize {
        (word >> 16) as usize & (self.0.len() - 1)
    }

    #[inline]
    pub(crate) fn insert(&mut self, word: u64) -> bool {
        let index = self.index(word);
        self.0[index].insert(word)
    }

    pub(crate) fn contains(&self, word: u64) -> bool {
        self.0[self.index(word)].contains(word)
    }

    /// Prefetches the home slots of `words`. These loads are independent, unlike those of
    /// successive insertions, so they overlap. The insertions that follow then hit the cache.
    #[inline]
    pub(crate) fn touch(&self, words: impl Iterator<Item = u64>) {
        black_box(words.fold(0, |sum, word| {
            let table = &self.0[self.index(word)];
            sum ^ table.get((word >> table.shift) as usize)
        }));
    }

    /// Returns the bytes that the tables would allocate if each of them got `new` more words.
    pub(crate) fn growth(&self, new: usize) -> u64 {
        self.0.iter().map(|table| table.growth(new)).sum()
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use proptest::prelude::*;

    use super::{Table, Tables};

    proptest! {
        #[test]
        fn a_table_is_a_set(words in prop::collection::vec(
            prop_oneof![1..50u64, (1..50u64).prop_map(|n| n << 55), u64::MAX - 50..], 0..5000
        ), is_dense: bool) {
            let mut table = Tables::new(is_dense);
            let mut set = BTreeSet::new();
            for word in words {
                prop_assert_eq!(table.contains(word), set.contains(&word));
                table.touch([word].into_iter());
                prop_assert_eq!(table.insert(word), set.insert(word));
            }
            prop_assert!(set.iter().all(|&word| table.contains(word)));
            prop_assert_eq!(table.0.iter().map(|it| it.len).sum::<usize>(), set.len());
        }
    }

    #[test]
    fn nothing_is_lost_in_growth() {
        let words = || (1..100_000u64).map(|n| n.wrapping_mul(0x9e37_79b9_7f4a_7c15));
        for mut table in [Table::new(), Table::dense()] {
            assert!(words().all(|word| table.insert(word)));
            assert!(words().all(|word| !table.insert(word)));
            assert_eq!(table.len, 99_999);
        }
    }
}
