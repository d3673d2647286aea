//! A cache of the states that a worker has reached lately.

/// A direct-mapped cache of recent fingerprints. It fits into the processor's cache, and filters
/// out duplicate states before they are looked up in the visited set or sent.
pub(crate) struct Recent {
    /// The low bits of a fingerprint are the index of its slot. So the slot holds the other bits,
    /// and in place of the low ones the epoch in which it was written. An unused slot is 0.
    slots: Vec<u64>,
    /// A number in `1..SLOTS`. Entries of earlier epochs count as removed.
    epoch: u64,
}

impl Recent {
    const SLOTS: u64 = 1 << 14;

    pub(crate) fn new() -> Self {
        Self { slots: vec![0; Self::SLOTS as usize], epoch: 1 }
    }

    /// Forgets all fingerprints, in amortized constant time.
    pub(crate) fn clear(&mut self) {
        self.epoch += 1;
        if self.epoch == Self::SLOTS {
            *self = Self::new();
        }
    }

    /// Remembers a fingerprint. Returns `false` if the cache already had it.
    #[inline]
    pub(crate) fn insert(&mut self, fingerprint: u64) -> bool {
        let slot = fingerprint % Self::SLOTS;
        let entry = fingerprint - slot + self.epoch;
        std::mem::replace(&mut self.slots[slot as usize], entry) != entry
    }
}

#[cfg(test)]
mod tests {
    use super::Recent;

    #[test]
    fn no_entry_of_an_earlier_epoch_hides_a_fingerprint() {
        for clears in [1, Recent::SLOTS - 1, Recent::SLOTS] {
            let mut recent = Recent::new();
            for fingerprint in (0..64).flat_map(|bit| [1 << bit, 1 << bit, 0]) {
                assert!(recent.insert(fingerprint), "{fingerprint} after {clears} clears");
                assert!(!recent.insert(fingerprint));
                (0..clears).for_each(|_| recent.clear());
            }
        }
    }
}
