//! The seeded bugs of a target.

use std::collections::BTreeSet;

use bisim_models::common::Preset;
use bisim_proofs::checker::Verdict;
use bisim_proofs::evidence::{BugOptions, Mutant, Target};
use bisim_proofs::report::TraceFile;
use libtest_mimic::Completion;

use super::{Checked, Family};

/// Mutants, each with the slug of its bug.
type Mutants = Vec<(&'static str, &'static Mutant)>;

/// Returns the mutants of `cargo test`, and those that are left to `.ci/deep`. In a slow family,
/// the former are the first mutant of each kind of evidence.
pub(super) fn of(family: &Family, target: &'static Target) -> (Mutants, Mutants) {
    let mut kinds = BTreeSet::new();
    let is_slow = family.has_slow_mutants && !family.quick_targets.contains(&target.name());
    let all =
        target.bugs.iter().flat_map(|bug| bug.mutants.iter().map(|mutant| (bug.slug, mutant)));
    all.partition(|(slug, mutant)| {
        mutant.from == Preset::Quick
            && !family.slow_bugs.contains(slug)
            && (kinds.insert(mutant.evidence) || !is_slow)
    })
}

pub(super) fn killed(target: &Target, mutants: &Mutants) -> Checked {
    if mutants.is_empty() {
        return Err(format!(
            "{}/bugs.rs has no mutant for the quick preset: add one",
            target.proofs()
        )
        .into());
    }
    for (slug, mutant) in mutants {
        kill(target, slug, mutant).map_err(|why| format!("{slug} {}: {why}", mutant.evidence))?;
    }
    Ok(Completion::Completed)
}

/// The check that is meant for a mutant kills it. Its trace replays, and shows nothing on the
/// system without the bug.
fn kill(target: &Target, slug: &'static str, mutant: &Mutant) -> Result<(), String> {
    let fate = mutant.run(slug, &BugOptions { preset: mutant.from, ..BugOptions::default() });
    if !mutant.is_killed(&fate) {
        return Err(format!(
            "the check \"{}\" must kill the mutant, but the result is: {}",
            mutant.check, fate.by
        ));
    }
    let Some((file, trace)) = fate.file.zip(fate.trace) else { return Ok(()) };
    let replayed =
        target.replay(&file).map_err(|why| format!("the mutant's trace does not replay: {why}"))?;
    if (replayed.verdict, &replayed.trace) != (Verdict::Violated, &trace) {
        return Err(format!(
            "replaying the mutant's trace gives a different run, with the verdict {}",
            replayed.verdict
        ));
    }
    if mutant.system.model().is_none() && replayed.why.is_none() {
        return Err("the replay of the mutant's trace gives no reason".to_owned());
    }
    match target.replay(&TraceFile { bug: None, ..file }) {
        Ok(right) if right.verdict == Verdict::Violated => {
            Err("the mutant's trace also fails without the injected bug".to_owned())
        }
        _ => Ok(()),
    }
}
