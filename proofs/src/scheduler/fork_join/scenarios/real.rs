//! The sampled programs on the production build, with the operating system's threads.

use std::sync::{Arc, Mutex, PoisonError};
use std::thread;

use proptest::strategy::{Strategy as _, ValueTree as _};
use proptest::test_runner::TestRunner;

use super::program::cases;
use super::{Case, Interpreter};
use crate::scheduler::fork_join::mapping::ForkJoinAlgorithm;
use crate::threads::{Event, EventOf, Lockstep, Observer as _, System as _, Tell, What, model_of};

/// Runs `programs` generated fork-join programs on operating system threads, and checks their steps
/// against the model. Only the schedule varies between calls. A lost wake-up blocks this call.
///
/// # Errors
/// Returns a description of the first program with a step that the model does not allow.
///
/// # Panics
/// Panics if a thread of a program panics.
pub fn on_real_threads(programs: u32) -> Result<(), String> {
    let (cases, mut runner) = (cases(), TestRunner::deterministic());
    for _ in 0..programs {
        let case = cases.new_tree(&mut runner).map_err(|why| why.to_string())?.current();
        compare(&case).map_err(|why| format!("{case}: {why}"))?;
    }
    Ok(())
}

fn compare(case: &Case) -> Result<(), String> {
    let model = model_of::<ForkJoinAlgorithm>(std::slice::from_ref(case));
    let model = Arc::new(model.map_err(|why| why.to_string())?);
    let mut lockstep = Lockstep::<ForkJoinAlgorithm>::new(case, model);
    lockstep.begin();
    record(case)?.iter().try_for_each(|event| lockstep.event(event).map_err(|why| why.to_string()))
}

/// Runs a program, and returns its steps in an order that agrees with happens-before.
fn record(case: &Case) -> Result<Vec<EventOf<ForkJoinAlgorithm>>, String> {
    // The executor names its threads.
    let mut lanes = Vec::from_iter((0..case.threads()).map(|client| format!("client {client}")));
    lanes.extend((0..case.setup.workers).map(|worker| format!("worker {worker}")));
    let events = Arc::new(Mutex::new(Vec::new()));
    let (names, told) = (lanes.clone(), Arc::clone(&events));
    let tell: Tell<ForkJoinAlgorithm> = Arc::new(move |_, step| {
        let current = thread::current();
        let thread = names.iter().position(|name| current.name() == Some(name.as_str()));
        let thread = thread.expect("no program is deep enough for a new stack");
        let event = Event { thread, what: What::Step(step) };
        told.lock().unwrap_or_else(PoisonError::into_inner).push(event);
    });
    let system = Interpreter::<bisim::scheduler::Executor>::new(case, &tell);
    thread::scope(|scope| {
        for (client, (calls, name)) in case.calls.iter().zip(lanes).enumerate() {
            let system = &system;
            let body = move || calls.iter().for_each(|call| system.call(client, *call));
            thread::Builder::new().name(name).spawn_scoped(scope, body).expect("it starts");
        }
    });
    system.end(&[])?;
    Ok(std::mem::take(&mut *events.lock().unwrap_or_else(PoisonError::into_inner)))
}
