//! Pauses between attempts, and randomness.

use std::hash::{BuildHasher, Hasher, RandomState};
use std::time::Duration;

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

pub(crate) fn random() -> u64 {
    // Each `RandomState` has different keys, so even the hash of no input is random.
    RandomState::new().build_hasher().finish()
}
