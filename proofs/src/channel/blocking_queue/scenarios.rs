//! The library's blocking queue as a system under test, and the scenarios that are run on it.

use bisim_models::channel::blocking_queue::{BlockingQueue, ThreadId};
use proptest::collection::vec;
use proptest::prelude::Strategy;
use serde::{Deserialize, Serialize};

use super::mapping::{Call, QueueAlgorithm, QueueMapping};
use crate::threads::{
    Algorithm, Atomic, Check, Compared, Group, Loom, Samples, Scenario, Setup, Shuttle, System,
    Tell,
};

/// The capacity of the buffer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Capacity(pub(super) usize);

impl Default for Capacity {
    fn default() -> Self {
        Self(1)
    }
}

impl Setup for Capacity {
    fn describe(&self) -> String {
        format!("capacity {}", self.0)
    }
}

pub(super) type Script = Scenario<Call, Capacity>;

/// Returns a scenario in which producer `i` makes `puts[i]` calls, and consumer `i` `gets[i]`.
pub(super) fn script(capacity: usize, puts: &[usize], gets: &[usize]) -> Script {
    let producers = puts.iter().map(|calls| vec![Call::Put; *calls]);
    let consumers = gets.iter().map(|calls| vec![Call::Get; *calls]);
    Scenario { setup: Capacity(capacity), calls: producers.chain(consumers).collect() }
}

impl Algorithm for QueueAlgorithm {
    type Model = BlockingQueue;
    type Setup = Capacity;
    type Call = Call;
    /// The value that was put or received.
    type Outcome = ThreadId;
    type Step = Atomic;
    type Mapping = QueueMapping;
    type OnLoom = bisim_loom::channel::BlockingQueue<ThreadId>;
    type OnShuttle = bisim_shuttle::channel::BlockingQueue<ThreadId>;

    const SOURCE: &'static str = "channel/blocking_queue.rs";
    const STALLED_CASES: u32 = 3;

    fn constants(scenarios: &[Script]) -> Vec<(&'static str, usize)> {
        let Some(Scenario { setup, calls }) = scenarios.first() else { return Vec::new() };
        let producers = calls.iter().filter(|calls| calls.contains(&Call::Put)).count();
        vec![
            ("producers", producers),
            ("consumers", calls.len() - producers),
            ("capacity", setup.0),
        ]
    }

    /// Puts each scenario in its own group, because each needs different model parameters.
    fn groups(quick: bool) -> Vec<Group<Self>> {
        let bounded = [
            ("two values", script(1, &[2], &[2])),
            ("two consumers", script(1, &[2], &[1, 1])),
            ("two producers", script(1, &[1, 1], &[2])),
            ("capacity 2", script(2, &[3], &[3])),
        ];
        let preemptions = if quick { 2 } else { 3 };
        let bounded = bounded.map(|(name, it)| Group::new(name, vec![it]).bounded(preemptions));
        let whole = (!quick).then(|| Group::new("one value", vec![script(1, &[1], &[1])]));
        whole.into_iter().chain(bounded).map(|group| group.compared(Compared::Steps)).collect()
    }

    fn sampled() -> Vec<Samples<Self>> {
        let parts = (1..=3_usize, vec(1..=3_usize, 1..=3), 1..=3_usize);
        let scenarios = parts.prop_map(|(capacity, puts, consumers)| {
            let values: usize = puts.iter().sum();
            let gets: Vec<_> = (0..consumers).map(|i| (values + i) / consumers).collect();
            script(capacity, &puts, &gets)
        });
        vec![Samples::new("1 to 3 producers and consumers, capacity 1 to 3", scenarios)]
    }
}

/// Checks that the consumers have received the values that the producers have put.
pub(super) fn each_value_once(results: &[(Call, ThreadId)]) -> Result<(), String> {
    let [put, received] = [Call::Put, Call::Get].map(|kind| {
        let of_kind = results.iter().filter(|(call, _)| *call == kind);
        let mut values: Vec<_> = of_kind.map(|(_, value)| *value).collect();
        values.sort_unstable();
        values
    });
    if put == received {
        Ok(())
    } else {
        Err(Check::Values.fails(format_args!("{put:?} put, {received:?} received")))
    }
}

macro_rules! shipped {
    ($copy:ident, $runtime:ident) => {
        impl System<QueueAlgorithm> for $copy::channel::BlockingQueue<ThreadId> {
            type Runtime = $runtime;

            fn new(scenario: &Script, _: &Tell<QueueAlgorithm>) -> Self {
                Self::new(scenario.setup.0)
            }

            fn call(&self, thread: usize, call: Call) -> ThreadId {
                if call == Call::Get {
                    return self.get();
                }
                self.put(thread as ThreadId);
                thread as ThreadId
            }

            fn end(self, results: &[(Call, ThreadId)]) -> Result<(), String> {
                each_value_once(results)
            }
        }
    };
}

shipped!(bisim_loom, Loom);
shipped!(bisim_shuttle, Shuttle);
