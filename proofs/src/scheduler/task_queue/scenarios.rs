//! The scenarios that are run on the library's task queue.

use bisim_models::common::SmallSet;
use bisim_models::scheduler::task_queue::TaskQueue;
use bisim_shuttle::scheduler::TaskQueue as Shipped;
use proptest::bool::weighted;
use proptest::collection::vec;
use proptest::prelude::{Just, Strategy, any, prop_oneof};

use super::mapping::{QueueAlgorithm, QueueMapping};
use crate::scheduler::tasks::{
    BLOCKS, Call, Outcome, Pool, SHUTS_DOWN, TaskStep, Tasks, lanes, with_shutdown,
};
use crate::threads::{Absent, Algorithm, Loom, Samples, Scenario};

impl Algorithm for QueueAlgorithm {
    type Model = TaskQueue;
    type Setup = Pool;
    type Call = Call;
    type Outcome = Outcome;
    type Step = TaskStep;
    type Mapping = QueueMapping;
    type OnLoom = Absent<Loom>;
    type OnShuttle = Tasks<Shipped>;

    fn constants(scenarios: &[Scenario<Call, Pool>]) -> Vec<(&'static str, usize)> {
        let calls = |scenario: &Scenario<Call, Pool>| scenario.calls.concat();
        let submits = |call: &Call| matches!(call, Call::Submit { .. });
        let tasks = scenarios.iter().map(|s| calls(s).into_iter().filter(submits).count()).max();
        let executors = scenarios.iter().map(|s| s.setup.workers.into()).max();
        let capacity = scenarios.iter().map(|s| s.setup.capacity.into()).max();
        vec![
            ("tasks", tasks.unwrap_or(1)),
            ("executors", executors.unwrap_or(1)),
            ("capacity", capacity.unwrap_or(1)),
        ]
    }

    fn lanes(scenario: &Scenario<Call, Pool>) -> Vec<String> {
        lanes(scenario)
    }

    fn sampled() -> Vec<Samples<Self>> {
        let plain = (1..=2_u8, any::<bool>()).prop_map(|(workers, late)| (workers, late, None));
        let inside = (1..=2_u8, weighted(0.8), 0..3_usize)
            .prop_map(|(workers, is_late, at)| (workers, is_late, Some((SHUTS_DOWN, at))));
        let blocking = Just((2, true, Some((BLOCKS, 0))));
        let what = "1 or 2 executors, 1 or 2 clients with 1 to 3 tasks each, panics, a shutdown at \
                    any time";
        let special = "a task that shuts its own queue down, or waits until another has begun";
        vec![
            Samples::new(what, scenarios(plain)),
            Samples::new(special, scenarios(prop_oneof![3 => inside, 1 => blocking])),
        ]
    }
}

/// A scenario's number of executors, whether the first client shuts down after its other calls, and
/// an optional special task (`SHUTS_DOWN` or `BLOCKS`) with its position among that client's tasks.
type Shape = (u8, bool, Option<(u8, usize)>);

/// Returns scenarios in which each client submits its tasks and then joins them.
fn scenarios(shapes: impl Strategy<Value = Shape>) -> impl Strategy<Value = Scenario<Call, Pool>> {
    let clients = vec(vec(weighted(0.2), 1..=3), 1..=2);
    let scenarios = (shapes, 1..=2_u8, clients, any::<bool>());
    scenarios.prop_map(|((workers, is_late, mut special), capacity, clients, cancels)| {
        let mut next = 0..;
        let client = |panics: Vec<bool>| {
            let mut tasks: Vec<_> = panics.into_iter().zip(next.by_ref()).collect();
            if let Some((task, at)) = special.take() {
                tasks.insert(at.min(tasks.len()), (false, task));
            }
            let joins = SmallSet::default();
            let submit = |&(panics, task): &_| Call::Submit { task, joins, panics };
            let join = |&(_, task): &_| Call::Join { task };
            tasks.iter().map(submit).chain(tasks.iter().map(join)).collect()
        };
        let calls = with_shutdown(clients.into_iter().map(client).collect(), is_late);
        Scenario { setup: Pool { workers, capacity, cancels }, calls }
    })
}
