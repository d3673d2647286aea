//! The reports on a refinement: one on the steps of the system, one on the steps that it leaves
//! out, and a trace of the first failure.

use std::collections::BTreeMap;

use bisim_models::common::Params;
use stateright::Model;

use super::{
    BoundedRefinement, ConcreteAction, ConcreteState, Divergence, Failure, Mismatch, RefinedOf,
    Refinement, refine,
};
use crate::checker::{Cut, Options, Verdict};
use crate::evidence::{ConformReport, Evidence, Fate};
use crate::report::{Trace, TraceFile, count, taken, to_value};

/// A refinement at some bounds, as the evidence of a target.
pub struct Claim<'a, R> {
    /// The target.
    pub target: &'static str,
    /// The name of the system in trace files.
    pub system: &'static str,
    /// The refinement.
    pub refinement: &'a R,
    /// The bounds in words.
    pub scope: String,
    /// The bounds as a trace file keeps them.
    pub params: BTreeMap<String, u32>,
    /// The slug of the seeded bug.
    pub bug: Option<&'static str>,
}

type Found<R> = Divergence<ConcreteState<R>, ConcreteAction<R>>;

impl<'a, R: BoundedRefinement> Claim<'a, R> {
    /// The claim within these bounds.
    pub fn new(refinement: &'a R, params: &Params, bug: Option<&'static str>) -> Self {
        let scope = R::describe(params);
        let (target, system, params) = (R::TARGET, R::SYSTEM, params.to_map());
        Self { target, system, refinement, scope, params, bug }
    }
}

impl<R: Refinement> Claim<'_, R> {
    /// Checks the claim. The first report is on refinement, the second on coverage.
    pub fn reports(&self, options: &Options) -> Vec<ConformReport> {
        let outcome = refine(self.refinement, &on_all_cores(options));
        vec![self.refined(&outcome), self.covered(&outcome)]
    }

    /// Runs the evidence against a system with a bug. An exception that matches nothing does not
    /// kill it: it says that the search saw too little, not that the system is wrong.
    pub fn mutant(&self, evidence: Evidence, options: &Options) -> Fate {
        let outcome = refine(self.refinement, &on_all_cores(options));
        let failed = match evidence {
            Evidence::Covered => outcome.gap.filter(|gap| gap.failure != Failure::IdleException),
            _ => outcome.divergence.or(outcome.violation),
        };
        match failed {
            None => Fate::survived(format!("{} edges", outcome.edges)),
            Some(failed) => self.killed(&failed),
        }
    }

    /// The fate of a mutant that ends in a failure.
    pub fn killed(&self, failed: &Found<R>) -> Fate {
        let by = format!("{}: {}", self.refinement.name(), failed.failure);
        Fate::killed(by, self.trace(failed), self.file(failed))
    }

    /// The report on the steps of the system.
    pub fn refined(&self, outcome: &RefinedOf<R>) -> ConformReport {
        let mut report = self.report(Evidence::Refined, outcome.refined(), outcome.cut);
        report.figure("states", outcome.states);
        report.figure("edges", outcome.edges);
        report.figure("stutters", outcome.stutters);
        report.figure("steps mapped", outcome.steps);
        report.figure("divergences", outcome.divergences);
        report.figure("model states in the image", outcome.image);
        if outcome.violations > 0 {
            report.figure("states that violate a property", outcome.violations);
        }
        report.notes.extend(outcome.vacuous.iter().cloned());
        self.add(&mut report, outcome.divergence.as_ref().or(outcome.violation.as_ref()));
        report
    }

    /// The report on the steps that the system leaves out.
    pub fn covered(&self, outcome: &RefinedOf<R>) -> ConformReport {
        let mut report = self.report(Evidence::Covered, outcome.covered(), outcome.cut);
        let coverage = &outcome.coverage;
        if outcome.cut.is_none() {
            report.figure("pairs", coverage.pairs);
            report.figure("covered", coverage.covered());
            report.figure("at once", coverage.at_once);
            report.figure("after stutters", coverage.after_stutters);
            report.figure("without an explanation", coverage.unexplained + coverage.ambiguous);
        }
        report.notes.extend(coverage.excepted.iter().map(|class| {
            format!("{} pairs: {} ({})", count(class.pairs), class.name, class.reason)
        }));
        self.add(&mut report, outcome.gap.as_ref());
        report
    }

    fn report(&self, evidence: Evidence, verdict: Verdict, cut: Option<Cut>) -> ConformReport {
        let scope = format!("{}, {}", self.refinement.name(), self.scope);
        let mut report = ConformReport::new(self.target, evidence, scope);
        report.verdict = verdict;
        report.exhaustive = cut.is_none();
        report
    }

    /// Adds the failure to a report, if there is one.
    pub fn add(&self, report: &mut ConformReport, failed: Option<&Found<R>>) {
        let Some(failed) = failed else { return };
        report.divergence = Some(match failed.failure {
            Failure::PANIC => failed.explanation.clone(),
            failure => format!("{failure}: {}", failed.explanation),
        });
        report.trace = self.trace(failed);
        report.file = self.file(failed);
    }

    fn trace(&self, failed: &Found<R>) -> Option<Trace> {
        let lane_of = |action: &_| self.refinement.lane_of(action);
        let path = failed.path.as_ref()?;
        let steps = taken(&path.steps, lane_of);
        let trace = Trace::new(self.refinement.lanes(), to_value(&path.initial), steps);
        let endless = !failed.cycle.is_empty();
        Some(if endless { trace.repeating(taken(&failed.cycle, lane_of)) } else { trace })
    }

    fn file(&self, failed: &Found<R>) -> Option<TraceFile> {
        let path = failed.path.as_ref()?;
        let steps = path.steps.iter().chain(&failed.cycle);
        Some(TraceFile {
            schema: TraceFile::SCHEMA,
            target: self.target.to_owned(),
            system: self.system.to_owned(),
            params: self.params.clone(),
            bug: self.bug.map(str::to_owned),
            property: property(self.refinement, failed.failure),
            verdict: Verdict::Violated,
            initial: to_value(&path.initial),
            last: to_value(steps.clone().last().map_or(&path.initial, |(_, state)| state)),
            steps: steps.map(|(action, _)| to_value(action)).collect(),
            cycle: None,
        })
    }
}

/// The same with a thread for each core.
fn on_all_cores(options: &Options) -> Options {
    let workers = std::thread::available_parallelism().map_or(1, usize::from);
    Options { workers, ..options.clone() }
}

/// The property of a trace file that ends in a failure.
pub(super) fn property<R: Refinement>(refinement: &R, failure: Failure) -> String {
    let is_declared = |name| refinement.concrete().properties().iter().any(|p| p.name == name);
    match failure {
        Failure::Property(name) if is_declared(name) => name.to_owned(),
        Failure::Property(check) => format!("{}{check}", Mismatch::PREFIX),
        _ => format!("{}: {failure}", refinement.name()),
    }
}
