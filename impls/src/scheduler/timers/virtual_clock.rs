//! The virtual clock for loom and shuttle, which also reports the timers' steps.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use super::TimerStep;
use crate::sync::{self, AtomicU32, Deadline, Waited};

/// A virtual clock. It advances when a test advances it, or when loom or shuttle lets a sleep time
/// out. It stops at a horizon, so that a periodic task has finitely many runs. Clones share the
/// time.
#[derive(Clone, Default)]
pub struct Clock(Arc<Mutex<State>>);

#[derive(Default)]
struct State {
    /// The current time, which never exceeds `horizon`.
    now: Duration,
    horizon: Duration,
    observer: Option<Box<dyn Fn(TimerStep) + Send>>,
}

impl Clock {
    /// Creates a clock at time 0.
    pub fn new() -> Self {
        Self::default()
    }

    /// Allows the clock to advance up to `horizon`, and reports each later timer step to
    /// `observer`.
    pub fn start(&self, horizon: Duration, observer: impl Fn(TimerStep) + Send + 'static) {
        let mut state = self.state();
        state.horizon = horizon;
        state.observer = Some(Box::new(observer));
    }

    /// Returns the virtual time since the clock was created.
    pub fn now(&self) -> Duration {
        self.state().now
    }

    /// Advances the clock to `time`, but not beyond the horizon and never backwards.
    pub fn advance_to(&self, time: Duration) {
        let mut state = self.state();
        state.now = time.clamp(state.now, state.horizon);
    }

    /// Sleeps if `word` is 0, until woken or until the time `until`. A timeout advances the clock
    /// to `until`. A time beyond the horizon counts as no deadline.
    #[track_caller]
    pub fn wait(&self, word: &AtomicU32, until: Option<Duration>) {
        let until = until.filter(|until| *until <= self.state().horizon);
        let waited = sync::wait(word, 0, until.map_or(Deadline::NEVER, Deadline::after));
        if let (Waited::Expired, Some(until)) = (waited, until) {
            self.advance_to(until);
        }
    }

    #[track_caller]
    pub(super) fn note(&self, step: TimerStep) {
        if let Some(observer) = &self.state().observer {
            sync::probe::with_location(|| observer(step));
        }
    }

    /// Locks the state. loom and shuttle do not see this lock, and never switch threads while it is
    /// held.
    fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
