//! The runs of one test, up to the first failure.

use std::sync::atomic::Ordering::Relaxed;

use fastrand::Rng;

use crate::property::Stop;
use crate::report::{Kind, USUAL_CAUSES};
use crate::run::{Outcome, Record, Run, Script};
use crate::runner::Runner;
use crate::{Failure, Property, Summary, Test, evidence};

/// Executes the first election, the random runs and a burst of commands.
pub(crate) fn search(runner: &Runner) -> Result<Summary, Failure> {
    let first = runner.status().run.clone();
    check(runner, &first, true)?;

    let mut seed = runner.test.seed;
    for number in 0..runner.test.runs {
        let mut rng = Rng::with_seed(!seed);
        let run = Run { seed, servers: draw_size(&runner.test, &mut rng), script: Script::Random };
        let outcome = check(runner, &run, number < 10 || number % 100 == 0)?;
        let summary = &mut runner.status().summary;
        summary.runs += 1;
        summary.events += outcome.events.len() as u64;
        summary.elections += outcome.elections;
        summary.commands += outcome.commands;
        summary.tally.merge(&outcome.tally);
        summary.is_raft |= outcome.views.iter().any(|view| view.term.is_some());
        seed = rng.u64(..1_000_000_000_000);
    }
    if runner.test.checks(Property::Progress) {
        check(runner, &Run { seed: runner.test.seed, script: Script::Burst, ..first }, false)?;
    }

    let summary = runner.status().summary.clone();
    let lack = match (summary.elections, summary.commands) {
        (0, _) => "no server became leader",
        (_, 0) => "no command was committed",
        _ => {
            let vacuity = summary.tally.vacuity(&runner.test);
            return vacuity.map_or(Ok(summary), |text| Err(Failure::new(Kind::Vacuous, text)));
        }
    };
    let runs = summary.runs;
    let text = format!(
        "vacuous: {lack} in {runs} runs, so the test shows nothing; check the state that the \
         server reports, or raise the number of runs"
    );
    Err(Failure::new(Kind::Vacuous, text))
}

/// Draws a number of servers. Few bugs need an even number, and fewer still a single server.
fn draw_size(test: &Test, rng: &mut Rng) -> usize {
    let weights = [1, 3, 35, 6, 55];
    let sizes = test.servers.clone().flat_map(|size| vec![size; weights[size - 1]]);
    rng.choice(sizes.collect::<Vec<_>>()).expect("the range is not empty")
}

/// Executes a run, and a second time for comparison if it `is_compared`.
fn check(runner: &Runner, run: &Run, is_compared: bool) -> Result<Outcome, Failure> {
    if !runner.demands_determinism.load(Relaxed) {
        // A failure may never happen again.
        return check_once(runner, run, Record::Transcript);
    } else if !is_compared {
        return check_once(runner, run, Record::Nothing);
    }
    let outcome = check_once(runner, run, Record::TranscriptAndDigest)?;
    if outcome.waives_determinism {
        return Ok(outcome);
    }
    match check_once(runner, run, Record::TranscriptAndDigest) {
        Ok(again) if again.digest == outcome.digest => Ok(outcome),
        Ok(_) => Err(Failure::nondeterministic(run.seed)),
        Err(failure) if failure.property().is_none() => Err(failure),
        Err(failure) => Err(failure.with(&format!(
            "This seed has passed once, so the server does not repeat itself. {USUAL_CAUSES}"
        ))),
    }
}

fn check_once(runner: &Runner, run: &Run, record: Record) -> Result<Outcome, Failure> {
    let outcome = runner.execute(run, record);
    runner.demands_determinism.fetch_and(!outcome.waives_determinism, Relaxed);
    if matches!(run.script, Script::FirstElection) {
        // If this run has failed, shrinking needs waits that are long enough for an election.
        runner.status().timing = outcome.timing;
    }
    match &outcome.stop {
        Some(Stop::Unusable(why)) => Err(Failure::unusable(why.clone())),
        Some(Stop::Broken(violation)) if runner.test.checks(violation.property) => {
            Err(evidence::explain(runner, run, &outcome, violation))
        }
        _ => Ok(outcome),
    }
}
