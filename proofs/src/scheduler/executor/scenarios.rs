//! The scenarios that are run on the shipped executor: graphs of tasks, panics, and a shutdown that
//! drains or cancels. The model compares its time only in the scenarios where a task shuts down.

use bisim_models::common::{SmallSet, Spec as _};
use bisim_models::scheduler::executor::{Executor, State};
use bisim_shuttle::scheduler::Executor as Shipped;
use proptest::bool::weighted;
use proptest::collection::vec;
use proptest::prelude::{Just, Strategy, any, prop_oneof};

use super::mapping::{ExecutorAlgorithm, ExecutorMapping};
use crate::scheduler::tasks::{
    Call, Outcome, Pool, SHUTS_DOWN, TaskStep, Tasks, lanes, with_shutdown,
};
use crate::threads::{Absent, Algorithm, Loom, Samples, Scenario};

/// Returns the dependency graph: for each task, the set of tasks that it joins.
fn graph(scenario: &Scenario<Call, Pool>) -> Vec<SmallSet> {
    let calls = scenario.calls.iter().flatten();
    let joins = calls.filter_map(|call| match call {
        Call::Submit { joins, .. } => Some(*joins),
        _ => None,
    });
    joins.collect()
}

/// Returns scenarios in which one of the tasks shuts the executor down. That call returns while
/// other tasks are still queued, so the model sees whether they begin after it.
fn shutdown_by_a_task() -> Samples<ExecutorAlgorithm> {
    let scenarios = (1..=2_u8, vec(weighted(0.2), 2..=4), 0..3_u8, any::<bool>(), weighted(0.6));
    let scenarios = scenarios.prop_map(|(workers, panics, closing, cancels, is_late)| {
        let count = panics.len() as u8;
        let tasks = (0..count).map(|task| if task == closing % count { SHUTS_DOWN } else { task });
        let submit = |(task, panics)| Call::Submit { task, joins: SmallSet::default(), panics };
        let submits = tasks.clone().zip(panics).map(submit);
        let client = submits.chain(tasks.map(|task| Call::Join { task })).collect();
        let calls = with_shutdown(vec![client], is_late);
        Scenario { setup: Pool { workers, capacity: 0, cancels }, calls }
    });
    Samples::new("1 or 2 workers, 2 to 4 tasks, shutdowns by a task and by a client", scenarios)
}

impl Algorithm for ExecutorAlgorithm {
    type Model = Executor;
    type Setup = Pool;
    type Call = Call;
    type Outcome = Outcome;
    type Step = TaskStep;
    type Mapping = ExecutorMapping;
    type OnLoom = Absent<Loom>;
    type OnShuttle = Tasks<Shipped>;

    const STALLED_CASES: u32 = 1;

    fn constants(scenarios: &[Scenario<Call, Pool>]) -> Vec<(&'static str, usize)> {
        let tasks = scenarios.iter().map(|scenario| graph(scenario).len()).max();
        let workers = scenarios.iter().map(|scenario| scenario.setup.workers.into()).max();
        vec![("tasks", tasks.unwrap_or(1)), ("workers", workers.unwrap_or(1))]
    }

    /// Returns the initial state that has the scenario's dependency graph.
    fn initial(model: &Executor, scenario: &Scenario<Call, Pool>) -> Option<State> {
        let graph = graph(scenario);
        model.initial().into_iter().find(|state| state.joins == graph)
    }

    fn lanes(scenario: &Scenario<Call, Pool>) -> Vec<String> {
        lanes(scenario)
    }

    /// One client submits one to four tasks. Each is joined by a later task or by the client.
    fn sampled() -> Vec<Samples<Self>> {
        let tasks = vec((0..8_usize, prop_oneof![4 => Just(false), 1 => Just(true)]), 1..=4);
        let scenarios = (1..=2_u8, tasks, any::<bool>(), weighted(0.25));
        let scenarios = scenarios.prop_map(|(workers, tasks, cancels, is_late)| {
            let mut joins = vec![Vec::new(); tasks.len()];
            let mut left = Vec::new();
            for (task, (after, _)) in tasks.iter().enumerate() {
                // `after` picks the later task that joins this one. Out of range, the client does.
                match joins.get_mut(task + 1 + after / 2) {
                    Some(joining) => joining.push(task),
                    None => left.push(Call::Join { task: task as u8 }),
                }
            }
            let submits = (0..).zip(joins).zip(&tasks).map(|((task, joins), (_, panics))| {
                Call::Submit { task, joins: joins.into_iter().collect(), panics: *panics }
            });
            let calls = with_shutdown(vec![submits.chain(left).collect()], is_late);
            Scenario { setup: Pool { workers, capacity: 0, cancels }, calls }
        });
        let what = "1 or 2 workers, graphs of 1 to 4 tasks, panics, a shutdown that the \
                    model takes only after the last call";
        vec![Samples::new(what, scenarios), shutdown_by_a_task()]
    }
}
