//! Failed runs as trace files, and trace files run again.

use std::sync::Arc;

use bisim_models::common::Spec;
use serde::{Deserialize, Serialize};

use super::counterexample::trace_to;
use super::{Algorithm, Bounds, Choices, EventOf, Failure, Lockstep, ScenarioOf, model_of};
use crate::checker::Verdict;
use crate::evidence::stale;
use crate::report::{Replayed, TraceError, TraceFile, to_value};

/// The interleavings of a scenario that ran.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Schedule {
    /// Those of loom, in its order, up to this execution.
    Explored {
        /// The bound on preemptions.
        preemptions: Option<usize>,
        /// The number of the execution that failed.
        execution: u64,
        /// True if the model took each step.
        compared: bool,
    },
    /// The one that the choices make, under shuttle, beside the model.
    Chosen(Choices),
}

/// A run that failed, with all that a trace file needs to run it again.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Recorded<S> {
    /// The calls of each thread.
    pub scenario: S,
    /// The interleavings.
    pub schedule: Schedule,
}

impl<S: Serialize> Recorded<S> {
    /// The failed run as a trace file.
    pub(super) fn file<A: Algorithm>(
        &self,
        bug: Option<&str>,
        failure: &Failure<EventOf<A>>,
    ) -> TraceFile {
        TraceFile {
            schema: TraceFile::SCHEMA,
            target: A::Model::NAME.to_owned(),
            system: A::NAME.to_owned(),
            params: Default::default(),
            bug: bug.map(str::to_owned),
            property: failure.check().to_owned(),
            verdict: Verdict::Violated,
            initial: to_value(self),
            steps: failure.events.iter().map(to_value).collect(),
            last: to_value(&failure.what),
            cycle: None,
        }
    }
}

/// A run and a model for it.
pub(super) type Runnable<A> = (Recorded<ScenarioOf<A>>, Arc<<A as Algorithm>::Model>);

/// The run of a trace file, and a model for it.
///
/// # Errors
/// When the file holds no run, or one that no explorer would make.
pub(super) fn read<A: Algorithm>(file: &TraceFile) -> Result<Runnable<A>, TraceError> {
    let recorded: Recorded<ScenarioOf<A>> = serde_json::from_value(file.initial.clone())
        .map_err(|why| stale(format!("the run cannot be read: {why}")))?;
    let scenario = &recorded.scenario;
    let threads = A::lanes(scenario).len();
    if scenario.rounds() == 0 || threads >= loom::MAX_THREADS + 4 {
        return Err(stale("no explorer runs such a scenario"));
    }
    if let Schedule::Explored { preemptions, execution, .. } = recorded.schedule {
        if threads >= loom::MAX_THREADS {
            return Err(stale(format!("loom does not run {threads} threads")));
        }
        if execution == 0 || execution > Bounds::default().executions {
            return Err(stale(format!("no exploration comes to execution {execution}")));
        }
        // The type in which loom counts.
        if preemptions.is_some_and(|most| u8::try_from(most).is_err()) {
            return Err(stale("loom does not bound preemptions so high"));
        }
    }
    let model = model_of::<A>(std::slice::from_ref(scenario));
    let model = model.map_err(|why| stale(format!("the model has no room for the run: {why}")))?;
    Ok((recorded, Arc::new(model)))
}

/// Compares the failure of a run with that of its trace file.
///
/// # Errors
/// When the run does not fail any more, fails in another way, or takes other steps.
pub(super) fn compare<A: Algorithm>(
    file: &TraceFile,
    scenario: &ScenarioOf<A>,
    failure: Option<Failure<EventOf<A>>>,
) -> Result<Replayed, TraceError> {
    let failure = failure.ok_or_else(|| stale("the run does not fail any more"))?;
    let is_old = file.has_old_internals();
    if failure.check() != file.property || !is_old && to_value(&failure.what) != file.last {
        return Err(stale(format!("the run now fails in another way: {}", failure.what)));
    }
    let events: Vec<_> = failure.events.iter().map(to_value).collect();
    if !is_old && events != file.steps {
        let same = events.iter().zip(&file.steps).take_while(|(new, old)| new == old).count();
        return Err(stale(format!("step {} is another one now", same + 1)));
    }
    Ok(Replayed::new(Verdict::Violated, trace_to::<A>(scenario, &failure)))
}

/// An observer that compares a run with its model.
pub(super) fn lockstep<A: Algorithm>(
    scenario: &ScenarioOf<A>,
    model: &Arc<A::Model>,
) -> Lockstep<A> {
    Lockstep::new(scenario, Arc::clone(model))
}
