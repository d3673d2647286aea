//! The reports of a refinement check: one on the system's transitions, and one on its coverage of
//! the model's actions. Each includes the counterexample of its first failure.

use std::collections::BTreeMap;

use bisim_models::common::{Params, Spec};
use stateright::Model;

use super::{
    BoundedRefinement, ConcreteAction, ConcreteState, Divergence, Failure, Mismatch, RefinedOf,
    RefinedPath, Refinement, refine,
};
use crate::annotations::{self, model_step};
use crate::checker::{Cut, Options, Verdict};
use crate::evidence::{ConformReport, Evidence, Fate};
use crate::panics::guarded;
use crate::report::{Annotation, RunKind, Trace, TraceFile, count, taken, to_value};

/// A refinement at fixed bounds, with the names needed to write its reports and trace files.
pub struct Claim<'a, R> {
    /// The name of the algorithm that the check belongs to.
    pub target: &'static str,
    /// The name that identifies the concrete system in trace files.
    pub system: &'static str,
    /// The refinement to check.
    pub refinement: &'a R,
    /// A description of the bounds, for reports.
    pub scope: String,
    /// The values of the bounds by name, for trace files.
    pub params: BTreeMap<String, u32>,
    /// The name of the seeded bug, or `None` for the unmodified system.
    pub bug: Option<&'static str>,
}

type Found<R> = Divergence<ConcreteState<R>, ConcreteAction<R>>;

impl<'a, R: BoundedRefinement> Claim<'a, R> {
    /// Creates a claim for `refinement`, which was built with `params` and the bug named `bug`.
    pub fn new(refinement: &'a R, params: &Params, bug: Option<&'static str>) -> Self {
        let scope = R::describe(params);
        let (target, system, params) = (R::TARGET, R::SYSTEM, params.to_map());
        Self { target, system, refinement, scope, params, bug }
    }
}

impl<R: Refinement> Claim<'_, R> {
    /// Runs the exhaustive check. Returns two reports: on refinement, then on coverage.
    pub fn reports(&self, options: &Options) -> Vec<ConformReport> {
        let outcome = refine(self.refinement, &on_all_cores(options));
        vec![self.refined(&outcome), self.covered(&outcome)]
    }

    /// Checks a system with a seeded bug, and returns whether the bug was detected: by coverage if
    /// `evidence` is `Covered`, otherwise by refinement. An unused [`Exception`](super::Exception)
    /// does not count as detection.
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

    /// Returns the result for a mutant that the counterexample `failed` has killed, with its trace.
    pub fn killed(&self, failed: &Found<R>) -> Fate {
        let by = format!("{}: {}", self.refinement.name(), failed.failure);
        let fate = Fate::killed(failed.failure.name(), by, self.trace(failed), self.file(failed));
        Fate { reason: Some(failed.explanation.clone()), ..fate }
    }

    /// Returns the report on whether the model allows every transition of the concrete system.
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

    /// Returns the report on whether the concrete system can take every enabled model action.
    pub fn covered(&self, outcome: &RefinedOf<R>) -> ConformReport {
        let mut report = self.report(Evidence::Covered, outcome.covered(), outcome.cut);
        let coverage = &outcome.coverage;
        if outcome.cut.is_none() {
            report.figure("pairs", coverage.pairs);
            report.figure("covered", coverage.covered());
            report.figure("at once", coverage.at_once);
            report.figure("after stutters", coverage.after_stutters);
            report.figure("without an explanation", coverage.unexplained + coverage.ambiguous);
            report.figure("excused", coverage.excepted.iter().map(|it| it.pairs).sum::<u64>());
        }
        report.notes.extend(coverage.excepted.iter().map(|class| {
            format!(
                "{} (state, action) pairs are exempt: {} ({})",
                count(class.pairs),
                class.name,
                class.reason
            )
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

    /// Writes the explanation, trace and trace file of `failed`, if any, into `report`.
    pub fn add(&self, report: &mut ConformReport, failed: Option<&Found<R>>) {
        let Some(failed) = failed else { return };
        report.divergence = Some(failed.failure.with(failed.explanation.clone()));
        report.trace = self.trace(failed);
        report.file = self.file(failed);
    }

    fn trace(&self, failed: &Found<R>) -> Option<Trace> {
        let lane_of = |action: &_| self.refinement.lane_of(action);
        let trace = annotated_trace(self.refinement, failed.path.as_ref()?);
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

/// Converts `path` to a trace, and annotates each step with the model's actions that it maps to.
pub(super) fn annotated_trace<R: Refinement>(refinement: &R, path: &RefinedPath<R>) -> Trace {
    let steps = taken(&path.steps, |action| refinement.lane_of(action));
    let mut trace = Trace::new(refinement.lanes(), to_value(&path.initial), steps);
    annotations::attach(&mut trace, &|| {
        let (mut before, mut steps) = (&path.initial, Vec::new());
        for (action, after) in &path.steps {
            // The last step may panic, or map to an action that is disabled.
            let label = guarded(|| refinement.label(before, action, after)).unwrap_or_default();
            let (mut state, mut model) = (refinement.map(before), Vec::new());
            for action in label {
                let Ok(next) = refinement.specification().step(&state, &action) else { break };
                model.push(model_step(&state, &action, &next));
                state = next;
            }
            let event = guarded(|| refinement.node_event(before, action)).ok().flatten();
            steps.push(Annotation { model, event, ..Annotation::default() });
            before = after;
        }
        (RunKind::Nodes, steps)
    });
    trace
}

/// Returns a copy of `options` with one worker thread for each core.
fn on_all_cores(options: &Options) -> Options {
    let workers = std::thread::available_parallelism().map_or(1, usize::from);
    Options { workers, ..options.clone() }
}

/// Returns the name under which a trace file records `failure`, in its field `property`.
pub(super) fn property<R: Refinement>(refinement: &R, failure: Failure) -> String {
    let is_declared = |name| refinement.concrete().properties().iter().any(|p| p.name == name);
    match failure {
        Failure::Property(name) if is_declared(name) => name.to_owned(),
        Failure::Property(check) => format!("{}{check}", Mismatch::PREFIX),
        _ => format!("{}: {failure}", refinement.name()),
    }
}
