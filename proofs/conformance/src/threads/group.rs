//! Groups of scenarios that loom explores with the same settings.

use std::collections::HashSet;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use super::{Algorithm, Bounds, Scenario, ScenarioOf};

/// How closely the executions of a [`Group`] of scenarios are compared with the model.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Compared {
    /// Checks each step against the model, and reports the model steps that no execution took.
    Coverage,
    /// Checks each step against the model, without measuring coverage. Use it for a large model.
    Steps,
    /// Checks only the results of the calls, without the model.
    Results,
}

/// A named set of scenarios that loom explores with the same settings, for one report.
pub struct Group<A: Algorithm> {
    /// The name of the group in reports.
    pub name: &'static str,
    /// The scenarios to explore, each of which lists the calls of every thread.
    pub scenarios: Vec<ScenarioOf<A>>,
    /// The maximum number of preemptions in an execution, or `None` for all interleavings.
    pub preemptions: Option<usize>,
    /// How closely the executions are compared with the model.
    pub compared: Compared,
}

impl<A: Algorithm> Group<A> {
    /// Creates a group that explores all interleavings of `scenarios`, and measures model coverage.
    pub fn new(name: &'static str, scenarios: Vec<ScenarioOf<A>>) -> Self {
        Self { name, scenarios, preemptions: None, compared: Compared::Coverage }
    }

    /// Returns the usual groups of scenarios for a lock: all [`pairs`] of calls, the scenarios in
    /// `rounds`, and all [`trios`] with at most 3 preemptions. `quick` omits `rounds`, and allows 2
    /// preemptions.
    pub fn usual(rounds: Vec<ScenarioOf<A>>, quick: bool) -> Vec<Self> {
        let trios = Self::new("trios", trios(A::CALLS)).bounded(if quick { 2 } else { 3 });
        let rounds = (!quick).then(|| Self::new("rounds", rounds));
        let pairs = Self::new("pairs", pairs(A::CALLS));
        [Some(pairs), rounds, Some(trios)].into_iter().flatten().collect()
    }

    /// Limits each execution to `preemptions` preemptions, so the exploration is not exhaustive.
    #[must_use]
    pub fn bounded(self, preemptions: usize) -> Self {
        Self { preemptions: Some(preemptions), ..self }
    }

    /// Sets how closely the executions are compared with the model.
    #[must_use]
    pub fn compared(self, compared: Compared) -> Self {
        Self { compared, ..self }
    }

    /// Returns whether the group contains every combination of calls for its numbers of threads and
    /// calls per thread, and has no preemption bound.
    pub fn is_complete(&self) -> bool {
        let threads = self.scenarios.iter().map(Scenario::threads).max().unwrap_or(1);
        let rounds = self.rounds();
        let whole = |calls: &&Vec<Vec<A::Call>>| {
            calls.len() == threads && calls.iter().all(|calls| calls.len() == rounds)
        };
        let made = self.scenarios.iter().map(|scenario| &scenario.calls).filter(whole);
        let sequences = (0..threads * rounds).fold(1, |many: usize, _| many * A::CALLS.len());
        self.preemptions.is_none() && made.collect::<HashSet<_>>().len() == sequences
    }

    /// Returns the largest number of calls that one thread makes in any scenario.
    pub fn rounds(&self) -> usize {
        self.scenarios.iter().map(Scenario::rounds).max().unwrap_or(1)
    }

    /// Returns the limits for exploring this group with loom. Setting `interrupt` stops the run.
    pub fn bounds(&self, interrupt: &Arc<AtomicBool>) -> Bounds {
        let (preemptions, interrupt) = (self.preemptions, Arc::clone(interrupt));
        Bounds { preemptions, interrupt, ..Bounds::default() }
    }
}

/// Returns every scenario in which two threads each make one call from `calls`.
pub fn pairs<C: Copy, S: Default>(calls: &[C]) -> Vec<Scenario<C, S>> {
    let firsts = calls.iter();
    firsts.flat_map(|&a| calls.iter().map(move |&b| Scenario::new([&[a], &[b]]))).collect()
}

/// Returns every scenario in which three threads each make one call from `calls`.
pub fn trios<C: Copy, S: Default>(calls: &[C]) -> Vec<Scenario<C, S>> {
    let firsts = calls.iter().flat_map(|&a| calls.iter().map(move |&b| (a, b)));
    firsts
        .flat_map(|(a, b)| calls.iter().map(move |&c| Scenario::new([&[a], &[b], &[c]])))
        .collect()
}
