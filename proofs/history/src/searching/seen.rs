//! The memory of a search.

use std::hash::{BuildHasher as _, Hash};

use rustc_hash::{FxBuildHasher, FxHashMap};

/// The situations that a search has met: the operations in the order so far, and the state after
/// them. Each state is kept once, and has a number.
pub(crate) struct Seen<S> {
    states: FxHashMap<S, u64>,
    /// The situations one after the other: the length of each, and the place of the one before it
    /// with the same hash, if there is one; then its words.
    all: Vec<u64>,
    /// The place of the last situation with a hash.
    last: FxHashMap<u64, u64>,
    /// Their number.
    pub(crate) len: usize,
    key: Vec<u64>,
    /// The bytes that the states have on the heap.
    heap: usize,
}

impl<S> Default for Seen<S> {
    fn default() -> Self {
        let (states, last, key) = Default::default();
        // No situation is at place 0.
        Self { states, all: vec![0], last, len: 0, key, heap: 0 }
    }
}

impl<S: Clone + Eq + Hash> Seen<S> {
    /// Estimates the bytes in use. A table that is about to grow counts with its successor.
    pub(crate) fn bytes(&self) -> usize {
        let table = |len: usize, capacity: usize, entry: usize| {
            capacity * (entry + 1) * 8 / 7 * if len < capacity { 1 } else { 3 }
        };
        let grows = self.all.len() + 2 * self.key.len() + 4 > self.all.capacity();
        self.heap
            + (self.all.capacity() + if grows { self.growth() } else { 0 }) * 8
            + table(self.last.len(), self.last.capacity(), 16)
            + table(self.states.len(), self.states.capacity(), size_of::<(S, u64)>())
    }

    /// Returns the words by which `all` grows. Doubling would waste half of the memory limit.
    fn growth(&self) -> usize {
        self.all.len() / 4 + self.key.len() + 64
    }

    /// Returns whether a situation is new. `write` adds the words that name its operations. A state
    /// with a `weight` shares its heap with its copies, and is replaced by the one that is kept.
    pub(crate) fn insert(
        &mut self,
        state: &mut S,
        weight: usize,
        write: impl FnOnce(&mut Vec<u64>),
    ) -> bool {
        let number = match self.states.get_key_value(state) {
            Some((kept, number)) => {
                if weight > 0 {
                    state.clone_from(kept);
                }
                *number
            }
            None => {
                let number = self.states.len() as u64;
                self.heap += weight;
                self.states.insert(state.clone(), number);
                number
            }
        };
        self.key.clear();
        self.key.push(number);
        write(&mut self.key);
        let last = self.last.entry(FxBuildHasher.hash_one(&self.key)).or_default();
        let mut at = *last as usize;
        while at > 0 {
            let words = at + 2..at + 2 + self.all[at] as usize;
            if self.all[words] == self.key {
                return false;
            }
            at = self.all[at + 1] as usize;
        }
        let before = std::mem::replace(last, self.all.len() as u64);
        self.len += 1;
        if self.all.len() + self.key.len() + 2 > self.all.capacity() {
            self.all.reserve_exact(self.growth());
        }
        self.all.extend([self.key.len() as u64, before]);
        self.all.extend_from_slice(&self.key);
        true
    }
}
