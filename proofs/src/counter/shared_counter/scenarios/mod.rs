//! The counters as systems under test, and the calls that are sampled on them.

use std::marker::PhantomData;

use bisim_models::counter::shared::{Call, Reply, SharedCounter};
use proptest::collection::vec;
use proptest::prelude::Strategy;
use proptest::sample::select;

use super::mapping::counters::{self, BOUND, Counter, Kind, calls};
use super::mapping::{SharedAlgorithm, SharedMapping};
use crate::threads::{
    Absent, Algorithm, Atomic, Check, Loom, Samples, Scenario, Shuttle, System, Tell,
};

/// The model's maximum count for the counters that have no bound. No scenario reaches it.
const UNREACHED: usize = 100;

impl Algorithm for SharedAlgorithm {
    type Model = SharedCounter;
    type Setup = Kind;
    type Call = Call;
    type Outcome = Reply;
    type Step = Atomic;
    type Mapping = SharedMapping;
    type OnLoom = Absent<Loom>;
    type OnShuttle = Explored<Shipped>;

    fn constants(scenarios: &[Scenario<Call, Kind>]) -> Vec<(&'static str, usize)> {
        let threads = scenarios.iter().map(Scenario::threads).max().unwrap_or(1);
        let wraps = scenarios.iter().all(|scenario| scenario.setup.wraps());
        vec![("threads", threads), ("largest", if wraps { UNREACHED } else { BOUND as usize })]
    }

    fn sampled() -> Vec<Samples<Self>> {
        let kinds = select(vec![Kind::Bounded, Kind::Atomic, Kind::Locked, Kind::RwLocked]);
        let threads = vec(vec((0..4_usize, 1..=2_u64), 1..=4), 2..=4);
        let scenarios = (kinds, threads).prop_map(|(setup, threads)| {
            let call = |&(which, amount): &(usize, u64)| calls(setup, amount)[which];
            let calls = threads.iter().map(|own| own.iter().map(call).collect()).collect();
            Scenario { setup, calls }
        });
        let what = "atomic, bounded and locked counters, 2 to 4 threads, 1 to 4 calls each";
        vec![Samples::new(what, scenarios)]
    }
}

/// A factory for counters that run under shuttle: the library's, or mutants.
pub(super) trait Makes: Send + Sync + 'static {
    /// Creates a counter of `kind`. The default has no seeded bug.
    fn make(kind: Kind) -> Box<dyn Counter> {
        counters::explored(kind, BOUND)
    }
}

/// The factory for the library's own counters.
pub(super) struct Shipped;

impl Makes for Shipped {}

/// A counter under shuttle. The model checks every reply.
pub(super) struct Explored<M>(Box<dyn Counter>, PhantomData<M>);

impl<M: Makes> System<SharedAlgorithm> for Explored<M> {
    type Runtime = Shuttle;

    fn new(scenario: &Scenario<Call, Kind>, _: &Tell<SharedAlgorithm>) -> Self {
        Self(M::make(scenario.setup), PhantomData)
    }

    fn call(&self, _thread: usize, call: Call) -> Reply {
        self.0.call(call)
    }

    fn end(self, results: &[(Call, Reply)]) -> Result<(), String> {
        let sum = results.iter().fold(0_u64, |sum, result| match *result {
            (Call::Add(amount), Ok(_)) => sum.wrapping_add(amount),
            (Call::Subtract(amount), Ok(_)) => sum.wrapping_sub(amount),
            _ => sum,
        });
        match self.0.stop() {
            count if count == sum => Ok(()),
            count => Err(Check::Count
                .fails(format_args!("{count} in the end, after calls that add up to {sum}"))),
        }
    }
}
