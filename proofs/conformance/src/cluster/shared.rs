//! A copy-on-write pointer with a cached hash, with which states share their unchanged parts.

use std::fmt;
use std::hash::{Hash, Hasher};
use std::ops::Deref;
use std::sync::{Arc, OnceLock};

use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::checker::fingerprint_with_sets;

/// A reference-counted, copy-on-write value that caches its hash, so that many states can share it
/// cheaply.
///
/// It hashes as the value's [fingerprint](fingerprint_with_sets), which is the same in every run.
/// Equality compares the values themselves.
pub struct Shared<T>(Arc<Inner<T>>);

struct Inner<T> {
    value: T,
    digest: OnceLock<u64>,
}

impl<T> Shared<T> {
    /// Wraps `value` so that clones can share it.
    pub fn new(value: T) -> Self {
        Self(Arc::new(Inner { value, digest: OnceLock::new() }))
    }
}

impl<T: Clone> Shared<T> {
    /// Returns a mutable reference to the value, after cloning it if it is shared.
    pub fn make_mut(&mut self) -> &mut T {
        let inner = Arc::make_mut(&mut self.0);
        inner.digest = OnceLock::new();
        &mut inner.value
    }
}

impl<T: Clone> Clone for Inner<T> {
    fn clone(&self) -> Self {
        Self { value: self.value.clone(), digest: OnceLock::new() }
    }
}

impl<T> Clone for Shared<T> {
    fn clone(&self) -> Self {
        Self(Arc::clone(&self.0))
    }
}

impl<T: Default> Default for Shared<T> {
    fn default() -> Self {
        Self::new(T::default())
    }
}

impl<T> Deref for Shared<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.0.value
    }
}

impl<T: fmt::Debug> fmt::Debug for Shared<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.value.fmt(f)
    }
}

impl<T: PartialEq> PartialEq for Shared<T> {
    fn eq(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.0, &other.0) || self.0.value == other.0.value
    }
}

impl<T: Eq> Eq for Shared<T> {}

impl<T: fmt::Debug + Hash> Hash for Shared<T> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        let digest = self.0.digest.get_or_init(|| fingerprint_with_sets(&self.0.value));
        // A large `u64` would pass for a member of a set, and have the enclosing state formatted.
        state.write_i64(digest.cast_signed());
    }
}

impl<T: Serialize> Serialize for Shared<T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.0.value.serialize(serializer)
    }
}

impl<'de, T: Deserialize<'de>> Deserialize<'de> for Shared<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        T::deserialize(deserializer).map(Self::new)
    }
}

#[cfg(test)]
mod tests {
    use super::Shared;
    use crate::checker::fingerprint;

    #[test]
    fn a_change_is_seen_in_the_hash_and_nowhere_else() {
        let one = Shared::new(vec![1]);
        let before = fingerprint(&one);
        let mut other = one.clone();
        assert_eq!((fingerprint(&other), &other), (before, &one));
        other.make_mut().push(2);
        assert_ne!(other, one);
        assert_ne!(fingerprint(&other), before);
        assert_eq!(fingerprint(&one), before);
        other.make_mut().pop();
        assert_eq!((fingerprint(&other), &other), (before, &one));
    }
}
