//! Random schedules as the evidence of a target, and as the check that kills a mutant.

use std::marker::PhantomData;
use std::sync::Arc;

use bisim_models::common::Spec;

use super::{Failed, Sampled, Sampling, Scheduled, sample};
use crate::checker::Verdict;
use crate::cluster::{NodeMutation, Scope};
use crate::evidence::{
    BugOptions, ConformOptions, ConformReport, Conformance, Evidence, Fate, Mutant, Seeded,
};
use crate::refinement::{Claim, Failure, replayed};
use crate::report::{Replayed, TraceError, TraceFile};

/// The length of the longest schedule, in choices.
const LONGEST: usize = 500;

/// The number of schedules within which a bug must show.
const CASES: u32 = 20_000;

/// The shipped nodes, or nodes with a bug, on random schedules.
pub struct Schedules<I: Scheduled>(Option<NodeMutation<I::Node>>, PhantomData<fn() -> I>);

impl<I: Scheduled> Schedules<I> {
    const NAME: &'static str = "nodes on schedules";

    /// The shipped nodes.
    pub fn boxed() -> Box<dyn Conformance> {
        Box::new(Self(None, PhantomData))
    }

    /// Nodes with a bug, which must fail this check.
    pub fn mutant(bug: NodeMutation<I::Node>, check: Failure) -> Mutant {
        Mutant::new(Evidence::Sampled, check.name(), Self(Some(bug), PhantomData))
    }

    fn claim<'a>(failed: &'a Failed<I::Scope, I>, bug: Option<&'static str>) -> Claim<'a, I> {
        let claim = Claim::new(&failed.refinement, &failed.config.params(), bug);
        Claim { system: Self::NAME, ..claim }
    }
}

/// Runs random schedules of the shipped nodes, or of nodes with a bug.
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
        let sampling = Sampling { seed, cases, longest: LONGEST, interrupt };
        let outcome = schedules::<I>(&sampling, None);
        let scope = format!("{}, schedules of up to {LONGEST} choices, seed {seed}", I::SAMPLED);
        let mut report = ConformReport::new(I::Abstract::NAME, Evidence::Sampled, scope);
        figures(&mut report, &outcome);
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
        let sampling = Sampling { seed: 1, cases: CASES, longest: LONGEST, interrupt };
        let outcome = schedules::<I>(&sampling, self.0);
        match &outcome.failed {
            None => Fate::survived(format!("{} schedules", outcome.cases)),
            Some(failed) => Self::claim(failed, Some(slug)).killed(&failed.divergence),
        }
    }

    fn replay(&self, file: &TraceFile) -> Result<Replayed, TraceError> {
        replayed::<I>(self.0, file)
    }
}

/// Adds the counts of a sampled run, and the verdict on one without a failure.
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
}
