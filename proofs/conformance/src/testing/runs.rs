//! Random runs of a system under test together with its model.

use std::collections::{BTreeMap, BTreeSet};

use stateright::{Expectation, Model};

use super::panics::caught;
use super::shrink::shrink;
use super::{Report, Test};
use crate::checker::Verdict;
use crate::report::Trace;
use crate::simulation::Rng;

/// An implementation and its model, which take steps together.
pub(super) trait System {
    /// The steps that a run chooses from.
    type Action: Clone + PartialEq;
    /// The state of both during a run.
    type Run;

    /// The number of initial states.
    fn initial_states(&self) -> usize;

    /// Starts a run in one of the initial states.
    fn begin(&self, initial: usize) -> Result<Self::Run, String>;

    /// The actions that may come next.
    fn offered(&self, run: &Self::Run) -> Vec<Self::Action>;

    /// The kind of an action, and the weight of that kind.
    fn kind(action: &Self::Action) -> (u64, u64);

    /// Takes an action. Returns the number of model steps, or `None` if nothing happened.
    fn take(&self, run: &mut Self::Run, action: &Self::Action) -> Result<Option<u64>, String>;

    /// Evaluates the properties in the current state.
    fn evaluate(&self, run: &Self::Run, seen: &mut Seen) -> Result<(), String>;

    /// The trace of some actions.
    fn trace(&self, initial: usize, actions: &[Self::Action]) -> Trace;
}

/// The model steps and the `sometimes` properties of some runs.
#[derive(Default)]
pub(super) struct Seen {
    steps: u64,
    reached: BTreeMap<&'static str, bool>,
}

impl Seen {
    /// Checks the invariants of a model in a state, and notes its `sometimes` properties.
    pub(super) fn evaluate<M: Model>(&mut self, model: &M, state: &M::State) -> Result<(), String> {
        for property in model.properties() {
            let (name, holds) = (property.name, (property.condition)(model, state));
            match property.expectation {
                Expectation::Always if !holds => {
                    return Err(format!("the invariant \"{name}\" is violated"));
                }
                Expectation::Sometimes => *self.reached.entry(name).or_default() |= holds,
                Expectation::Always | Expectation::Eventually => {}
            }
        }
        Ok(())
    }
}

/// A run that fails at its last action.
pub(super) struct Failed<A> {
    pub(super) actions: Vec<A>,
    pub(super) why: String,
}

/// Runs one case until it fails, or `choose` picks none of the offered actions.
pub(super) fn run<S: System>(
    system: &S,
    initial: usize,
    seen: &mut Seen,
    mut choose: impl FnMut(&[S::Action]) -> Option<S::Action>,
) -> Option<Failed<S::Action>> {
    let mut actions = Vec::new();
    let ended = caught(|| {
        let mut run = system.begin(initial)?;
        system.evaluate(&run, seen)?;
        while let Some(action) = choose(&system.offered(&run)) {
            actions.push(action.clone());
            let Some(steps) = system.take(&mut run, &action)? else {
                actions.pop();
                continue;
            };
            seen.steps += steps;
            system.evaluate(&run, seen)?;
        }
        Ok(())
    });
    ended.err().map(|why| Failed { actions, why })
}

/// Runs the cases of a test, and shrinks the first that fails.
pub(super) fn sample<S: System>(system: &S, test: &Test) -> Report {
    let mut report = Report::new("sampled", "model steps");
    let initial_states = system.initial_states() as u64;
    if initial_states == 0 {
        return report.ended(Verdict::Vacuous, "`init_states` is empty: add a state".to_owned());
    }
    let mut seen = Seen::default();
    for seed in test.seeds() {
        let mut rng = Rng::new(seed);
        let initial = rng.below(initial_states) as usize;
        let mut chooser = Chooser { rng, kinds: Vec::new(), left: test.max_steps };
        if let Some(failed) = run(system, initial, &mut seen, |all| chooser.choose::<S>(all)) {
            let Failed { actions, why } = shrink(system, initial, failed);
            report.trace = caught(|| Ok(system.trace(initial, &actions))).ok();
            return report.ended(Verdict::Violated, why).with_seed(seed);
        }
    }
    report.steps = seen.steps;
    let missed = seen.reached.iter().filter(|(_, reached)| !**reached);
    report.unless_vacuous(missed.map(|(name, _)| format!("\"{name}\" is not reached")).collect())
}

/// The random choices of one case: first a kind of action, then an action of that kind. Each case
/// scales the weights of the kinds in its own way, so that one fills a queue and another drains it.
struct Chooser {
    rng: Rng,
    /// The kinds so far, each with its weight in this case.
    kinds: Vec<(u64, u64)>,
    left: usize,
}

impl Chooser {
    fn choose<S: System>(&mut self, offered: &[S::Action]) -> Option<S::Action> {
        self.left = self.left.checked_sub(1)?;
        let mut present = BTreeSet::new();
        for (kind, weight) in offered.iter().map(S::kind) {
            if present.insert(kind) && self.kinds.iter().all(|(known, _)| *known != kind) {
                self.kinds.push((kind, weight << (2 * self.rng.below(4))));
            }
        }
        let mut kinds = self.kinds.iter().filter(|(kind, _)| present.contains(kind));
        let point = self.rng.below(kinds.clone().map(|(_, weight)| weight).sum::<u64>().max(1));
        let mut sum = 0;
        let (kind, _) = kinds.find(|(_, weight)| {
            sum += weight;
            sum > point
        })?;
        let actions: Vec<_> = offered.iter().filter(|action| S::kind(action).0 == *kind).collect();
        self.rng.pick(&actions).copied().cloned()
    }
}

/// Each action with the state after it. An action that panics leaves the state as it is.
pub(super) fn states_after<'a, M: Model<State: Clone, Action: Clone>>(
    model: &M,
    mut state: M::State,
    actions: &'a [M::Action],
) -> impl Iterator<Item = (&'a M::Action, M::State)> {
    actions.iter().map(move |action| {
        if let Ok(Some(next)) = caught(|| Ok(model.next_state(&state, action.clone()))) {
            state = next;
        }
        (action, state.clone())
    })
}
