//! Property tests that apply random sequences of operations to an implementation and its model.
//!
//! Proptest generates the bounds and the operations. A failure shrinks to a short counterexample.

mod run;

use std::collections::BTreeMap;
use std::fmt;
use std::marker::PhantomData;
use std::ops::RangeInclusive;

use bisim_models::common::{Model, Spec, Value};
use proptest::strategy::Strategy;

use crate::annotations;
use crate::checker::Verdict;
use crate::evidence::{
    BugOptions, ConformOptions, ConformReport, Conformance, Evidence, Fate, Mutant, Seeded,
    from_value, stale,
};
use crate::panics;
use crate::refinement::Failure;
use crate::report::{Annotation, Replayed, RunKind, Trace, TraceError, TraceFile, taken, to_value};

use run::{Path, run};
pub use run::{Sampled, sample};

/// The parameters of one test case, such as a capacity, by name.
pub type Bounds = BTreeMap<String, u32>;

/// A failed check of an operation, with its explanation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Failed {
    /// The name of the check that failed.
    pub check: &'static str,
    /// A description of how the implementation differs from the expected result.
    pub why: String,
}

impl fmt::Display for Failed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.check {
            panics::CHECK => f.write_str(&self.why),
            check => write!(f, "{check}: {}", self.why),
        }
    }
}

/// An implementation paired with its model, so that a test can apply each operation to both.
pub trait Sequential: Sized + 'static {
    /// The model that the implementation is compared with.
    type Model: Spec;
    /// An operation that is applied to both the implementation and the model.
    type Operation: Value;
    /// A bug that can be seeded in the implementation.
    type Bug: Copy + Send + Sync + 'static;

    /// A description of the random cases and their bounds, for reports.
    const SAMPLED: &'static str;
    /// The names of the checks that [`take`](Self::take) can fail.
    const CHECKS: &'static [&'static str];
    /// The name of the system in trace files. It must be unique among an algorithm's systems.
    const SYSTEM_NAME: &'static str = "implementation";

    /// Returns whether the implementation supports the model's action with this name. The test is
    /// vacuous unless each supported action occurs in at least one case.
    fn has_action(_class: &str) -> bool {
        true
    }

    /// Returns the proptest strategy that generates the parameters of a case.
    fn bounds() -> impl Strategy<Value = Bounds>;

    /// Returns the proptest strategy that generates one operation.
    fn operations() -> impl Strategy<Value = Self::Operation>;

    /// Creates the implementation and the model in their initial states, with `bug` seeded if
    /// given. If `only` names a check, no other check runs. Returns `None` if `bounds` are invalid.
    fn begin(bounds: &Bounds, bug: Option<Self::Bug>, only: Option<&'static str>) -> Option<Self>;

    /// Returns the current state of the model.
    fn state(&self) -> &<Self::Model as Model>::State;

    /// Describes `operation` as the next step of a counterexample. The default has no words.
    fn sentence(&self, _operation: &Self::Operation) -> Option<String> {
        None
    }

    /// Applies `operation` to the implementation and the model, and compares them. Returns the
    /// index in `Spec::ACTIONS` of each action that the model took.
    ///
    /// # Errors
    /// Returns the first check that fails.
    fn take(&mut self, operation: &Self::Operation) -> Result<Vec<usize>, Failed>;
}

/// Creates [`Bounds`] from pairs of a name and a value.
pub fn bounds<const N: usize>(values: [(&str, u32); N]) -> Bounds {
    values.into_iter().map(|(name, value)| (name.to_owned(), value)).collect()
}

/// Returns the values in `bounds` of the names in `ranges`, in that order. Returns `None` if a name
/// is missing, a value is out of its range, or `bounds` has other names.
pub fn values<const N: usize>(
    bounds: &Bounds,
    ranges: [(&str, RangeInclusive<u32>); N],
) -> Option<[u32; N]> {
    let mut values = [0; N];
    for (value, (name, range)) in values.iter_mut().zip(&ranges) {
        *value = *bounds.get(*name).filter(|value| range.contains(value))?;
    }
    (bounds.len() == N).then_some(values)
}

/// The check that runs `S` on random sequences of operations, with or without a seeded bug.
pub struct Sequences<S: Sequential> {
    bug: Option<(S::Bug, &'static str)>,
    system: PhantomData<fn() -> S>,
}

impl<S: Sequential> Sequences<S> {
    /// Returns the check of the unmodified implementation, for `Target::systems`.
    pub fn boxed() -> Box<dyn Conformance> {
        Box::new(Self { bug: None, system: PhantomData })
    }

    /// Creates a mutant with `bug` that must fail `check` on some random sequence of operations.
    pub fn mutant(bug: S::Bug, check: &'static str) -> Mutant {
        let system = Self { bug: Some((bug, check)), system: PhantomData };
        Mutant::new(Evidence::Sampled, check, system)
    }

