//! Exhaustive exploration of thread interleavings and C11 memory orderings, with loom.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use bisim_loom::sync::probe::{self, Weakening};

use super::failure::catch;
use super::recorder::{Record, Shared};
use super::run::run;
use super::{
    Algorithm, Bounds, EventOf, Failure, Loom, Observer, Runtime as _, ScenarioOf, System, Taken,
    Tally,
};

/// The result of exploring the interleavings of one scenario with loom.
#[derive(Debug)]
pub struct Exploration<A: Algorithm> {
    /// The number of executions that were started.
    pub executions: u64,
    /// Whether all interleavings of the scenario ran, and passed.
    pub exhaustive: bool,
    /// Whether the limit on executions or an interrupt ended the exploration.
    pub truncated: bool,
    /// The first execution that failed, if any. The exploration stops there.
    pub failure: Option<Failure<EventOf<A>>>,
    /// The numbers of executions and steps that were compared with the model.
    pub tally: Tally,
    /// The (state, action) pairs of the model that some execution took.
    pub taken: Taken<A>,
}

/// The panic message that stops loom when the interrupt flag is set.
const INTERRUPTED: &str = "the run was interrupted";

/// Runs the interleavings of `scenario` with loom, within `bounds`, until one fails.
///
/// `weakening`, if given, replaces one memory ordering in the code. `observer` receives each event.
pub fn explore<A: Algorithm, S: System<A, Runtime = Loom>>(
    scenario: &ScenarioOf<A>,
    bounds: &Bounds,
    weakening: Option<Weakening>,
    observer: impl Observer<A> + 'static,
) -> Exploration<A> {
    explore_runs(scenario, bounds, weakening, Box::new(observer), run::<A, S>)
}

/// Explores `scenario`, calling `run` for each execution. `run` is a function pointer so that this
/// code is compiled once for each algorithm, and not again for each mutant.
fn explore_runs<A: Algorithm>(
    scenario: &ScenarioOf<A>,
    bounds: &Bounds,
    weakening: Option<Weakening>,
    observer: Box<dyn Observer<A>>,
    run: fn(&ScenarioOf<A>, &Shared<A>),
) -> Exploration<A> {
    let recorder = Shared::new(observer);
    let _running = recorder.running(scenario);
    let (scenario, shared) = (scenario.clone(), recorder.clone());
    let result = check(bounds, weakening, Box::new(move || run(&scenario, &shared)));
    let Record { executions, events, wrong, tally, taken } = recorder.finish();
    let interrupted = result.as_ref().is_err_and(|what| what == INTERRUPTED);
    let failure = result.err().filter(|_| !interrupted).map(|what| Failure {
        what: wrong.unwrap_or(what),
        execution: executions,
        events,
    });
    let bounded = failure.is_none() && executions >= bounds.executions;
    let exhaustive = failure.is_none() && !interrupted && !bounded && bounds.preemptions.is_none();
    let truncated = interrupted || bounded;
    Exploration { executions, exhaustive, truncated, failure, tally, taken }
}

/// Runs `body` in all interleavings within the bounds.
fn check(
    bounds: &Bounds,
    weakening: Option<Weakening>,
    body: Box<dyn Fn() + Send + Sync>,
) -> Result<(), String> {
    let mut builder = loom::model::Builder::new();
    // Override the limits that loom reads from the environment, so that results are repeatable.
    // Loom tests its limits only at checkpoints, so make every execution a checkpoint.
    builder.max_duration = None;
    builder.checkpoint_file = None;
    builder.checkpoint_interval = 1;
    builder.max_branches = 10_000;
    builder.preemption_bound = bounds.preemptions;
    // Add 1, because loom stops before it runs execution number `max_permutations`.
    builder.max_permutations =
        usize::try_from(bounds.executions).ok().map(|most| most.saturating_add(1));
    let interrupt = Arc::clone(&bounds.interrupt);
    let body = move || {
        assert!(!interrupt.load(Ordering::Relaxed), "{INTERRUPTED}");
        body();
    };
    probe::weaken(weakening);
    let result = catch(Box::new(move || builder.check(body)));
    probe::weaken(None);
    Loom::end();
    result
}
