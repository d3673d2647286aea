//! Shrinking of a failed run. Every candidate takes only actions that the model allows, so it is a
//! legal run, and it counts only if it fails for the same cause.

use std::rc::Rc;

use super::choices::{Choice, Draw};
use super::progress;
use super::runs::{Choose, Failed, Plan, Seen, System, run};
use crate::cases::minimize;

/// The maximum length of a run in which shrinking tries to remove every pair of steps.
const PAIRS_UP_TO: usize = 40;
/// The maximum number of replacements that shrinking tries for a listed action or an initial state.
const ALTERNATIVES: usize = 8;
/// The total number of simpler values that shrinking may try for the actions from a strategy.
const DRAWN_ALTERNATIVES: usize = 16_000;
/// The number of replays in which another thread's panic must recur to be attributed to this test.
const REPLAYS: usize = 3;

/// Removes and simplifies steps as long as that changes the run and keeps its failure.
pub(super) fn shrink<S: System>(system: &S, failed: Failed<S::Action>) -> Failed<S::Action> {
    progress::log(format_args!("fails; shrinking the counterexample"));
    let mut shrinker = Shrinker { system, best: failed, tries: DRAWN_ALTERNATIVES };
    loop {
        let (length, drawn) = (shrinker.best.choices.len(), shrinker.drawn_actions());
        minimize(shrinker.best.choices.clone(), |fewer| {
            shrinker
                .accepts(shrinker.best.plan.initial, &fewer)
                .then(|| shrinker.best.choices.clone())
        });
        shrinker.remove_pair();
        shrinker.simplify();
        // Repeat if an argument became simpler, too: more steps may then be removable.
        if shrinker.best.choices.len() == length && shrinker.drawn_actions() == drawn {
            return shrinker.confirmed();
        }
    }
}

struct Shrinker<'s, S: System> {
    system: &'s S,
    best: Failed<S::Action>,
    /// The number of attempts that remain of the budget [`DRAWN_ALTERNATIVES`].
    tries: usize,
}

impl<S: System> Shrinker<'_, S> {
    fn drawn_actions(&self) -> Vec<S::Action> {
        let drawn = self.best.choices.iter().filter(|choice| choice.draw.is_some());
        drawn.map(|choice| choice.action.clone()).collect()
    }

    /// Replays `choices`, and makes them the best run if they fail for the same cause. An action
    /// that the model no longer lists is skipped or, in a second attempt, replaced by one of its
    /// kind, because its arguments may have come from a removed step.
    fn accepts(&mut self, initial: usize, choices: &[Choice<S::Action>]) -> bool {
        let system = self.system;
        if choices.iter().all(|choice| choice.draw.is_some()) {
            let mut rest = choices.iter();
            // Without preconditions, skip the actions that the strategy cannot generate here. A
            // strategy often acts as a guard: for example, it draws no `Pop` for an empty stack.
            return self.keeps(initial, &mut |run, _| {
                let strategy =
                    (!system.has_preconditions()).then(|| system.strategy(run)).flatten();
                rest.find(|choice| strategy.as_ref().is_none_or(|it| choice.fits(it))).cloned()
            });
        }
        [false, true].into_iter().any(|replace| {
            let (mut rest, mut others) = (choices.iter(), Vec::new());
            self.keeps(initial, &mut |run, was_refused| {
                if let Some(other) = others.pop().filter(|_| was_refused) {
                    return Some(Choice::offered(other));
                }
                let offered = system.offered(run);
                let action = rest.find_map(|Choice { action, .. }| {
                    others.clear();
                    others.extend(Self::alike(&offered, action).filter(|_| replace).rev().cloned());
                    offered.contains(action).then(|| action.clone()).or_else(|| others.pop())
                });
                action.map(Choice::offered)
            })
        })
    }

    /// Removes two steps that undo each other, such as a push and a pop.
    fn remove_pair(&mut self) {
        let all = self.best.choices.clone();
        if all.len() > PAIRS_UP_TO {
            return;
        }
        for (i, j) in (0..all.len()).flat_map(|j| (0..j).map(move |i| (i, j))) {
            if self.accepts(
                self.best.plan.initial,
                &[&all[..i], &all[i + 1..j], &all[j + 1..]].concat(),
            ) {
                return;
            }
        }
    }

    /// Tries to replace the initial state by one listed earlier, and each action by a simpler one.
    fn simplify(&mut self) {
        let all = self.best.choices.clone();
        _ = (0..self.best.plan.initial.min(ALTERNATIVES))
            .any(|initial| self.accepts(initial, &all));
        for (index, choice) in all.iter().enumerate() {
            match &choice.draw {
                Some(draw) => self.simplify_drawn(draw),
                None => _ = (0..ALTERNATIVES).any(|rank| self.replace_offered(index, rank)),
            }
        }
    }

    /// Tries to replace step `index` by the `rank`-th action of its kind, if the model lists that
    /// one earlier. Returns whether the run still fails for the same cause.
    fn replace_offered(&mut self, index: usize, rank: usize) -> bool {
        let (system, mut rest) = (self.system, self.best.choices.clone().into_iter().enumerate());
        self.keeps(self.best.plan.initial, &mut |run, _| {
            let ((at, Choice { action, .. }), offered) = (rest.next()?, system.offered(run));
            if at != index {
                return offered.contains(&action).then(|| Choice::offered(action));
            }
            let mut earlier = Self::alike(&offered, &action).take_while(|other| **other != action);
            earlier.nth(rank).cloned().map(Choice::offered)
        })
    }

    /// Shrinks the action that `draw` generated, with its proptest value tree.
    fn simplify_drawn(&mut self, draw: &Rc<Draw<S::Action>>) {
        let is_own = |choice: &&mut Choice<S::Action>| {
            choice.draw.as_ref().is_some_and(|other| Rc::ptr_eq(other, draw))
        };
        let mut tree = draw.tree.borrow_mut();
        let mut has_changed = tree.simplify();
        while has_changed && self.tries > 0 {
            self.tries -= 1;
            let mut all = self.best.choices.clone();
            let Some(own) = all.iter_mut().find(is_own) else { return };
            own.action = tree.current();
            let fails = self.accepts(self.best.plan.initial, &all);
            has_changed = if fails { tree.simplify() } else { tree.complicate() };
        }
    }

    fn alike<'a>(
        all: &'a [S::Action],
        one: &S::Action,
    ) -> impl DoubleEndedIterator<Item = &'a S::Action> {
        let (kind, _) = S::kind(one);
        all.iter().filter(move |other| S::kind(other).0 == kind)
    }

    /// Runs a candidate, and keeps it if it fails for the same cause.
    fn keeps(&mut self, initial: usize, choose: &mut Choose<'_, S>) -> bool {
        let plan = Plan { initial, ..self.best.plan };
        let failed = run(self.system, plan, &mut Seen::default(), choose);
        let failed = failed.filter(|failed| failed.cause == self.best.cause);
        failed.map(|failed| self.best = failed).is_some()
    }

    /// Returns the shrunk run. Keeps a panic of another thread only if it recurs in every replay.
    fn confirmed(mut self) -> Failed<S::Action> {
        let mut panics = std::mem::take(&mut self.best.elsewhere);
        for _ in 0..if panics.is_empty() { 0 } else { REPLAYS } {
            self.accepts(self.best.plan.initial, &self.best.choices.clone());
            let again = std::mem::take(&mut self.best.elsewhere);
            panics.retain(|panic| again.iter().any(|other| other.location == panic.location));
        }
        panics.dedup_by(|one, other| one.location == other.location);
        self.best.elsewhere = panics;
        self.best
    }
}
