//! The cache of configurations that a search has already visited.

use std::hash::{BuildHasher as _, Hash};

use rustc_hash::{FxBuildHasher, FxHashMap};

/// The set of visited configurations. A configuration is a set of linearized operations and the
/// state after them. Each distinct state is stored once, and identified by a number.
pub(crate) struct Seen<S> {
    states: FxHashMap<S, u64>,
    /// All configurations, concatenated. Each entry holds its length, the offset of the previous
    /// entry with the same hash (or 0), and then its words.
    all: Vec<u64>,
    /// For each hash, the offset in `all` of the latest configuration with that hash.
    last: FxHashMap<u64, u64>,
    /// The number of configurations.
    pub(crate) len: usize,
    key: Vec<u64>,
    /// The estimated heap memory of the stored states, in bytes.
    heap: usize,
}

impl<S> Default for Seen<S> {
    fn default() -> Self {
        let (states, last, key) = Default::default();
        // Offset 0 marks the end of a hash chain, so `all` starts with a dummy word.
        Self { states, all: vec![0], last, len: 0, key, heap: 0 }
    }
}

impl<S: Clone + Eq + Hash> Seen<S> {
    /// Estimates the bytes in use. For a table that is about to grow, includes the new allocation.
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

    /// Returns the number of words by which `all` grows when it is full: about a quarter, because
    /// doubling could leave half of the memory limit unused.
    fn growth(&self) -> usize {
        self.all.len() / 4 + self.key.len() + 64
    }

    /// Inserts a configuration, and returns whether it is new. `write` appends the encoding of its
    /// set of operations, and `weight` is the heap size of `state`. If `weight` is nonzero and an
    /// equal state is already stored, replaces `state` with a clone of the stored one, so that both
    /// can share their heap memory.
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
