//! Maps the wait group's atomic operations to the model's actions. An increment is `Add`, a
//! decrement is `Done`, a waiter's read is `Look`, and futex calls are `Sleep`, `Refuse`, `Expire`
//! and `WakeAll`. The check compares the count, the sleeping threads and each call's result.
//!
//! A future takes only the `Look` that reads 0. Its other reads, and all steps of the channel on
//! which it waits, are stutters.

use bisim_models::lock::wait_group::{Action, Pc, State};
use serde::{Deserialize, Serialize};

use crate::report::Reason;
use crate::threads::{At, Atomic, Mapping, Operation, same, same_sleepers};

/// A call that a thread makes on a wait group.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Call {
    /// Calls `add`, does some work, and calls `done`.
    Work,
    /// Blocks until the wait group's count is 0.
    Wait,
    /// Blocks until the wait group's count is 0 or a deadline passes.
    TimedWait,
    /// Awaits a future until the wait group's count is 0.
    AsyncWait,
}

/// The conformance check of the wait group against its model.
#[derive(Clone, Copy, Debug)]
pub struct WaitGroupAlgorithm;

/// The mapping from `impls/src/lock/wait_group.rs` to `models/src/lock/wait_group.rs`: the first
/// word is the count, and the futex's queue is the set of threads that are `Sleeping`.
#[derive(Clone, Copy, Debug, Default)]
pub struct WaitGroupMapping;

/// Returns whether `step` is on another word than the count, in a scenario with a future.
fn is_of_futures(at: &At<'_, WaitGroupAlgorithm>, step: &Atomic) -> bool {
    step.object > 0 && at.scenario.calls.iter().flatten().any(|call| *call == Call::AsyncWait)
}

impl Mapping<WaitGroupAlgorithm> for WaitGroupMapping {
    fn actions(
        &mut self,
        at: &At<'_, WaitGroupAlgorithm>,
        step: &Atomic,
    ) -> Result<Vec<Action>, Reason> {
        use Operation::{CompareExchange, Expire, Refuse, Sleep, Swap, WakeAll};
        let (thread, working) = (at.number(), u32::from(at.state.working));
        let action = match step.operation {
            _ if is_of_futures(at, step) => return Ok(Vec::new()),
            Swap { old: seen, .. }
            | CompareExchange { old: seen, .. }
            | Sleep { word: seen, .. }
            | Refuse { word: seen }
                if seen != working =>
            {
                return Err(format!("it read the count {seen}, in the model {working}").into());
            }
            Swap { old: 1.., .. } if at.call()? == Call::AsyncWait => return Ok(Vec::new()),
            Swap { old, new } if old == new => Action::Look { thread },
            // The code retries a failed compare-exchange, so the model takes no step.
            CompareExchange { old, expected, .. } if old != expected => return Ok(Vec::new()),
            CompareExchange { old, new, .. } if new == old + 1 => Action::Add { thread },
            CompareExchange { old, new, .. } if new + 1 == old => Action::Done { thread },
            Sleep { timed, .. } if timed == (at.call()? == Call::TimedWait) => {
                Action::Sleep { thread }
            }
            Expire => Action::Expire { thread },
            Refuse { .. } => Action::Refuse { thread },
            WakeAll { .. } => Action::WakeAll { thread },
            _ => return Err("the model has no such step".into()),
        };
        Ok(vec![action])
    }

    /// Maps a final read of the count after a time-out to an extra wait with an expired deadline.
    fn last_attempt(
        &mut self,
        at: &At<'_, WaitGroupAlgorithm>,
        previous: &Action,
        actions: &[Action],
    ) -> Option<(State, Vec<Action>)> {
        let (Action::Expire { .. }, &[look @ Action::Look { thread }]) = (previous, actions) else {
            return None;
        };
        let (mut state, mut actions) = (at.state.clone(), vec![look]);
        state.threads[at.thread].rounds += 1;
        if state.working > 0 {
            actions.extend([Action::Sleep { thread }, Action::Expire { thread }]);
        }
        Some((state, actions))
    }

    fn agrees(&mut self, at: &At<'_, WaitGroupAlgorithm>, step: &Atomic) -> Result<(), Reason> {
        if is_of_futures(at, step) {
            return Ok(());
        }
        same("the count is", step.word, at.state.working.into())?;
        same_sleepers(step, at.state.sleepers())
    }

    fn returned(
        &mut self,
        at: &At<'_, WaitGroupAlgorithm>,
        last: Option<&(State, Action)>,
        over: bool,
    ) -> Result<(), Reason> {
        let pc = at.state.threads[at.thread].pc;
        let model = match last.map(|(_, action)| action) {
            Some(Action::Done { .. } | Action::WakeAll { .. } | Action::Look { .. }) => Some(true),
            Some(Action::Expire { .. }) => Some(false),
            _ => None,
        };
        if pc == Pc::Idle && model == Some(over) {
            return Ok(());
        }
        Err(format!("the call returned {over}, in the model the thread is {pc:?}").into())
    }
}
