//! Random programs, drawn and shrunk by the sampler of `bisim-conformance`.

use std::cell::RefCell;
use std::collections::HashSet;
use std::fmt::Debug;
use std::hash::Hash;
use std::marker::PhantomData;
use std::sync::Arc;

use bisim_conformance::{Operations, Report, Verdict};
use bisim_models::common::Model;
use proptest::strategy::BoxedStrategy;

use crate::run::{self, Counterexample, Coverage, Ending, Outcome};
use crate::stand_in::spin::LONG_SPIN;
use crate::{Answer, Sampling};

/// The average number of events for each case at which the search narrows. The unedited files need
/// less than half.
const EVENTS_PER_CASE: u64 = 25_000;

/// The programs of a check. A program is a setup of type `S`, and a list of calls of type `C`.
pub struct Programs<S, C> {
    /// The number of programs to draw by default.
    pub cases: u32,
    /// The setups, simplest first.
    pub setups: Vec<S>,
    /// The strategy for one call.
    pub calls: BoxedStrategy<C>,
    /// The most calls in a program.
    pub max_calls: usize,
    /// The rule that a panic or a hang breaks, unless the run knows better. A check of properties
    /// has `None`, and its counterexamples name no rule.
    pub rule: Option<&'static str>,
    /// The actions or situations that some run must reach. Otherwise the check is vacuous.
    pub goals: &'static [&'static str],
}

impl<S, C> Programs<S, C>
where
    S: Clone + Debug + Eq + Hash + Send + Sync + 'static,
    C: Clone + Debug + Eq + Hash + Send + Sync + 'static,
{
    /// Runs each program on a thread of its own. A panic, a deadlock or a hang fails the check.
    pub fn check(
        &self,
        sampling: Sampling,
        body: impl Fn(&S, &[C]) + Send + Sync + 'static,
    ) -> Answer {
        let (body, passed, coverage) = (Arc::new(body), HashSet::new(), Coverage::default());
        let findings =
            RefCell::new(Findings { passed, coverage, is_narrow: false, smallest: None });
        let most_events = EVENTS_PER_CASE * u64::from(sampling.cases(self.cases).max(self.cases));
        let run = |(), program: &(S, Vec<C>)| {
            let attempt = |is_narrow| {
                let (body, (setup, calls)) = (Arc::clone(&body), program.clone());
                run::isolated(self.rule.unwrap_or_default(), is_narrow, move || {
                    body(&setup, &calls)
                })
            };
            let passes = findings.borrow_mut().try_program(program, most_events, attempt);
            assert!(passes, "the program fails");
        };

        let writer = Writer { setups: self.setups.clone(), calls: PhantomData };
        let operations =
            Operations::new(&writer, |_| (), |(), _| ()).strategy(|_| self.calls.clone());
        let test = sampling.test(self.cases).max_steps(self.max_calls);
        let report = test.run(&operations.check_last(run));
        self.answer(findings.into_inner(), &report)
    }

    fn answer(&self, findings: Findings<S, C>, report: &Report) -> Answer {
        let Findings { passed, coverage, is_narrow, smallest } = findings;
        if let Some((failure, seed)) = smallest.zip(report.seed()) {
            let rule = self.rule.map(|_| format!("\nbroken rule: {}", failure.rule));
            let text = format!("replay: BISIM_SEED={seed} cargo test\n{failure}");
            return match failure.ending {
                Ending::Limit => Answer::Undecided(failure.why),
                _ => Answer::Violated(text + &rule.unwrap_or_default()),
            };
        }
        let mut missed = self.goals.to_vec();
        missed.retain(|goal| !coverage.reached.contains(goal));
        if report.verdict() != Verdict::Holds {
            missed.push("a program with a call");
        }
        let summary = match (passed.len(), coverage.schedules) {
            (programs, 0) => format!("{programs} programs"),
            (programs, schedules) => format!("{programs} programs, {schedules} schedules"),
        };
        let narrowed = if is_narrow { "; to save time, some had only one preemption" } else { "" };
        Answer::unless_vacuous(summary + narrowed, &missed)
    }
}

/// The results of the programs so far.
struct Findings<S, C> {
    passed: HashSet<(S, Vec<C>)>,
    coverage: Coverage,
    /// True once the schedules have become too many. From then on, each search is narrower.
    is_narrow: bool,
    /// The latest failure. The shrinker tries only smaller programs after a failure.
    smallest: Option<Counterexample>,
}

impl<S: Clone + Debug + Eq + Hash, C: Clone + Debug + Eq + Hash> Findings<S, C> {
    /// Runs a program, unless that is needless. Returns whether the sampler can count it as passed.
    fn try_program(
        &mut self,
        program: &(S, Vec<C>),
        most_events: u64,
        attempt: impl Fn(bool) -> Outcome,
    ) -> bool {
        // Each further hang or oversized search would take as long as the first.
        let is_over = self.smallest.as_ref().is_some_and(|it| it.ending != Ending::Violation);
        if is_over || self.passed.contains(program) {
            return true;
        }
        let mut outcome = attempt(self.is_narrow);
        if !self.is_narrow && outcome.as_ref().is_err_and(|it| it.ending == Ending::Limit) {
            self.is_narrow = true;
            outcome = attempt(true);
        }
        match outcome {
            Ok(Coverage { reached, schedules, events }) => {
                self.is_narrow |= reached.contains(LONG_SPIN);
                self.coverage.reached.extend(reached);
                self.coverage.schedules += schedules;
                self.coverage.events += events;
                self.is_narrow |= self.coverage.events > most_events;
                self.passed.insert(program.clone());
                true
            }
            // A program without a verdict is of no use for shrinking a violation.
            Err(it) if it.ending == Ending::Limit && self.smallest.is_some() => true,
            Err(mut counterexample) => {
                // Real threads report no steps.
                if counterexample.events.is_empty() {
                    let (setup, calls) = program;
                    let event = format!("the setup is {setup:?}, and the calls {calls:?}");
                    counterexample.events.push(event);
                }
                self.smallest = Some(counterexample);
                false
            }
        }
    }
}

/// A model whose states are programs, and whose actions append one call. The sampler walks it.
struct Writer<S, C> {
    setups: Vec<S>,
    calls: PhantomData<C>,
}

impl<S: Clone, C: Clone> Model for Writer<S, C> {
    type State = (S, Vec<C>);
    type Action = C;

    fn init_states(&self) -> Vec<Self::State> {
        self.setups.iter().map(|setup| (setup.clone(), Vec::new())).collect()
    }

    /// Offers nothing, because a strategy draws the calls.
    fn actions(&self, _: &Self::State, _: &mut Vec<C>) {}

    fn next_state(&self, program: &Self::State, call: C) -> Option<Self::State> {
        let (setup, mut calls) = program.clone();
        calls.push(call);
        Some((setup, calls))
    }
}
