//! Scenarios that are explored in the same way.

use std::collections::HashSet;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use super::{Algorithm, Bounds, Scenario, ScenarioOf};

/// The standard that the executions of a group are held against.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Compared {
    /// The model takes each step, and the report says which of the model's steps were taken.
    Coverage,
    /// The model takes each step. It is too large to be explored besides.
    Steps,
    /// There is no model beside: the results of the calls are judged.
    Results,
}

/// Scenarios that are explored in the same way.
pub struct Group<A: Algorithm> {
    /// A name for the report.
    pub name: &'static str,
    /// The scenarios.
    pub scenarios: Vec<ScenarioOf<A>>,
    /// The most switches away from a thread that could go on; none for all interleavings.
    pub preemptions: Option<usize>,
    /// The standard that the executions are held against.
    pub compared: Compared,
}

impl<A: Algorithm> Group<A> {
    /// Scenarios that are explored in all interleavings.
    pub fn new(name: &'static str, scenarios: Vec<ScenarioOf<A>>) -> Self {
        Self { name, scenarios, preemptions: None, compared: Compared::Coverage }
    }

    /// The usual groups of a lock: two threads of one call each, then `rounds`, in which they come
    /// back, and three threads, where a sleeper that is woken meets one that is not. All
    /// interleavings of three would be millions, so that these are bounded.
    pub fn usual(rounds: Vec<ScenarioOf<A>>, quick: bool) -> Vec<Self> {
        let trios = Self::new("trios", trios(A::CALLS)).bounded(if quick { 2 } else { 3 });
        let rounds = (!quick).then(|| Self::new("rounds", rounds));
        let pairs = Self::new("pairs", pairs(A::CALLS));
        [Some(pairs), rounds, Some(trios)].into_iter().flatten().collect()
    }

    /// The same with at most so many preemptions: bounded, not exhaustive.
    #[must_use]
    pub fn bounded(self, preemptions: usize) -> Self {
        Self { preemptions: Some(preemptions), ..self }
    }

    /// The same, held against another standard.
    #[must_use]
    pub fn compared(self, compared: Compared) -> Self {
        Self { compared, ..self }
    }

    /// Returns whether nothing is left out: the threads make every sequence of calls, in all
    /// interleavings.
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

    /// The most calls that a thread makes.
    pub fn rounds(&self) -> usize {
        self.scenarios.iter().map(Scenario::rounds).max().unwrap_or(1)
    }

    /// The bounds of the exploration.
    pub fn bounds(&self, interrupt: &Arc<AtomicBool>) -> Bounds {
        let (preemptions, interrupt) = (self.preemptions, Arc::clone(interrupt));
        Bounds { preemptions, interrupt, ..Bounds::default() }
    }
}

/// Two threads, one call each, of every kind.
pub fn pairs<C: Copy, S: Default>(calls: &[C]) -> Vec<Scenario<C, S>> {
    let firsts = calls.iter();
    firsts.flat_map(|&a| calls.iter().map(move |&b| Scenario::new([&[a], &[b]]))).collect()
}

/// Three threads, one call each, of every kind.
pub fn trios<C: Copy, S: Default>(calls: &[C]) -> Vec<Scenario<C, S>> {
    let firsts = calls.iter().flat_map(|&a| calls.iter().map(move |&b| (a, b)));
    firsts
        .flat_map(|(a, b)| calls.iter().map(move |&c| Scenario::new([&[a], &[b], &[c]])))
        .collect()
}
