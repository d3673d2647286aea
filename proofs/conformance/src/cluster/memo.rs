//! The memory of the events at sites.

use std::collections::HashMap;
use std::sync::{Arc, Mutex};

use super::Checked;
use super::local::Outcome;
use crate::checker::ByFingerprint;

/// The results of the events at sites so far, by the fingerprint of site and event. A search meets
/// few states of a site in very many states of the cluster.
pub(super) struct Memo<P: Checked>([Mutex<Outcomes<P>>; 16]);

/// The results by fingerprint; `None` for an event that cannot happen, or leads outside the bounds.
type Outcomes<P> = HashMap<u64, Option<Arc<Outcome<P>>>, ByFingerprint>;

impl<P: Checked> Memo<P> {
    pub(super) fn new() -> Self {
        Self(std::array::from_fn(|_| Mutex::default()))
    }

    pub(super) fn recall(
        &self,
        place: u64,
        compute: impl FnOnce() -> Option<Outcome<P>>,
    ) -> Option<Arc<Outcome<P>>> {
        let part = &self.0[(place >> 32) as usize % self.0.len()];
        let lock = || part.lock().expect("nothing panics while it holds this lock");
        if let Some(known) = lock().get(&place) {
            return known.clone();
        }
        let outcome = compute().map(Arc::new);
        lock().entry(place).or_insert(outcome).clone()
    }
}
