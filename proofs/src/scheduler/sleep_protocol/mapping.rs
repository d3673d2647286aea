//! The refinement mapping from the atomic operations of `Sleep` to the model `sleep-protocol`.
//!
//! Each operation is at most one action: incrementing the idle count is `Announce`, for example,
//! and advancing the epoch is `Raise`. `of_worker` and `of_caller` list them all. The idle count,
//! the epoch, the task count and the set of sleeping workers must match the model.

use bisim_models::scheduler::sleep_protocol::{Action, Caller, State, Worker};
use serde::{Deserialize, Serialize};

use crate::report::Reason;
use crate::threads::{At, Atomic, Mapping, Operation, same, same_sleepers};

/// The bit of the task counter that says that no more tasks will come.
pub(super) const STOP: u32 = 1 << 16;

/// The number of threads before the first worker: the producer, and the caller of `Stop`.
pub(super) const CALLERS: usize = 2;

/// A call that a thread makes in a scenario.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Call {
    /// Pushes a task, and notifies a worker.
    Push,
    /// Announces that there will be no more tasks.
    Stop,
    /// Runs tasks until a thread has called `Stop` and no task is left.
    Serve,
    /// Waits for one task, and runs it.
    RunOne,
}

/// The conformance check of the workers' sleep protocol against its model.
#[derive(Clone, Copy, Debug)]
pub struct SleepAlgorithm;

/// The mapping from `Sleep` to `models/src/scheduler/sleep_protocol.rs`.
#[derive(Clone, Copy, Debug, Default)]
pub struct SleepMapping;

/// The indices of the atomics, in order of creation.
const IDLE: usize = 0;
const EPOCH: usize = 1;
const WORK: usize = 2;
const DONE: usize = 3;

/// Returns the model's index of the worker that runs on `thread`.
fn worker_of(thread: usize) -> Result<u8, Reason> {
    let worker = thread.checked_sub(CALLERS).and_then(|worker| u8::try_from(worker).ok());
    worker.ok_or_else(|| format!("thread {thread} is no worker")).map_err(Reason::Text)
}

/// Returns the model's action for a worker's atomic operation, if it is one.
fn of_worker(worker: u8, step: &Atomic) -> Result<Option<Action>, Reason> {
    use Operation::{CompareExchange, Load, Look, Refuse, Sleep, Swap};
    Ok(match (step.object, step.operation) {
        (WORK, Look { .. } | Load { .. }) => Some(Action::Recheck(worker)),
        (WORK, Swap { old: 0, .. }) => Some(Action::Miss(worker)),
        (WORK, Swap { old: STOP, .. }) => Some(Action::End(worker)),
        // The worker sees tasks. Only the compare-and-swap that takes one is an action.
        (WORK, Swap { .. }) => None,
        (WORK, CompareExchange { old, expected, .. }) => {
            (old == expected).then_some(Action::Find(worker))
        }
        (DONE, Swap { .. }) => Some(Action::Finish(worker)),
        (IDLE, Swap { old, new }) if new == old + 1 => Some(Action::Announce(worker)),
        (IDLE, Swap { old, new }) if new + 1 == old => Some(Action::Retire(worker)),
        (EPOCH, Swap { old, new }) if old == new => Some(Action::Note(worker)),
        (EPOCH, Sleep { .. }) => Some(Action::Sleep(worker)),
        (EPOCH, Refuse { .. }) => Some(Action::Refuse(worker)),
        _ => return Err("the model's workers have no such step".into()),
    })
}

/// Returns the model's action for an atomic operation of a `Push` or `Stop` call, if it is one.
fn of_caller(caller: u8, step: &Atomic) -> Result<Option<Action>, Reason> {
    use Operation::{CompareExchange, Load, Look, Swap, Wake, WakeAll};
    Ok(match (step.object, step.operation) {
        (WORK, Swap { old, new }) if old == new => None,
        (WORK, Swap { .. }) => Some(Action::Stop),
        (WORK, CompareExchange { old, expected, .. }) => {
            (old == expected).then_some(Action::Push(caller))
        }
        (IDLE, Look { .. } | Load { .. }) => Some(Action::Look(caller)),
        (EPOCH, Swap { .. }) => Some(Action::Raise(caller)),
        (EPOCH, Wake { woken }) => {
            Some(Action::Wake { caller, woken: woken.map(worker_of).transpose()? })
        }
        (EPOCH, WakeAll { .. }) => Some(Action::WakeAll),
        _ => return Err("the model's callers have no such step".into()),
    })
}

impl Mapping<SleepAlgorithm> for SleepMapping {
    const LOADS: bool = true;

    fn actions(
        &mut self,
        at: &At<'_, SleepAlgorithm>,
        step: &Atomic,
    ) -> Result<Vec<Action>, Reason> {
        let action = if matches!(at.call()?, Call::Serve | Call::RunOne) {
            of_worker(worker_of(at.thread)?, step)?
        } else {
            of_caller(at.number(), step)?
        };
        match step.operation {
            Operation::Look { value: seen, .. }
            | Operation::Load { value: seen }
            | Operation::Swap { old: seen, .. }
            | Operation::CompareExchange { old: seen, .. } => word_is(at.state, step.object, seen)?,
            _ => {}
        }
        Ok(action.into_iter().collect())
    }

    fn agrees(&mut self, at: &At<'_, SleepAlgorithm>, step: &Atomic) -> Result<(), Reason> {
        word_is(at.state, step.object, step.word)?;
        if step.object != EPOCH {
            return Ok(());
        }
        let workers = at.state.workers.iter().enumerate();
        let asleep = workers.filter(|(_, worker)| **worker == Worker::Sleeping);
        same_sleepers(step, asleep.map(|(worker, _)| CALLERS + worker))
    }

    fn returned(
        &mut self,
        at: &At<'_, SleepAlgorithm>,
        last: Option<&(State, Action)>,
        _: u32,
    ) -> Result<(), Reason> {
        let last = last.map(|(_, action)| action);
        let over = match worker_of(at.thread) {
            // `RunOne` returns right after `Finish`, when the model's worker is searching again.
            Ok(worker) => match last {
                Some(Action::Finish(_)) => {
                    at.state.workers[usize::from(worker)] == Worker::Searching
                }
                _ => at.state.workers[usize::from(worker)] == Worker::Ended,
            },
            Err(_) => at.state.callers[at.thread] == Caller::Idle,
        };
        if over {
            return Ok(());
        }
        Err(format!("the call is over, in the model it goes on after {last:?}").into())
    }
}

/// Checks that `word`, the value of the atomic `object`, matches the model.
fn word_is(state: &State, object: usize, word: u32) -> Result<(), Reason> {
    let (name, model) = match object {
        IDLE => ("the idle workers are", state.idle.into()),
        EPOCH => ("the epoch is", state.epoch.into()),
        WORK => ("the tasks are", u32::from(state.tasks) + if state.stop { STOP } else { 0 }),
        _ => return Ok(()),
    };
    same(name, word, model)
}
