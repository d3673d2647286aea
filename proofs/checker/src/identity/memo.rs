//! Results that all workers of a search share.

use std::collections::HashMap;
use std::sync::{Mutex, PoisonError};

use crate::ByFingerprint;

/// A thread-safe cache for the results of a pure function, keyed by the
/// [fingerprint](crate::fingerprint()) of its argument.
#[derive(Debug)]
pub struct Memo<V>([Mutex<HashMap<u64, V, ByFingerprint>>; 16]);

impl<V> Default for Memo<V> {
    fn default() -> Self {
        Self(Default::default())
    }
}

impl<V: Clone> Memo<V> {
    /// Returns the result cached for `fingerprint`, or calls `compute` and caches its result.
    /// Concurrent callers may each compute it; they all get the result that was stored first.
    pub fn recall(&self, fingerprint: u64, compute: impl FnOnce() -> V) -> V {
        let shard = &self.0[(fingerprint >> 32) as usize % self.0.len()];
        let lock = || shard.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(known) = lock().get(&fingerprint) {
            return known.clone();
        }
        let result = compute();
        lock().entry(fingerprint).or_insert(result).clone()
    }
}
