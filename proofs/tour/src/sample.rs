//! The parts that the six property tests share.

use std::cell::{Cell, RefCell};
use std::collections::BTreeSet;

use bisim_small_proofs::cluster::{Event, MessageName, Route};
use bisim_small_runner::run::{self, Ending};
use proptest::prelude::*;
use proptest::sample::select;
use proptest::test_runner::{Config, RngSeed, TestCaseResult, TestError, TestRunner};

use crate::Verdict;

/// The size of a cluster of Raft or Paxos.
pub(crate) const NODES: usize = 3;

const TOO_LARGE: &str = "undecided: a case has too many threads or schedules for the tour";

/// Returns the runner that `proptest!` uses, with a fixed seed and without a file of regressions.
pub(crate) fn runner(cases: u32) -> TestRunner {
    TestRunner::new(Config {
        rng_seed: RngSeed::Fixed(0),
        failure_persistence: None,
        max_shrink_iters: 10_000,
        ..Config::with_cases(cases)
    })
}

/// Draws the delivery, the loss or the duplication of a message of one of these kinds.
pub(crate) fn network_event(kinds: &'static [&'static str]) -> impl Strategy<Value = Event> {
    let message = (0..NODES, 0..NODES, select(kinds), select(&[0, 0, 0, 1]))
        .prop_map(|(from, to, kind, age)| MessageName { route: Route { from, to, kind }, age });
    (message, 0..10).prop_map(|(message, fate)| match fate {
        0 => Event::Drop(message),
        1 => Event::Duplicate(message),
        _ => Event::Deliver(message),
    })
}

/// Fails with the name of the first invariant that does not hold.
pub(crate) fn all_hold(invariants: Vec<(&str, bool)>) -> Result<(), String> {
    match invariants.iter().find(|(_, holds)| !holds) {
        Some((name, _)) => Err(format!("the invariant \"{name}\" is violated")),
        None => Ok(()),
    }
}

/// The extent of the cases that have passed.
#[derive(Default)]
pub(crate) struct Sample {
    cases: Cell<u32>,
    schedules: Cell<u64>,
    /// The situations that the cases have passed to [`run::reach`].
    reached: RefCell<BTreeSet<&'static str>>,
    /// True once a case has failed by a hang or by its size. To shrink it would take too long.
    stops_shrinking: Cell<bool>,
}

impl Sample {
    /// Runs one case. An error, a panic, a deadlock or a hang fails it, and the sentences that it
    /// has passed to [`run::record`] are then the counterexample.
    pub(crate) fn case(
        &self,
        body: impl FnOnce() -> Result<(), String> + Send + 'static,
    ) -> TestCaseResult {
        if self.stops_shrinking.get() {
            return Ok(());
        }
        let outcome = run::isolated("", false, || body().unwrap_or_else(run::report_violation));
        let coverage = outcome.map_err(|failure| {
            self.stops_shrinking.set(failure.ending != Ending::Violation);
            TestCaseError::fail(match (failure.ending, failure.rule) {
                (Ending::Limit, _) => TOO_LARGE.to_owned(),
                (_, "") => failure.to_string(),
                (_, rule) => format!("{failure}\nbroken rule: {rule}"),
            })
        })?;
        self.cases.update(|cases| cases + 1);
        self.schedules.update(|schedules| schedules + coverage.schedules);
        self.reached.borrow_mut().extend(coverage.reached);
        Ok(())
    }

    /// Describes proptest's result. A sample that has missed one of the `goals` fails.
    pub(crate) fn verdict<T>(self, result: Result<(), TestError<T>>, goals: &[&str]) -> Verdict {
        result.map_err(|(TestError::Fail(why, _) | TestError::Abort(why))| why.to_string())?;
        if let Some(goal) = goals.iter().find(|goal| !self.reached.borrow().contains(*goal)) {
            return Err(format!("vacuous: no case has reached \"{goal}\""));
        }
        let summary = format!("{} cases follow the model", self.cases.get());
        Ok(match self.schedules.get() {
            0 => summary,
            schedules => format!("{summary}, in {schedules} schedules of loom"),
        })
    }
}
