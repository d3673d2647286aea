//! Sequences of operations on a system and its model: proptest picks bounds and operations, both
//! take each operation together, and a failure shrinks to a short trace.

mod run;

use std::collections::BTreeMap;
use std::fmt;
use std::marker::PhantomData;
use std::ops::RangeInclusive;

use bisim_models::common::{Model, Spec, Value};
use proptest::strategy::Strategy;

use crate::checker::Verdict;
use crate::evidence::{
    BugOptions, ConformOptions, ConformReport, Conformance, Evidence, Fate, Mutant, Seeded, stale,
};
use crate::panics;
use crate::report::{Replayed, Trace, TraceError, TraceFile, taken, to_value};

use run::{Path, run};
pub use run::{Sampled, sample};

/// The bounds of a run, as a trace file keeps them.
pub type Bounds = BTreeMap<String, u32>;

/// A check that failed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Failed {
    /// The check.
    pub check: &'static str,
    /// The difference.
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

/// A system and its model, which take the same operations.
pub trait Sequential: Sized + 'static {
    /// The model.
    type Model: Spec;
    /// The operations.
    type Operation: Value;
    /// The bugs that the system can have.
    type Bug: Copy + Send + Sync + 'static;

    /// The bounds in words.
    const SAMPLED: &'static str;
    /// The checks.
    const CHECKS: &'static [&'static str];
    /// The name of the system in trace files. The systems of one target need different names.
    const SYSTEM_NAME: &'static str = "implementation";

    /// Returns whether the system has the model's actions of this class. A sample that never takes
    /// such an action is vacuous.
    fn has_action(_class: &str) -> bool {
        true
    }

    /// The sampled bounds.
    fn bounds() -> impl Strategy<Value = Bounds>;

    /// The sampled operations.
    fn operations() -> impl Strategy<Value = Self::Operation>;

    /// Both at their beginning: the shipped system, or one with a bug. With `only` no other check
    /// is made. `None` if there are no such bounds.
    fn begin(bounds: &Bounds, bug: Option<Self::Bug>, only: Option<&'static str>) -> Option<Self>;

    /// The state of the model.
    fn state(&self) -> &<Self::Model as Model>::State;

    /// Lets both take an operation. Returns the classes of the steps that the model took.
    ///
    /// # Errors
    /// The first check that fails.
    fn take(&mut self, operation: &Self::Operation) -> Result<Vec<usize>, Failed>;
}

/// The bounds with these names and values.
pub fn bounds<const N: usize>(values: [(&str, u32); N]) -> Bounds {
    values.into_iter().map(|(name, value)| (name.to_owned(), value)).collect()
}

/// The values of the bounds with these names; none if there are others, or one is out of its range.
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

/// A system as a target lists it: the shipped one, or one with a bug and the check that must fail.
pub struct Sequences<S: Sequential> {
    bug: Option<(S::Bug, &'static str)>,
    system: PhantomData<fn() -> S>,
}

impl<S: Sequential> Sequences<S> {
    /// The shipped system.
    pub fn boxed() -> Box<dyn Conformance> {
        Box::new(Self { bug: None, system: PhantomData })
    }

    /// The system with a bug, which must fail this check.
    pub fn mutant(bug: S::Bug, check: &'static str) -> Mutant {
        let system = Self { bug: Some((bug, check)), system: PhantomData };
        Mutant::new(Evidence::Sampled, check, system)
    }

    /// Takes the operations of a trace again.
    fn replayed(&self, file: &TraceFile) -> Result<Replayed, TraceError> {
        let only = S::CHECKS.iter().copied().find(|check| *check == file.property);
        if only.is_none() && file.property != panics::CHECK {
            return Err(stale("the recorded check no longer exists"));
        }
        let operations = file.steps.iter().map(|step| serde_json::from_value(step.clone()));
        let operations = operations.collect::<Result<Vec<S::Operation>, _>>();
        let operations = operations.map_err(|why| stale(why.to_string()))?;
        let case = (file.params.clone(), operations);
        let run = run::<S>(&case, self.bug.map(|(bug, _)| bug), only);
        let (path, _, failed) = run.ok_or_else(|| stale("there are no such bounds"))?;
        if to_value(&path.initial) != file.initial || to_value(path.last()) != file.last {
            return Err(stale("the states of the model are not the recorded ones"));
        }
        let verdict = if failed.is_some() { Verdict::Violated } else { Verdict::Holds };
        let why = failed.map(|failed| failed.why);
        Ok(Replayed { why, ..Replayed::new(verdict, trace::<S>(&path)) })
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
            report.divergence = Some(failed.to_string());
            report.trace = Some(trace::<S>(path));
            report.file = Some(file::<S>(bounds, path, failed, None));
        }
        vec![report]
    }

    fn replay(&self, file: &TraceFile) -> Result<Replayed, TraceError> {
        self.replayed(file)
    }
}

/// The number of cases within which a bug must show.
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
                Fate::killed(failed.to_string(), Some(trace::<S>(path)), Some(file))
            }
        }
    }

    fn replay(&self, file: &TraceFile) -> Result<Replayed, TraceError> {
        self.replayed(file)
    }
}

fn trace<S: Sequential>(path: &Path<S>) -> Trace {
    Trace::new(Vec::new(), to_value(&path.initial), taken(&path.steps, |_| None))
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
