//! The histories of an actor system.
//!
//! A model may have nearly as many histories as states, and large ones. So the table holds weak
//! references, and a history is freed once no state uses it. Stateright does not require `==` of a
//! history, so the search identifies it by its digest. A sample of the histories stays alive, so
//! that the search can check them for hash collisions.

use std::any::Any;
use std::collections::HashMap;
use std::sync::{Arc, Mutex, PoisonError, Weak};

use crate::ByFingerprint;
use crate::identity::sample::Sample;

#[derive(Debug)]
pub(crate) struct History {
    pub(super) digest: u64,
    pub(super) value: Box<dyn Any + Send + Sync>,
}

#[derive(Default)]
pub(crate) struct Histories {
    known: Mutex<Known>,
    sample: Sample<{ 1 << 9 }, { 1 << 7 }>,
}

#[derive(Default)]
struct Known {
    by_digest: HashMap<u64, Weak<History>, ByFingerprint>,
    /// The number of entries left in `by_digest` when those of freed histories were last removed.
    alive: usize,
    /// The histories that are kept alive, to detect a hash collision with a later one. Unless
    /// `must_audit` is set, `intern` occasionally drops those that have left the shrinking sample.
    kept: Vec<Arc<History>>,
}

impl Histories {
    /// Returns the shared history with the digest of `new`. If one already existed, and the digest
    /// is in the sample or `must_audit` is set, also returns `new`. The caller can then compare the
    /// two to detect a hash collision.
    pub(super) fn intern(&self, new: History, must_audit: bool) -> (Arc<History>, Option<History>) {
        let is_audited = self.sample.takes(new.digest) || must_audit;
        let mut known = self.known.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(first) = known.by_digest.get(&new.digest).and_then(Weak::upgrade) {
            drop(known);
            return (first, is_audited.then_some(new));
        }
        if known.by_digest.len() > 2 * known.alive {
            known.kept.retain(|history| must_audit || self.sample.has(history.digest));
            known.by_digest.retain(|_, history| history.strong_count() > 0);
            known.alive = known.by_digest.len();
        }
        let new = Arc::new(new);
        known.by_digest.insert(new.digest, Arc::downgrade(&new));
        if is_audited {
            known.kept.push(Arc::clone(&new));
        }
        (new, None)
    }
}
