//! A log of the current run's actions, which a watchdog can print if a node hangs.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use bisim_models::common::Plain;
use serde::Serialize;
use serde_json::json;

use crate::heartbeat::{self, Running};
use crate::report::{Trace, to_value};

/// A copy of a run's actions, including the one in progress, that the watchdog can read.
pub(super) struct Journal<A> {
    actions: Arc<Mutex<Vec<A>>>,
    _running: Running,
}

impl<A: Plain + Serialize> Journal<A> {
    /// Creates an empty journal, or returns `None` if no watchdog would read it.
    pub(super) fn begin() -> Option<Self> {
        let actions = Arc::<Mutex<Vec<A>>>::default();
        let running = heartbeat::running(|| {
            let actions = Arc::clone(&actions);
            Box::new(move || {
                let step = |action| (to_value(action), None, json!({}));
                let actions = actions.try_lock().ok()?;
                let trace = Trace::new(Vec::new(), json!({}), actions.iter().map(step).collect());
                Some((
                    "the code has not returned from the last step of the trace".to_owned(),
                    trace,
                ))
            })
        })?;
        Some(Self { actions, _running: running })
    }

    /// Replaces the logged actions with `actions`, when the run resumes from a saved state.
    pub(super) fn resume(&self, actions: &[A]) {
        actions.clone_into(&mut self.lock());
    }

    /// Logs `action` after the first `taken` entries. Later entries had no effect, and are dropped.
    pub(super) fn note(&self, taken: usize, action: &A) {
        let mut actions = self.lock();
        actions.truncate(taken);
        actions.push(action.clone());
    }

    fn lock(&self) -> MutexGuard<'_, Vec<A>> {
        self.actions.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
