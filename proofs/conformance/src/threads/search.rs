//! The search for a stored failure whose schedule no longer fits the code.
//!
//! A trace names an execution of loom by its number, or shuttle's choices. One more atomic
//! operation in the code changes what either means, although the failure may still occur.

use std::sync::atomic::AtomicBool;

use proptest::prelude::{Just, Strategy as _};

use super::recorded::{is_recorded_in, replayed};
use super::sample::sampled_for;
use super::{Algorithm, Bounds, EventOf, Exploration, Failure, ScenarioOf, Shuttle, System};
use crate::evidence::stale;
use crate::report::{Replayed, TraceError, TraceFile, counted};

/// The number of random schedules that shuttle tries, apart from those with stalls.
const SCHEDULES: u32 = 10_000;

/// Searches `scenario` with loom, which `explore` runs, up to the first failure.
///
/// # Errors
/// If there is no failure, or if the first is not the one that `file` has recorded.
pub(super) fn explored<A: Algorithm>(
    file: &TraceFile,
    scenario: &ScenarioOf<A>,
    preemptions: Option<usize>,
    explore: &dyn Fn(&Bounds) -> Exploration<A>,
) -> Result<Replayed, TraceError> {
    let bounds = Bounds { preemptions, ..Bounds::default() };
    let seen = explore(&bounds);
    let executions = counted(seen.executions as usize, "execution");
    let extent = if seen.truncated { "the limit".to_owned() } else { bounds.extent() };
    match seen.failure {
        Some(failure) if is_recorded_in(file, &failure) => Ok(replayed::<A>(scenario, &failure)),
        Some(other) => Err(stale(format!("loom first finds another failure: {}", other.what))),
        None => Err(stale(format!("loom finds no failure in {executions} ({extent})"))),
    }
}

/// Searches `scenario` on the implementation `S` with seeded schedules of shuttle.
///
/// # Errors
/// If no schedule has the failure that `file` has recorded.
pub(super) fn sampled<A: Algorithm, S: System<A, Runtime = Shuttle>>(
    file: &TraceFile,
    scenario: &ScenarioOf<A>,
) -> Result<Replayed, TraceError> {
    let is_wanted = |failure: &Failure<EventOf<A>>| is_recorded_in(file, failure);
    let (only, interrupt) = (Just(scenario.clone()).boxed(), AtomicBool::new(false));
    let seen = sampled_for::<A, S, A::Mapping>(&is_wanted, &only, 1, SCHEDULES, &interrupt);
    let Some((_, _, failure)) = seen.failure else {
        let schedules = counted(seen.cases as usize, "random schedule");
        return Err(stale(format!("shuttle does not find the stored failure in {schedules}")));
    };
    Ok(replayed::<A>(scenario, &failure))
}
