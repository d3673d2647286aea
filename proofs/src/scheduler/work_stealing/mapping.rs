//! The refinement mapping from the deque's atomic operations to the model `work-stealing`.
//!
//! Each access to `top`, `bottom`, the buffer pointer or a slot is one action: a thief's load of
//! `top` is `StealLoadTop`, for example. The owner's loads are no actions, except those of `top`.
//! Both indices and the buffer's number must match the model at each access. When a call returns,
//! the model's thread must be idle, and a returned task must have run exactly once in the model.

use bisim_models::scheduler::work_stealing::{Action, Owner, State, Thief};
use serde::{Deserialize, Serialize};

use crate::threads::{At, Atomic, Mapping, Operation, same};

use crate::report::Reason;
use Call::{Push, Steal, Take};

/// A call that a thread makes in a scenario.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Call {
    /// The owner pushes the next task.
    Push,
    /// The owner takes the newest task.
    Take,
    /// A thief steals the oldest task.
    Steal,
}

/// The conformance check of the deque against its model.
#[derive(Clone, Copy, Debug)]
pub struct DequeAlgorithm;

/// The mapping from `impls/src/scheduler/deque` to `models/src/scheduler/work_stealing.rs`.
#[derive(Clone, Copy, Debug, Default)]
pub struct DequeMapping;

/// The indices of the deque's atomics, in order of creation. All other atomics are buffer slots.
const TOP: usize = 1;
const BOTTOM: usize = 2;
const BUFFER: usize = 3;

/// Returns the model's index of the thief on `thread`. Fails for thread 0, the owner.
fn thief_of(thread: usize) -> Result<u8, Reason> {
    let thief = thread.checked_sub(1).and_then(|thief| u8::try_from(thief).ok());
    thief.ok_or_else(|| "the owner does not steal".to_owned()).map_err(Reason::Text)
}

/// Converts a wrapping index of the code to the model's index, which may be negative.
fn signed(number: u32) -> i64 {
    (number as i32).into()
}

/// Checks that `word`, the value of the atomic `object`, matches the model. Ignores slots.
fn word_is(state: &State, object: usize, word: u32) -> Result<(), Reason> {
    let (name, model) = match object {
        TOP => ("top is", state.top.into()),
        BOTTOM => ("bottom is", state.bottom.into()),
        // A pointer is observed as the number of its store, which is the newest buffer's index.
        BUFFER => ("the number of the buffer is", state.buffers.len() as i64 - 1),
        _ => return Ok(()),
    };
    same(name, signed(word), model)
}

fn action(thread: usize, call: Call, step: &Atomic) -> Result<Option<Action>, Reason> {
    let thief = || thief_of(thread);
    let loads = matches!(step.operation, Operation::Look { .. } | Operation::Load { .. });
    Ok(match (call, step.object, step.operation) {
        (Push, TOP, _) if loads => Some(Action::PushLoadTop),
        (Push, BUFFER, Operation::Store { .. }) => Some(Action::Grow),
        (Push, BOTTOM, Operation::Swap { .. }) => Some(Action::PublishBottom),
        (Take, BOTTOM, Operation::Swap { old, new }) if signed(new) < signed(old) => {
            Some(Action::LowerBottom)
        }
        (Take, BOTTOM, Operation::Swap { .. }) => Some(Action::RestoreBottom),
        (Take, TOP, Operation::CompareExchange { .. }) => Some(Action::TakeRaiseTop),
        (Take, TOP, _) if loads => Some(Action::TakeLoadTop),
        // Only the owner writes these atomics, so its own loads of them are no actions.
        (Push | Take, object, _) if loads && object != TOP => None,
        (Steal, TOP, Operation::CompareExchange { .. }) => Some(Action::StealRaiseTop(thief()?)),
        (Steal, TOP, _) if loads => Some(Action::StealLoadTop(thief()?)),
        (Steal, BOTTOM, _) if loads => Some(Action::StealLoadBottom(thief()?)),
        (Steal, BUFFER, _) if loads => Some(Action::StealLoadBuffer(thief()?)),
        (Steal, ..) if loads => Some(Action::StealReadSlot(thief()?)),
        (Push, TOP, _) => return Err("the model's push only reads top".into()),
        (Push, _, Operation::Store { .. }) => Some(Action::WriteSlot),
        _ => return Err("the model has no such step".into()),
    })
}

impl Mapping<DequeAlgorithm> for DequeMapping {
    const LOADS: bool = true;

    fn actions(
        &mut self,
        at: &At<'_, DequeAlgorithm>,
        step: &Atomic,
    ) -> Result<Vec<Action>, Reason> {
        let action = action(at.thread, at.call()?, step)?;
        match step.operation {
            Operation::Look { value: seen, .. }
            | Operation::Load { value: seen }
            | Operation::Swap { old: seen, .. }
            | Operation::CompareExchange { old: seen, .. } => word_is(at.state, step.object, seen)?,
            _ => {}
        }
        Ok(action.into_iter().collect())
    }

    fn agrees(&mut self, at: &At<'_, DequeAlgorithm>, step: &Atomic) -> Result<(), Reason> {
        word_is(at.state, step.object, step.word)
    }

    fn returned(
        &mut self,
        at: &At<'_, DequeAlgorithm>,
        _: Option<&(State, Action)>,
        task: u32,
    ) -> Result<(), Reason> {
        let idle = match thief_of(at.thread) {
            Ok(thief) => at.state.thieves[usize::from(thief)] == Thief::Idle,
            Err(_) => at.state.owner == Owner::Idle,
        };
        if !idle {
            return Err("the call is over, in the model it goes on".into());
        }
        let Some(task) = (task as usize).checked_sub(1) else { return Ok(()) };
        match at.state.runs.get(task) {
            Some(1) => Ok(()),
            runs => {
                Err(format!("task {task} was taken, in the model it is run {runs:?} times").into())
            }
        }
    }
}
