//! Conformance checks: the evidence that an implementation agrees with its model.

use std::fmt;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use serde::Serialize;
use serde_json::Value;

use crate::checker::Verdict;
use crate::report::{Reason, Replayed, Trace, TraceError, TraceFile, fold, render};

/// A kind of check that supports the correctness of a model or an implementation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Evidence {
    /// The model checker explores every state of the model within its bounds.
    Explored,
    /// The implementation and the model take each step together on random schedules. The checks of
    /// single steps and of recovery draw their cases too, and report as this kind.
    Sampled,
    /// Every transition of the implementation within the bounds is one that the model allows.
    Refined,
    /// The implementation can take every action that the model enables, with named exceptions.
    Covered,
    /// Loom explores the thread interleavings and memory orderings of the implementation.
    Interleaved,
    /// The implementation's nodes run in a simulator, in virtual time, with faults and clients.
    Simulated,
}

impl fmt::Display for Evidence {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Explored => "explored",
            Self::Sampled => "sampled",
            Self::Refined => "refined",
            Self::Covered => "covered",
            Self::Interleaved => "interleaved",
            Self::Simulated => "simulated",
        })
    }
}

/// The options of a conformance check. The default has no random cases.
#[derive(Clone, Debug, Default)]
pub struct ConformOptions {
    /// Whether to explore a protocol's implementation exhaustively at small bounds.
    pub exhaustive: bool,
    /// Whether to weaken each atomic memory ordering in turn, to test that it is needed.
    pub weaken: bool,
    /// The seed from which the random cases are generated.
    pub seed: u64,
    /// The number of random cases to run.
    pub cases: u32,
    /// Whether to use the smaller bounds that take seconds instead of minutes.
    pub quick: bool,
    /// A flag that another thread sets to stop the run early.
    pub interrupt: Arc<AtomicBool>,
}

impl ConformOptions {
    /// The default number of random cases of `bisim conform`. A run of at least this size must
    /// reach every rare case that is declared as a coverage goal, or it is vacuous.
    pub const FULL_SAMPLE: u32 = 1_000;
}

/// A named statistic in a conformance report, such as the number of executions.
#[derive(Clone, Debug, Serialize)]
pub struct Figure {
    /// The name of the quantity.
    pub name: String,
    /// The count, or a short text.
    pub value: Value,
}

/// The result of one conformance check of one implementation.
#[derive(Clone, Debug, Serialize)]
pub struct ConformReport {
    /// The name of the checked algorithm.
    pub target: &'static str,
    /// The kind of check that ran.
    pub evidence: Evidence,
    /// A description of what was checked: the scenarios, the bounds and the seed.
    pub scope: String,
    /// The verdict. It is `Violated` if the implementation diverged from the model.
    pub verdict: Verdict,
    /// Whether the check explored every behaviour within its bounds.
    pub exhaustive: bool,
    /// The statistics of the check, such as its numbers of executions, steps and divergences.
    pub figures: Vec<Figure>,
    /// Remarks for the reader, such as the model actions that the implementation omits, and why.
    pub notes: Vec<String>,
    /// A description of the first difference from the model or other failure, if there is one.
    pub divergence: Option<Reason>,
    /// The counterexample: the steps that lead to the first divergence.
    pub trace: Option<Trace>,
    /// The counterexample as a trace file for `bisim replay`.
    #[serde(skip)]
    pub file: Option<TraceFile>,
}

impl ConformReport {
    /// Creates an empty report with the verdict `Holds`. `scope` describes what is checked.
    pub fn new(target: &'static str, evidence: Evidence, scope: impl Into<String>) -> Self {
        Self {
            target,
            evidence,
            scope: scope.into(),
            verdict: Verdict::Holds,
            exhaustive: false,
            figures: Vec::new(),
            notes: Vec::new(),
            divergence: None,
            trace: None,
            file: None,
        }
    }

    /// Adds a named statistic to the report: a count or a short text.
    pub fn figure(&mut self, name: impl Into<String>, value: impl Into<Value>) {
        self.figures.push(Figure { name: name.into(), value: value.into() });
    }

    /// Returns the first divergence and the run that leads to it, as lines for a terminal. The text
    /// is empty if there is none.
    pub fn counterexample(&self) -> String {
        let mut text = String::new();
        if let Some(divergence) = self.divergence.as_ref().map(Reason::to_string) {
            text.push('\n');
            text.extend(divergence.lines().map(|line| fold(&format!("  {line}"), 4) + "\n"));
        }
        text.extend(self.trace.as_ref().map(|trace| render(trace, "✗")));
        text
    }
}

/// The conformance checks of one system under test (an implementation or a more detailed model)
/// against a model.
pub trait Conformance: Send + Sync {
    /// Returns the name that identifies the system under test in trace files.
    fn name(&self) -> &'static str;

    /// Returns the kinds of checks that this system has, in the order in which they run.
    fn evidence(&self) -> &'static [Evidence];

    /// Runs the checks that `options` select. Returns a report for each scenario or set of bounds.
    fn conform(&self, options: &ConformOptions) -> Vec<ConformReport>;

    /// Runs only the checks of the kind `evidence`. The default calls [`conform`](Self::conform)
    /// and discards the other reports.
    fn conform_by(&self, evidence: Evidence, options: &ConformOptions) -> Vec<ConformReport> {
        let mut reports = self.conform(options);
        reports.retain(|report| report.evidence == evidence);
        reports
    }

    /// Replays a trace file on the system under test.
    ///
    /// # Errors
    /// If the system or the model has changed so that the trace no longer applies.
    fn replay(&self, file: &TraceFile) -> Result<Replayed, TraceError>;

    /// Serves [`Target::search`](crate::target::Target::search) for this system. The default
    /// searches nothing, and returns `None`.
    fn search(&self, _file: &TraceFile) -> Option<Result<Replayed, TraceError>> {
        None
    }
}
