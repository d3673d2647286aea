//! Testing on random schedules, wrapped as a conformance check and as the check of a mutant.

use std::any::Any;
use std::marker::PhantomData;
use std::sync::Arc;

use bisim_models::common::Spec;

use super::run::sample_for;
use super::{Failed, LONGEST, Sampled, Sampling, Scheduled, sample};
use crate::checker::Verdict;
use crate::cluster::{NodeMutation, SITUATION, Scope};
use crate::evidence::{
    BugOptions, ConformOptions, ConformReport, Conformance, Evidence, Fate, Mutant, Seeded,
};
use crate::refinement::{Claim, Failure, replayed};
use crate::report::{Replayed, TraceError, TraceFile};

/// The number of schedules in a full sample, which is vacuous if it misses a coverage goal.
pub(super) const FULL: u64 = ConformOptions::FULL_SAMPLE as u64;

/// The number of schedules to which a full sample is extended while it misses a coverage goal.
const PATIENCE: u32 = 10_000;

/// The number of schedules after which an undetected mutant counts as survived.
const CASES: u32 = 20_000;

/// The check that runs a cluster, with or without a seeded bug, against its model on random
/// schedules.
pub struct Schedules<I: Scheduled>(
    Option<(NodeMutation<I::Node>, Failure)>,
    PhantomData<fn() -> I>,
);

impl<I: Scheduled> Schedules<I> {
    const NAME: &'static str = I::TRACED_AS;

    /// Returns the random-schedule check of the unmodified implementation, for `Target::systems`.
    pub fn boxed() -> Box<dyn Conformance> {
        Box::new(Self(None, PhantomData))
    }

    /// Creates a mutant with `bug` that must fail `check` on some random schedule.
    pub fn mutant(bug: NodeMutation<I::Node>, check: Failure) -> Mutant {
        Mutant::new(Evidence::Sampled, check.name(), Self(Some((bug, check)), PhantomData))
    }

    fn claim<'a>(failed: &'a Failed<I::Scope, I>, bug: Option<&'static str>) -> Claim<'a, I> {
        let claim = Claim::new(&failed.refinement, &failed.config.params(), bug);
        Claim { system: Self::NAME, ..claim }
    }
}

/// Checks the cluster `I` against its model on random schedules, with `bug` seeded if given.
pub fn schedules<I: Scheduled>(
    sampling: &Sampling,
    bug: Option<NodeMutation<I::Node>>,
) -> Sampled<I::Scope, I> {
    sample(sampling, I::scopes(), |scope| I::new(*scope, bug))
}

impl<I: Scheduled> Conformance for Schedules<I> {
    fn name(&self) -> &'static str {
        Self::NAME
    }

    fn evidence(&self) -> &'static [Evidence] {
        &[Evidence::Sampled]
    }

    fn conform(&self, options: &ConformOptions) -> Vec<ConformReport> {
        if options.exhaustive || options.weaken {
            return Vec::new();
        }
        let (seed, cases) = (options.seed, options.cases);
        let interrupt = Arc::clone(&options.interrupt);
        let longest = if options.quick { I::LONGEST.min(LONGEST) } else { I::LONGEST };
        let sampling = Sampling { seed, cases, longest, interrupt };
        let patience = if options.quick || u64::from(cases) < FULL { 0 } else { PATIENCE };
        let (outcome, reached) =
            sample_for(None, &sampling, patience, I::scopes(), |scope| I::new(*scope, None));
        let scope =
            format!("{}, schedules of up to {longest} random choices, seed {seed}", I::SAMPLED);
        let mut report = ConformReport::new(I::Abstract::NAME, Evidence::Sampled, scope);
        figures(&mut report, &outcome);
        situations::<I>(&mut report, &reached, outcome.cases, options.quick);
        if let Some(failed) = &outcome.failed {
            report.verdict = Verdict::Violated;
            Self::claim(failed, None).add(&mut report, Some(&failed.divergence));
        }
        vec![report]
    }

    fn replay(&self, file: &TraceFile) -> Result<Replayed, TraceError> {
        replayed::<I>(None, file)
    }
}

impl<I: Scheduled> Seeded for Schedules<I> {
    fn name(&self) -> &'static str {
        Self::NAME
    }

    fn run(&self, slug: &'static str, options: &BugOptions) -> Fate {
        let interrupt = Arc::clone(&options.interrupt);
        let sampling = Sampling { seed: 1, cases: CASES, longest: I::LONGEST, interrupt };
        let (bug, check) = self.0.unzip();
        let (outcome, _) =
            sample_for(check, &sampling, 0, I::scopes(), |scope| I::new(*scope, bug));
        match &outcome.failed {
            None => Fate::survived(format!("{} schedules", outcome.cases)),
            Some(failed) => Self::claim(failed, Some(slug)).killed(&failed.divergence),
        }
    }

    fn replay(&self, file: &TraceFile) -> Result<Replayed, TraceError> {
        replayed::<I>(self.0.map(|(bug, _)| bug), file)
    }

    fn mutation(&self) -> Option<&dyn Any> {
        Some(&self.0.as_ref()?.0)
    }
}

/// Adds the statistics of `outcome` to `report`, and sets the verdict that applies if none failed.
fn figures<I: Scheduled>(report: &mut ConformReport, outcome: &Sampled<I::Scope, I>) {
    report.figure("cases", outcome.cases);
    report.figure("edges", outcome.edges);
    report.figure("steps mapped", outcome.steps);
    for (name, count) in &outcome.kinds {
        report.figure(*name, *count);
    }
    report.figure(format!("cases in which {}", I::DONE), outcome.done);
    report.figure("divergences", u32::from(outcome.failed.is_some()));
    let actions = outcome.actions.iter().zip(&outcome.has);
    let dead = actions.filter(|(action, has)| **has && action.taken == 0).map(|(action, _)| action);
    let dead: Vec<_> = dead.collect();
    report.verdict = match (outcome.interrupted, dead.is_empty() && outcome.done > 0) {
        (true, _) => Verdict::Truncated,
        (false, true) => Verdict::Holds,
        (false, false) => Verdict::Vacuous,
    };
    report.notes.extend(dead.iter().map(|action| format!("{} is never taken", action.name)));
    if report.verdict == Verdict::Vacuous && outcome.done == 0 {
        report.notes.push(format!("there is no case in which {}", I::DONE));
    }
}

/// Reports how many cases reached each coverage goal. A full sample that misses one is vacuous.
fn situations<I: Scheduled>(report: &mut ConformReport, reached: &[u64], cases: u64, quick: bool) {
    if reached.is_empty() {
        return;
    }
    let some = reached.iter().filter(|count| **count > 0).count();
    report.figure("situations reached", format!("{some} of {}", reached.len()));
    if quick {
        return;
    }
    for (situation, count) in I::situations().iter().zip(reached) {
        report.figure(format!("{SITUATION}{}", situation.name), *count);
    }
    if some < reached.len() && cases >= FULL && report.verdict == Verdict::Holds {
        report.verdict = Verdict::Vacuous;
        let missed = I::situations().into_iter().zip(reached).filter(|(_, count)| **count == 0);
        report.notes.extend(missed.map(|(it, _)| format!("\"{}\" is never reached", it.name)));
    }
}
