//! The cancelling of two timers: one that may run at any time, and one that is never due.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::time::Duration;

use bisim_shuttle::scheduler::{Executor, Shutdown, Timer};

use crate::specification::{NOW, SOON, System, check};
use Call::{CancelDistant, CancelDue, IsDistantFinished, ShutDown, SpawnAfter};

#[derive(Clone, Copy, Debug, PartialEq)]
enum Call {
    CancelDue,
    CancelDistant,
    IsDistantFinished,
    SpawnAfter,
    /// Shuts the executor down, and returns whether the due timer has run.
    ShutDown(Shutdown),
}

#[derive(Clone, Debug, Default, Hash, PartialEq)]
struct State {
    is_shut_down: bool,
    is_distant_cancelled: bool,
    /// Whether the due timer runs, once a call has decided or revealed that.
    due_runs: Option<bool>,
}

struct Timers {
    executor: Executor,
    due: Timer<()>,
    distant: Timer<()>,
    has_run: Arc<AtomicBool>,
}

impl Default for Timers {
    fn default() -> Self {
        let (executor, has_run) = (Executor::new(1), Arc::new(AtomicBool::new(false)));
        executor.clock().start(SOON, |_| ());
        let flag = Arc::clone(&has_run);
        let distant = executor.spawn_every(Duration::MAX, || ()).expect("it is open");
        let due = executor.spawn_after(NOW, move || flag.store(true, Relaxed)).expect("it is open");
        Self { executor, due, distant, has_run }
    }
}

impl System for Timers {
    type Call = Call;
    type Reply = bool;
    type State = State;

    fn call(&self, _: usize, call: Call, _: u8) -> bool {
        match call {
            CancelDue => self.due.cancel(),
            CancelDistant => self.distant.cancel(),
            IsDistantFinished => self.distant.is_finished(),
            SpawnAfter => self.executor.spawn_after(Duration::MAX, || ()).is_ok(),
            ShutDown(how) => {
                self.executor.shutdown(how);
                self.has_run.load(Relaxed)
            }
        }
    }

    fn replies(_: &State, _: Call) -> Vec<bool> {
        vec![true, false]
    }

    fn allows(state: &mut State, call: Call, _: u8, &reply: &bool) -> bool {
        match call {
            CancelDue if reply => state.due_runs.replace(false).is_none(),
            // The timer has started, unless it was cancelled before.
            CancelDue => {
                state.due_runs.get_or_insert(true);
                true
            }
            CancelDistant => reply != std::mem::replace(&mut state.is_distant_cancelled, true),
            // A cancelled timer is finished only once its closure has been dropped.
            IsDistantFinished => !reply || state.is_distant_cancelled,
            SpawnAfter => reply != state.is_shut_down,
            ShutDown(_) => {
                (state.is_shut_down, state.is_distant_cancelled) = (true, true);
                reply == *state.due_runs.get_or_insert(reply)
            }
        }
    }
}

#[test]
fn timers() {
    use Shutdown::{Cancel, Drain};
    check::<Timers>(3_000, &[CancelDue, CancelDistant, SpawnAfter, ShutDown(Drain)]);
    check::<Timers>(3_000, &[CancelDue, CancelDistant, IsDistantFinished, ShutDown(Cancel)]);
}
