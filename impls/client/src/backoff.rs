//! Pauses between attempts, and randomness.

use std::hash::{BuildHasher, RandomState};
use std::process;
use std::time::{Duration, SystemTime};

use tokio::time::sleep;

/// The longest pause before a client tries again.
pub(crate) const SOON: Duration = Duration::from_secs(1);

/// Exponential backoff with jitter.
pub(crate) struct Backoff {
    pause: Duration,
    longest: Duration,
}

impl Backoff {
    const SHORTEST: Duration = Duration::from_millis(25);

    /// Creates a backoff whose pauses grow to half of `deadline`, clamped to `SHORTEST..=SOON`.
    pub(crate) fn up_to(deadline: Duration) -> Self {
        Self { pause: Self::SHORTEST, longest: (deadline / 2).clamp(Self::SHORTEST, SOON) }
    }

    pub(crate) async fn wait(&mut self) {
        sleep(self.pause / 2 + jitter(self.pause / 2)).await;
        self.pause = self.longest.min(self.pause * 2);
    }
}

/// Returns a random duration below `most`.
pub(crate) fn jitter(most: Duration) -> Duration {
    most * (random() % 1024) as u32 / 1024
}

/// Returns a number from the system's generator, so that forked workers get different ids.
pub(crate) fn random() -> u64 {
    getrandom::u64().unwrap_or_else(|_| {
        // Forked children repeat the keys of `RandomState`. The time separates two children that
        // have the same process id.
        RandomState::new().hash_one((process::id(), SystemTime::now()))
    })
}
