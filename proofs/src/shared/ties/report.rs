//! The result of a tie.

use std::collections::BTreeMap;
use std::fmt::{self, Debug};

use serde::Serialize;

use crate::checker::Verdict;
use crate::report::count;

/// A run that the specification cannot follow.
#[derive(Clone, Debug, Serialize)]
#[non_exhaustive]
pub struct Divergence {
    /// The actions from an initial state on. The last one fails.
    pub steps: Vec<String>,
    /// The guard that is false, or the variable that differs.
    pub reason: String,
}

impl Divergence {
    pub(super) fn new(steps: &[impl Debug], reason: String) -> Self {
        Self { steps: steps.iter().map(|step| format!("{step:?}")).collect(), reason }
    }

    /// A divergence without its run.
    pub(crate) fn of(reason: String) -> Self {
        Self { steps: Vec::new(), reason }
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

/// The result of a tie. Its text is one line.
#[derive(Clone, Debug, Serialize)]
#[non_exhaustive]
pub struct TieReport {
    /// Violated by a divergence, vacuous if a transition never fired, truncated by an interrupt.
    pub verdict: Verdict,
    /// The edges of the breadth-first search, each checked under one history.
    pub explored: u64,
    /// True if these are all edges within the bounds.
    pub exhaustive: bool,
    /// The edges of the complete searches of three servers in the variant that the code refines.
    /// Only Raft and Zab have these, from the standard preset on.
    pub refined: u64,
    /// The edges of the random walks.
    pub walked: u64,
    /// The steps of the model that sampled runs of the implementation took.
    pub sampled: u64,
    /// How often each transition fired on the explored and the walked edges.
    pub fired: BTreeMap<String, u64>,
    /// The first divergence.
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
        write!(f, "{which} {explored} edges explored")?;
        if self.refined > 0 {
            write!(f, " · all {} of three servers", count(self.refined))?;
        }
        write!(f, " · {walked} walked · {sampled} by the code")?;
        match (self.verdict, self.unfired().as_slice()) {
            (Verdict::Truncated, _) => f.write_str(" · interrupted"),
            (_, []) => Ok(()),
            (_, names) => write!(f, " · never fired: {}", names.join(", ")),
        }
    }
}
