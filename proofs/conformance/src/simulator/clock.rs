//! The clock of the node that handles an event, and computation that takes time.

use std::cell::Cell;

use super::Micros;

thread_local! {
    static NOW: Cell<Micros> = const { Cell::new(0) };
}

/// The virtual clock of the simulated node that is handling an event. It is thread-local, so that a
/// state machine can use it without access to the simulator.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Clock;

impl Clock {
    /// Returns the virtual time in microseconds. Unlike the node's timers, it does not drift.
    pub fn now() -> Micros {
        NOW.get()
    }

    /// Simulates a computation of `time` microseconds. This delays the effects of the current
    /// event, and the node's next events.
    pub fn spend(time: Micros) {
        NOW.set(NOW.get().saturating_add(time));
    }

    /// Runs `event` with the clock set to `now`. Returns its result and the virtual time it spent.
    pub(super) fn time<T>(now: Micros, event: impl FnOnce() -> T) -> (T, Micros) {
        NOW.set(now);
        let result = event();
        (result, NOW.get().saturating_sub(now))
    }
}