    /// Returns the trace of `path`. Its operations run again, to be described in their states.
    fn trace(&self, bounds: &Bounds, path: &Path<S>) -> Trace {
        let steps = taken(&path.steps, |_| None);
        let mut trace = Trace::new(Vec::new(), to_value(&path.initial), steps);
        let (bug, check) = self.bug.unzip();
        annotations::attach(&mut trace, &|| {
            let mut both = S::begin(bounds, bug, check).expect("these bounds have made the run");
            annotations::note_steps(0);
            let steps = (1..).zip(&path.steps).map(|(number, (operation, _))| {
                let sentence = both.sentence(operation);
                annotations::note_steps(number);
                _ = panics::guarded(|| both.take(operation));
                let deviation = annotations::deviations().pop().map(|it| it.instead);
                Annotation { sentence, deviation, ..Annotation::default() }
            });
            (RunKind::Operations, steps.collect())
        });
        trace
    }

    /// Replays the operations of a trace file, with only the check that the file names.
    fn replayed(&self, file: &TraceFile) -> Result<Replayed, TraceError> {
        let only = S::CHECKS.iter().copied().find(|check| *check == file.property);
        if only.is_none() && file.property != panics::CHECK {
            return Err(stale("the check that the trace file names no longer exists"));
        }
        let operations = file.steps.iter().map(from_value);
        let operations = operations.collect::<Result<Vec<S::Operation>, _>>();
        let operations = operations.map_err(|why| stale(why.to_string()))?;
        let case = (file.params.clone(), operations);
        let run = run::<S>(&case, self.bug.map(|(bug, _)| bug), only);
        let (path, _, failed) = run
            .ok_or_else(|| stale("the implementation rejects the trace file's parameter values"))?;
        if to_value(&path.initial) != file.initial || to_value(path.last()) != file.last {
            return Err(stale("the model's states differ from those in the trace file"));
        }
        let verdict = if failed.is_some() { Verdict::Violated } else { Verdict::Holds };
        let why = failed.map(|failed| failed.why.into());
        Ok(Replayed { why, ..Replayed::new(verdict, self.trace(&file.params, &path)) })
    }
}

impl<S: Sequential> Conformance for Sequences<S> {
    fn name(&self) -> &'static str {
        S::SYSTEM_NAME
    }

    fn evidence(&self) -> &'static [Evidence] {
        &[Evidence::Sampled]
    }

    fn conform(&self, options: &ConformOptions) -> Vec<ConformReport> {
        if options.exhaustive || options.weaken {
            return Vec::new();
        }
        let scope = format!("{}, seed {}", S::SAMPLED, options.seed);
        let mut report = ConformReport::new(S::Model::NAME, Evidence::Sampled, scope);
        let seen = sample::<S>((options.seed, options.cases), None, None, &options.interrupt);
        report.figure("cases", seen.cases);
        report.figure("operations", seen.operations);
        let classes = S::Model::ACTIONS.iter().zip(&seen.taken);
        for (class, taken) in classes.filter(|(class, _)| S::has_action(class.name)) {
            report.figure(class.name, *taken);
            if *taken == 0 {
                report.verdict = Verdict::Vacuous;
                report.notes.push(format!("{} is never taken", class.name));
            }
        }
        report.figure("divergences", u32::from(seen.failed.is_some()));
        if seen.interrupted {
            report.verdict = Verdict::Truncated;
        }
        if let Some((bounds, path, failed)) = &seen.failed {
            report.verdict = Verdict::Violated;
            report.divergence =
                Some(Failure::Property(failed.check).with(failed.why.clone().into()));
            report.trace = Some(self.trace(bounds, path));
            report.file = Some(file::<S>(bounds, path, failed, None));
        }
        vec![report]
    }

    fn replay(&self, file: &TraceFile) -> Result<Replayed, TraceError> {
        self.replayed(file)
    }
}

/// The number of random cases after which an undetected mutant counts as survived.
const CASES: u32 = 4_000;

impl<S: Sequential> Seeded for Sequences<S> {
    fn name(&self) -> &'static str {
        S::SYSTEM_NAME
    }

    fn run(&self, slug: &'static str, options: &BugOptions) -> Fate {
        let (bug, check) = self.bug.unzip();
        let seen = sample::<S>((1, CASES), bug, check, &options.interrupt);
        match &seen.failed {
            None => Fate::survived(format!("{} cases", seen.cases)),
            Some((bounds, path, failed)) => {
                let file = file::<S>(bounds, path, failed, Some(slug));
                let (by, trace) = (failed.to_string(), self.trace(bounds, path));
                let fate = Fate::killed(failed.check, by, Some(trace), Some(file));
                Fate { reason: Some(failed.why.clone().into()), ..fate }
            }
        }
    }

    fn replay(&self, file: &TraceFile) -> Result<Replayed, TraceError> {
        self.replayed(file)
    }
}

fn file<S: Sequential>(
    bounds: &Bounds,
    path: &Path<S>,
    failed: &Failed,
    bug: Option<&str>,
) -> TraceFile {
    TraceFile {
        schema: TraceFile::SCHEMA,
        target: S::Model::NAME.to_owned(),
        system: S::SYSTEM_NAME.to_owned(),
        params: bounds.clone(),
        bug: bug.map(str::to_owned),
        property: failed.check.to_owned(),
        verdict: Verdict::Violated,
        initial: to_value(&path.initial),
        last: to_value(path.last()),
        steps: path.steps.iter().map(|(operation, _)| to_value(operation)).collect(),
        cycle: None,
    }
}
