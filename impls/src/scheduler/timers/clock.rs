//! The monotonic clock of the production build.

use std::time::{Duration, Instant};

use super::TimerStep;
use crate::sync::{self, AtomicU32, Deadline};

/// A monotonic clock that measures the time since the executor was created.
pub(in crate::scheduler) struct Clock(Instant);

impl Clock {
    pub(super) fn new() -> Self {
        Self(Instant::now())
    }

    pub(super) fn now(&self) -> Duration {
        self.0.elapsed()
    }

    /// Sleeps if `word` is 0, until woken or until the clock reaches `until`. `None` means no
    /// deadline.
    pub(super) fn wait(&self, word: &AtomicU32, until: Option<Duration>) {
        let left = until.map(|until| until.saturating_sub(self.now()));
        sync::wait(word, 0, left.map_or(Deadline::NEVER, Deadline::after));
    }

    /// Does nothing. Under loom and shuttle, the virtual clock reports the step to an observer.
    #[inline]
    pub(super) fn note(&self, _step: TimerStep) {}
}
