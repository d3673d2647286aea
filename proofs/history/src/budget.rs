//! The time and the memory that all phases of one check share.

use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering::Relaxed};

/// The limits of a check: `stop` says when to give up, and `bytes` bounds the memory. `used` is the
/// estimated memory for reading and holding the history, without that of the search.
pub(crate) struct Budget<'s> {
    pub(crate) stop: &'s (dyn Fn() -> bool + Sync),
    bytes: usize,
    used: AtomicUsize,
    calls: AtomicUsize,
    exhausted: AtomicBool,
}

impl<'s> Budget<'s> {
    pub(crate) fn new(bytes: usize, stop: &'s (dyn Fn() -> bool + Sync)) -> Self {
        Self { stop, bytes, used: 0.into(), calls: 0.into(), exhausted: false.into() }
    }

    pub(crate) fn unlimited() -> Self {
        Self::new(usize::MAX, &|| false)
    }

    /// Charges `bytes` to the budget. Fails if the memory limit is exceeded, or if `stop`, which
    /// only every 256th call polls, returns true.
    pub(crate) fn spend(&self, bytes: usize) -> Result<(), String> {
        let used = self.used.fetch_add(bytes, Relaxed) + bytes;
        let is_due = self.calls.fetch_add(1, Relaxed).is_multiple_of(256);
        self.end_if(used > self.bytes || (is_due && (self.stop)()))
    }

    /// Fails if `stop` returns true.
    pub(crate) fn poll(&self) -> Result<(), String> {
        self.end_if((self.stop)())
    }

    fn end_if(&self, exhausted: bool) -> Result<(), String> {
        if exhausted {
            self.exhausted.store(true, Relaxed);
            return Err("a limit is reached".to_owned());
        }
        Ok(())
    }

    pub(crate) fn refund(&self, bytes: usize) {
        self.used.fetch_sub(bytes, Relaxed);
    }

    pub(crate) fn left(&self) -> usize {
        self.bytes.saturating_sub(self.used.load(Relaxed))
    }

    /// Returns whether `spend` or `poll` has failed. An error of the caller may then come from a
    /// limit, and not from bad input.
    pub(crate) fn is_exhausted(&self) -> bool {
        self.exhausted.load(Relaxed)
    }
}
