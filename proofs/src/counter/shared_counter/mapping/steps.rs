//! The linearization points of the counters: the atomic step at which a call takes effect.

use bisim_models::counter::shared::{Action, Call, Reply};

use super::counters::{BOUND, Kind};
use crate::report::Reason;
use crate::threads::{At, Atomic, Mapping, Operation, same};

/// The bits of the readers-writer lock's state that hold the writer flag and the reader count.
const HOLDERS: u32 = 1 << 31 | ((1 << 17) - 1);

/// The conformance check under shuttle. It omits the actor counter, which starts a real thread.
pub(in super::super) struct SharedAlgorithm;

/// The mapping that takes `Apply` when a call changes the count, reads the count that decides its
/// reply, or takes the lock.
#[derive(Default)]
pub(in super::super) struct SharedMapping;

type Place<'a> = At<'a, SharedAlgorithm>;

/// Returns the count that `operation` read, and whether it is the call's linearization point.
fn on_number(call: Call, operation: Operation) -> Result<(u32, bool), Reason> {
    let seen = match operation {
        Operation::Swap { old, .. } => return Ok((old, true)),
        Operation::CompareExchange { old, expected, .. } if old == expected => {
            return Ok((old, true));
        }
        Operation::Load { value: seen } | Operation::CompareExchange { old: seen, .. } => seen,
        _ => return Err("the model has no such step".into()),
    };
    let decides = match call {
        Call::Add(amount) => u64::from(seen).saturating_add(amount) > BOUND,
        Call::Subtract(amount) => u64::from(seen) < amount,
        _ => true,
    };
    Ok((seen, decides))
}

/// Returns whether `step` acquires the counter's lock, whose state is the atomic with index 0.
fn locks(kind: Kind, step: &Atomic) -> bool {
    let (old, new) = match step.operation {
        _ if step.object != 0 => return false,
        Operation::Swap { old, new } => (old, new),
        Operation::CompareExchange { old, expected, new } if old == expected => (old, new),
        _ => return false,
    };
    if kind == Kind::Locked { old == 0 } else { new & HOLDERS > old & HOLDERS }
}

fn is_locked(at: &Place<'_>) -> bool {
    matches!(at.scenario.setup, Kind::Locked | Kind::RwLocked)
}

impl Mapping<SharedAlgorithm> for SharedMapping {
    fn actions(&mut self, at: &Place<'_>, step: &Atomic) -> Result<Vec<Action>, Reason> {
        let applies = if is_locked(at) {
            locks(at.scenario.setup, step)
        } else {
            let (seen, applies) = on_number(at.call()?, step.operation)?;
            same("it saw", seen.into(), at.state.value)?;
            applies
        };
        Ok(if applies { vec![Action::Apply { thread: at.number() }] } else { Vec::new() })
    }

    fn agrees(&mut self, at: &Place<'_>, step: &Atomic) -> Result<(), Reason> {
        if is_locked(at) { Ok(()) } else { same("the count is", step.word.into(), at.state.value) }
    }

    fn begins(&mut self, at: &Place<'_>, call: Call) -> Vec<Action> {
        vec![Action::Invoke { thread: at.number(), call }]
    }

    fn ends(&mut self, at: &Place<'_>, reply: Reply) -> Vec<Action> {
        vec![Action::Return { thread: at.number(), reply }]
    }
}
