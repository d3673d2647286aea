//! The samples of states that the [audit](super::audit) checks for collisions and nondeterminism.

use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

/// A shrinking sample of fingerprints. It contains every fingerprint until the charged costs reach
/// `FIRST`. It is halved then, and again after each further cost of `LATER`.
#[derive(Default)]
pub(crate) struct Sample<const FIRST: u64, const LATER: u64>(AtomicU64);

impl<const FIRST: u64, const LATER: u64> Sample<FIRST, LATER> {
    #[inline]
    pub(crate) fn has(&self, fingerprint: u64) -> bool {
        u64::from(fingerprint.leading_zeros()) >= self.halvings()
    }

    /// The number of times that the sample was halved.
    #[inline]
    pub(crate) fn halvings(&self) -> u64 {
        (self.0.load(Relaxed) / LATER).saturating_sub(FIRST / LATER - 1)
    }

    /// Adds `cost` to the total that shrinks the sample. The cost is capped, so that one huge state
    /// cannot use up the sample.
    pub(crate) fn charge(&self, cost: u64) {
        let most = if self.halvings() == 0 { FIRST / 8 } else { LATER / 2 };
        self.0.fetch_add(cost.min(most), Relaxed);
    }

    /// Returns whether a fingerprint is in the sample, and charges 1 if so.
    #[inline]
    pub(crate) fn takes(&self, fingerprint: u64) -> bool {
        let has = self.has(fingerprint);
        if has {
            self.charge(1);
        }
        has
    }
}
