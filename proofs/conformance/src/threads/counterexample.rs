//! The explanation and the trace of a failed execution, which end at the step that went wrong.
//!
//! An execution often continues after that step: destructors run after a panic, and a mapping with
//! `LOADS` compares the events with the model only when the execution has ended.

use std::sync::Arc;

use super::failure::{Panic, latest_panic};
use super::lockstep::Followed;
use super::{Algorithm, EventOf, Failure, Lockstep, ScenarioOf, model_of, trace_of};
use crate::panics::{self, guarded};
use crate::report::Trace;

/// Returns the explanation and the trace of the latest execution on this thread, which has failed.
/// The first line of the explanation says what went wrong.
///
/// If the execution was `compared` with the model, an earlier divergence takes the place of the
/// failure that it has caused.
pub fn counterexample<A: Algorithm>(
    scenario: &ScenarioOf<A>,
    failure: &Failure<EventOf<A>>,
    compared: bool,
) -> (String, Trace) {
    let panic = latest_panic().filter(|panic| has_ended(panic, failure));
    let events = &failure.events[..panic.as_ref().map_or(failure.events.len(), |it| it.events)];
    let panic = panic.filter(|_| failure.check() == panics::CHECK && !is_stuck(failure));
    let mut lines = vec![panic.as_ref().map_or_else(|| failure.what.clone(), Panic::to_string)];
    let mut trace = trace_of::<A>(scenario, events);
    if compared && let Some(followed) = follow::<A>(scenario, events) {
        if let Some(wrong) = &followed.wrong {
            trace = trace_of::<A>(scenario, &followed.events);
            if !is_divergence(failure) {
                lines = vec![wrong.clone(), format!("the execution later fails: {}", lines[0])];
            }
        }
        let action = followed.action.filter(|_| followed.wrong.is_some() || panic.is_some());
        lines.extend(
            action.map(|action| format!("the last model action of this call was {action:?}")),
        );
    }
    // A destructor may cause the divergence during unwinding, so also show the earlier panic.
    let earlier = latest_panic().filter(|it| it.events < events.len() && is_divergence(failure));
    lines.extend(earlier.map(|panic| format!("before that, a thread {panic}")));
    lines.push(format!("the scenario is {scenario}"));
    (lines.join("\n"), trace)
}

/// Returns the trace to the failure of the latest execution on this thread.
pub(super) fn trace_to<A: Algorithm>(
    scenario: &ScenarioOf<A>,
    failure: &Failure<EventOf<A>>,
) -> Trace {
    counterexample::<A>(scenario, failure, is_divergence(failure)).1
}

fn has_ended<E>(panic: &Panic, failure: &Failure<E>) -> bool {
    panic.message.lines().next() == Some(&failure.what) && panic.events <= failure.events.len()
}

fn is_divergence<E>(failure: &Failure<E>) -> bool {
    failure.what.starts_with("divergence")
}

/// Returns whether loom or shuttle itself has panicked, on a deadlock or at its limit of steps.
fn is_stuck<E>(failure: &Failure<E>) -> bool {
    ["deadlock", "exceeded max_steps"].iter().any(|words| failure.what.starts_with(words))
}

fn follow<A: Algorithm>(scenario: &ScenarioOf<A>, events: &[EventOf<A>]) -> Option<Followed<A>> {
    let model = Arc::new(model_of::<A>(std::slice::from_ref(scenario)).ok()?);
    // Catch panics: if the mapping panicked in the execution, it panics again here.
    guarded(|| Lockstep::<A>::new(scenario, model).follow_all(events)).ok()?
}
