//! Different keys for unequal values that have one hash.

use std::collections::HashMap;
use std::sync::{Mutex, PoisonError};

use crate::{ByFingerprint, fingerprint};

/// The number of separately locked parts of a `Pool`, so that workers seldom wait for a lock.
const SHARDS: u64 = 61;

/// For each hash, the unequal states that have had it.
pub(super) struct Pool<S>(Vec<Mutex<HashMap<u64, Vec<S>, ByFingerprint>>>);

impl<S: Clone> Pool<S> {
    pub(super) fn new() -> Self {
        Self((0..SHARDS).map(|_| Mutex::default()).collect())
    }

    /// Returns the key of `state`, whose hash is `hash`. The first state with a hash gets that hash
    /// as its key, and unequal later states get keys derived from it.
    pub(super) fn key(&self, hash: u64, state: &S) -> u64
    where
        S: PartialEq,
    {
        let has_equal = |other: &S| other == state;
        let shard = &self.0[(hash % SHARDS) as usize];
        let mut shard = shard.lock().unwrap_or_else(PoisonError::into_inner);
        let known = shard.entry(hash).or_insert_with(|| Vec::with_capacity(1));
        let index = known.iter().position(has_equal).unwrap_or_else(|| {
            // A value with a NaN does not equal itself, and would be stored again on every visit.
            // Give all such values with this hash the same index.
            if !has_equal(state) {
                return usize::MAX;
            }
            known.push(state.clone());
            known.len() - 1
        });
        if index == 0 { hash } else { fingerprint(&(hash, index)) }
    }
}
