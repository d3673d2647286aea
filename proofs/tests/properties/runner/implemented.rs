//! The checks of an implementation against its model, at the bounds of the main job.

use std::sync::atomic::AtomicBool;

use bisim_proofs::checker::Verdict;
use bisim_proofs::evidence::{ConformOptions, ConformReport, Evidence, Simulate, Target};
use bisim_proofs::simulation::Simulation;
use libtest_mimic::Completion;

use super::sampling::{Sampling, variables};
use super::{Checked, Failure, Family};

const SEED: u64 = 7;
const CASES: u32 = 300;
/// From this number of cases on, a test samples as `bisim conform` does, with longer schedules.
const FULL: u32 = ConformOptions::FULL_SAMPLE;
/// The seeds of a simulation.
const SEEDS: u32 = 20;

/// The sampled systems that have a test of their own, each with the name of that test.
pub(super) const APART: [(&str, &str); 2] = [("one-step", "one_step"), ("recovery", "recovers")];

fn quick() -> ConformOptions {
    ConformOptions { quick: true, ..ConformOptions::default() }
}

/// Runs one kind of evidence on the systems that have it, as far as the caller reads.
fn reports<'a>(
    target: &'a Target,
    evidence: Evidence,
    options: &'a ConformOptions,
) -> impl Iterator<Item = ConformReport> + 'a {
    let systems = target.systems.iter().filter(move |system| system.evidence().contains(&evidence));
    systems.flat_map(move |system| system.conform_by(evidence, options))
}

/// Returns the reports up to the first violation. The others would show the same bug again.
fn until_violated(reports: impl Iterator<Item = ConformReport>) -> Vec<ConformReport> {
    let mut taken = Vec::new();
    for report in reports {
        taken.push(report);
        if taken.last().is_some_and(|report| report.verdict == Verdict::Violated) {
            break;
        }
    }
    taken
}

/// Checks that there are reports of this kind, and that each of them holds.
pub(super) fn holds(evidence: Evidence, reports: &[ConformReport]) -> Checked {
    let of_kind = || reports.iter().filter(|report| report.evidence == evidence);
    let is_violated = |report: &&ConformReport| report.verdict == Verdict::Violated;
    // A divergence ends the search, which leaves the coverage undecided.
    let cause = |report| reports.iter().find(is_violated).unwrap_or(report);
    let undecided = || of_kind().find(|report| report.verdict != Verdict::Holds).map(cause);
    match of_kind().find(is_violated).or_else(undecided) {
        Some(report) => Err(Failure::of_code(report)),
        None if of_kind().count() == 0 => {
            Err(format!("no implementation ran a check of the kind \"{evidence}\"").into())
        }
        None => Ok(Completion::Completed),
    }
}

/// Samples the systems with one name of [`APART`], or else all others.
pub(super) fn sampled(
    family: &Family,
    target: &Target,
    apart: Option<&str>,
    sampling: Sampling,
) -> Checked {
    let is_full = family.fully_sampled.contains(&target.name()) && apart != Some("recovery");
    let default = if is_full { FULL } else { CASES };
    let (seed, cases) = sampling.or(SEED, default);
    let options = ConformOptions { seed, cases, quick: cases < FULL, ..ConformOptions::default() };
    let systems = target.systems.iter().filter(|system| {
        let own = APART.iter().map(|(name, _)| *name).find(|name| *name == system.name());
        own == apart && system.evidence().contains(&Evidence::Sampled)
    });
    let reports =
        until_violated(systems.flat_map(|system| system.conform_by(Evidence::Sampled, &options)));
    let any = |verdict| reports.iter().any(|report| report.verdict == verdict);
    // The default sample must reach everything. Another one may not, and that is no fault.
    if any(Verdict::Vacuous) && !any(Verdict::Violated) && (seed, cases) != (SEED, default) {
        let vacuous = reports.iter().filter(|report| report.verdict == Verdict::Vacuous);
        let mut missed: Vec<_> = vacuous.flat_map(|report| report.notes.clone()).collect();
        // The check of single steps also lists the bugs that no sample could show.
        missed.retain(|note| !note.starts_with("cannot show"));
        missed.sort();
        missed.dedup();
        let why = format!("no violation, but {}: raise PROPTEST_CASES", missed.join("; "));
        return Ok(Completion::ignored_with(why));
    }
    holds(Evidence::Sampled, &reports)
}

pub(super) fn interleaved(target: &Target) -> Checked {
    holds(Evidence::Interleaved, &until_violated(reports(target, Evidence::Interleaved, &quick())))
}

/// loom notices each weaker memory ordering, or the target lists the reason why it need not.
pub(super) fn orderings(target: &Target) -> Checked {
    let options = ConformOptions { weaken: true, ..quick() };
    holds(
        Evidence::Interleaved,
        &reports(target, Evidence::Interleaved, &options).collect::<Vec<_>>(),
    )
}

/// Searches the state graphs of a target's systems for refinement and coverage.
pub(super) fn edges(target: &Target) -> Vec<ConformReport> {
    let options = quick();
    // With the effort of a full sample, Raft also searches its recommended configuration.
    let thorough = ConformOptions { cases: FULL, ..quick() };
    let of_system = target.systems.iter().flat_map(|system| match system.evidence() {
        [Evidence::Refined, Evidence::Covered] => system.conform(&thorough),
        kinds => {
            let kinds =
                kinds.iter().filter(|kind| [Evidence::Refined, Evidence::Covered].contains(kind));
            kinds.flat_map(|&kind| system.conform_by(kind, &options)).collect()
        }
    });
    of_system.collect()
}

/// Each case of a simulation is one seed.
pub(crate) fn simulated(simulate: Simulate, sampling: Sampling) -> Checked {
    let (first, seeds) = sampling.or(0, SEEDS);
    let seeds = u64::from(seeds - 1).min(u64::MAX - first) + 1;
    let simulation =
        Simulation { lines: usize::MAX, ..Simulation::of(first, seeds, Simulation::NODES) };
    let summary = simulate(&simulation, &AtomicBool::new(false));
    match summary.failed {
        Some(failed) => {
            Err(Failure::of_simulation(&failed).with_variables(variables(failed.seed, 1)))
        }
        None if summary.runs < seeds => {
            Err(format!("the simulation ran only {} of {seeds} seeds", summary.runs).into())
        }
        None => Ok(Completion::Completed),
    }
}
