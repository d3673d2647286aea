//! The report of a failing run. It always shows an execution that has failed, because a server may
//! not repeat itself.

use std::sync::atomic::Ordering::Relaxed;

use crate::property::Violation;
use crate::run::{Outcome, Record, Run, Script};
use crate::runner::Runner;
use crate::shrink::shrink;
use crate::{Failure, Property};

/// The number of calls after which shrinking stops.
const SHRINKING_CALLS: u64 = 1_000_000;
/// The number of calls after which the smallest run is not repeated any more.
const REPEATING_CALLS: u64 = 100_000;
/// The most executions of one run.
const REPETITIONS: u32 = 10;

/// The executions that follow a violation.
struct Evidence<'a> {
    runner: &'a Runner,
    property: Property,
    /// The report of the latest execution that has broken `property`.
    failure: Failure,
    /// Whether the test demands determinism, and every failing run has failed again so far.
    repeats: bool,
    /// The number of calls in all executions.
    calls: u64,
}

/// Shrinks a run whose `outcome` has this violation, and reports it.
pub(crate) fn explain(
    runner: &Runner,
    run: &Run,
    outcome: &Outcome,
    violation: &Violation,
) -> Failure {
    let (property, failure) = (violation.property, Failure::broken(violation, outcome, run.seed));
    runner.keep(&failure);
    let repeats = runner.demands_determinism.load(Relaxed);
    let mut evidence = Evidence { runner, property, failure, repeats, calls: 0 };
    evidence.repeats = repeats && evidence.record(run).is_some();

    // Shrinking cannot begin until the recorded events have failed once, so they get several tries.
    let mut tries = if evidence.repeats { 1 } else { REPETITIONS };
    let mut fails =
        |run: &Run| (0..tries).find_map(|_| evidence.attempt(run)).inspect(|_| tries = 1);
    let is_long = matches!(run.script, Script::Burst) && property.verdict() == "slow";
    let smallest = if is_long { run.clone() } else { shrink(run, outcome, &mut fails) };
    evidence.conclude(&smallest)
}

impl Evidence<'_> {
    /// Executes a run, and returns its outcome if it breaks the property.
    fn fails(&mut self, run: &Run, record: Record) -> Option<Outcome> {
        let outcome = self.runner.execute(run, record);
        self.calls += self.runner.calls.load(Relaxed);
        (outcome.violation()?.property == self.property).then_some(outcome)
    }

    /// Executes a run with a transcript, which becomes the report if the run fails.
    fn record(&mut self, run: &Run) -> Option<Outcome> {
        let outcome = self.fails(run, Record::Transcript)?;
        self.failure = Failure::broken(outcome.violation()?, &outcome, run.seed);
        self.runner.keep(&self.failure);
        Some(outcome)
    }

    /// Tries a smaller run, unless the budget is spent or the test excludes its size.
    fn attempt(&mut self, run: &Run) -> Option<Outcome> {
        if self.calls >= SHRINKING_CALLS || !self.runner.test.servers.contains(&run.servers) {
            return None;
        }
        if self.repeats {
            // Most attempts pass, and a run is faster without a transcript.
            self.fails(run, Record::Nothing)?;
        }
        let outcome = self.record(run);
        self.repeats &= outcome.is_some();
        outcome
    }

    /// Returns the report. Unless the server repeats itself, it says how often `smallest` fails.
    fn conclude(mut self, smallest: &Run) -> Failure {
        let (limit, mut repetitions, mut failures) = (self.calls + REPEATING_CALLS, 0, 0);
        while repetitions < REPETITIONS && self.calls < limit {
            repetitions += 1;
            failures += u32::from(self.record(smallest).is_some());
            if self.repeats && failures == repetitions {
                return self.failure;
            }
        }
        self.failure.with(&format!(
            "This run failed again in {failures} of {repetitions} repetitions. The replay may pass \
             if the server is not deterministic."
        ))
    }
}
