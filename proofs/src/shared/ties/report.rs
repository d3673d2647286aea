//! The result of checking that a specification simulates its model and its code.

use std::collections::BTreeMap;
use std::fmt::{self, Debug};

use serde::Serialize;

use crate::checker::Verdict;
use crate::report::{Trace, count};

/// A run of a model or an implementation that the first-order specification cannot simulate.
#[derive(Clone, Debug, Serialize)]
#[non_exhaustive]
pub struct Divergence {
    /// The actions of the run as text, from an initial state. The last one is the step that fails.
    pub steps: Vec<String>,
    /// The cause of the failure, such as a guard of the specification that is false, or a variable
    /// whose value differs from the model's.
    pub reason: String,
    /// The whole counterexample, if threads of the implementation have failed a check.
    #[serde(skip)]
    pub trace: Option<Box<Trace>>,
}

impl Divergence {
    pub(super) fn new(steps: &[impl Debug], reason: String) -> Self {
        Self { steps: steps.iter().map(|step| format!("{step:?}")).collect(), reason, trace: None }
    }

    /// Creates a divergence that has a reason but no trace.
    pub(crate) fn of(reason: String) -> Self {
        Self { steps: Vec::new(), reason, trace: None }
    }
}

impl fmt::Display for Divergence {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(last) = self.steps.last() {
            write!(f, "step {}, {last}: ", self.steps.len())?;
        }
        f.write_str(&self.reason)
    }
}

/// The result of [`Theorem::tie`](crate::theorems::Theorem::tie), the bounded check that a
/// specification simulates its model and its code. It displays as one line.
#[derive(Clone, Debug, Serialize)]
#[non_exhaustive]
pub struct TieReport {
    /// The verdict: violated if there is a divergence, truncated if the check was interrupted, and
    /// vacuous if a transition never fired or the code took no step.
    pub verdict: Verdict,
    /// The number of model steps checked in the breadth-first search. Each is checked along only
    /// the first path that reaches its state.
    pub explored: u64,
    /// Whether the breadth-first search checked every step within the model's bounds.
    pub exhaustive: bool,
    /// The number of steps checked in exhaustive searches of three servers, in the variant of the
    /// model that the code refines. It is 0 except for Raft and Zab at the standard or deep preset.
    pub refined: u64,
    /// The number of model steps checked on random walks.
    pub walked: u64,
    /// The number of model steps checked on sampled runs of the implementation.
    pub sampled: u64,
    /// The number of times that each transition of the specification fired in the searches and
    /// walks, by name.
    pub fired: BTreeMap<String, u64>,
    /// The first run that the specification could not simulate, or `None` if there was none.
    pub divergence: Option<Divergence>,
}

impl TieReport {
    pub(super) fn unfired(&self) -> Vec<&str> {
        self.fired.iter().filter(|(_, times)| **times == 0).map(|(name, _)| &**name).collect()
    }
}

impl fmt::Display for TieReport {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(divergence) = &self.divergence {
            return write!(f, "diverges: {divergence}");
        }
        let which = if self.exhaustive { "all" } else { "first" };
        let [explored, walked, sampled] = [self.explored, self.walked, self.sampled].map(count);
        write!(f, "{which} {explored} model steps checked")?;
        if self.refined > 0 {
            write!(f, " · all {} with three servers", count(self.refined))?;
        }
        write!(f, " · {walked} steps of random walks · {sampled} steps of the code")?;
        match (self.verdict, self.unfired().as_slice()) {
            (Verdict::Truncated, _) => f.write_str(" · interrupted"),
            (_, []) => Ok(()),
            (_, names) => write!(f, " · transitions that never fired: {}", names.join(", ")),
        }
    }
}
