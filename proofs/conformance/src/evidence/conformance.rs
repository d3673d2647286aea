//! Conformance checks: the evidence that an implementation agrees with its model.

use std::fmt;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use serde::Serialize;
use serde_json::Value;

use crate::checker::Verdict;
use crate::report::{Replayed, Trace, TraceError, TraceFile, fold, render};

/// The kinds of evidence (README.md, "The evidence").
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Evidence {
    /// The model, explored exhaustively.
    Explored,
    /// The implementation and the model stepping together on random schedules.
    Sampled,
    /// Every edge of the implementation's state graph mapped to the model.
    Refined,
    /// Every enabled model action offered by the implementation.
    Covered,
    /// The interleavings and memory orderings of the real atomics code.
    Interleaved,
    /// Shipped nodes in virtual time, with faults and clients.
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

/// The options of a conformance check. By default nothing is sampled.
#[derive(Clone, Debug, Default)]
pub struct ConformOptions {
    /// Protocols: explore the implementation exhaustively at small bounds.
    pub exhaustive: bool,
    /// Shared memory: weaken each memory ordering in turn.
    pub weaken: bool,
    /// The seed of the sampled cases.
    pub seed: u64,
    /// The number of sampled cases.
    pub cases: u32,
    /// Seconds rather than minutes: the run without arguments.
    pub quick: bool,
    /// Set from outside to end the run.
    pub interrupt: Arc<AtomicBool>,
}

impl ConformOptions {
    /// The number of cases of a full sample, which must reach every named situation. It is the
    /// default of `bisim conform`.
    pub const FULL_SAMPLE: u32 = 1_000;
}

/// A number that a check reports, with its name.
#[derive(Clone, Debug, Serialize)]
pub struct Figure {
    /// The name of the quantity.
    pub name: String,
    /// The count, or a short text.
    pub value: Value,
}

/// The result of one kind of evidence for one implementation.
#[derive(Clone, Debug, Serialize)]
pub struct ConformReport {
    /// The target.
    pub target: &'static str,
    /// The kind of evidence.
    pub evidence: Evidence,
    /// The extent of the run: scenarios, bounds, seed.
    pub scope: String,
    /// The verdict; a divergence is `violated`.
    pub verdict: Verdict,
    /// True if everything within the bounds was seen.
    pub exhaustive: bool,
    /// The counts: executions, steps mapped, divergences, pairs covered.
    pub figures: Vec<Figure>,
    /// Remarks for the reader: exceptions with their reasons, survivors.
    pub notes: Vec<String>,
    /// The first divergence: the step of the implementation, and the steps that the model allows.
    pub divergence: Option<String>,
    /// The run that ends in the first divergence.
    pub trace: Option<Trace>,
    /// The same for `replay`.
    #[serde(skip)]
    pub file: Option<TraceFile>,
}

impl ConformReport {
    /// A report without findings, to be filled.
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

    /// Adds a count or a short text.
    pub fn figure(&mut self, name: impl Into<String>, value: impl Into<Value>) {
        self.figures.push(Figure { name: name.into(), value: value.into() });
    }

    /// Returns the first divergence and the run that leads to it, as lines for a terminal. The text
    /// is empty if there is none.
    pub fn counterexample(&self) -> String {
        let mut text = String::new();
        if let Some(divergence) = &self.divergence {
            text.push('\n');
            text.extend(divergence.lines().map(|line| fold(&format!("  {line}"), 4) + "\n"));
        }
        text.extend(self.trace.as_ref().map(|trace| render(trace, "✗")));
        text
    }
}

/// A system under test: an implementation, or a model, that is checked against a model.
pub trait Conformance: Send + Sync {
    /// The name of the system in trace files.
    fn name(&self) -> &'static str;

    /// The kinds of evidence that apply, in the order in which they run.
    fn evidence(&self) -> &'static [Evidence];

    /// Runs the evidence that the options ask for; one report for each scenario or scope.
    fn conform(&self, options: &ConformOptions) -> Vec<ConformReport>;

    /// Runs the part of [`conform`](Self::conform) that gives one kind of evidence. By default it
    /// runs all of it, and drops the other reports.
    fn conform_by(&self, evidence: Evidence, options: &ConformOptions) -> Vec<ConformReport> {
        let mut reports = self.conform(options);
        reports.retain(|report| report.evidence == evidence);
        reports
    }

    /// Runs a recorded trace of the system again.
    ///
    /// # Errors
    /// When the system or the model has changed, so that the trace no longer applies.
    fn replay(&self, file: &TraceFile) -> Result<Replayed, TraceError>;
}
