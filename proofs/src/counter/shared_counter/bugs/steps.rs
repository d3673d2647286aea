//! Mutated steps of the model. The playground also compiles this file, so it uses only the models.

use bisim_models::common::{Disabled, Spec as _};
use bisim_models::counter::shared::{Action, Call, SharedCounter, State, Thread};

/// Tests the bound when a call begins, and adds later without another test. `fitted` has one bit
/// for each thread, which is set if its addition passed the test.
pub(super) fn check_then_add(
    model: &SharedCounter,
    state: &State,
    action: &Action,
    fitted: u64,
) -> Option<Result<(State, u64), Disabled>> {
    match *action {
        Action::Invoke { thread, call: Call::Add(_) } => {
            let next = model.step(state, action).ok()?;
            let applied = model.step(&next, &Action::Apply { thread }).ok()?;
            Some(Ok((next, fitted | u64::from(applied.value != state.value) << thread)))
        }
        Action::Apply { thread } if fitted >> thread & 1 == 1 => {
            let mut next = state.clone();
            let progress = &mut next.threads[usize::from(thread)];
            let Thread::Invoked(call @ Call::Add(amount)) = *progress else { return None };
            next.value += amount;
            *progress = Thread::Applied(call, Ok(next.value));
            Some(Ok((next, fitted & !(1 << thread))))
        }
        _ => None,
    }
}
