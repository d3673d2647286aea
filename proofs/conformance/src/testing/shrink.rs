//! Shrinking of a failed run. Every candidate takes offered actions only, so it is a legal run.

use super::runs::{Failed, Seen, System, run};
use crate::cases::minimize;

/// The longest run from which every pair of steps is removed in turn.
const PAIRS_UP_TO: usize = 40;
/// The most simpler actions that are tried in the place of one.
const ALTERNATIVES: usize = 8;

/// Removes and simplifies steps as long as the run gets shorter and still fails.
pub(super) fn shrink<S: System>(
    system: &S,
    initial: usize,
    failed: Failed<S::Action>,
) -> Failed<S::Action> {
    let mut shrinker = Shrinker { system, initial, best: failed };
    loop {
        let before = shrinker.best.actions.len();
        minimize(shrinker.best.actions.clone(), |fewer| {
            shrinker.accepts(&fewer).then(|| shrinker.best.actions.clone())
        });
        shrinker.remove_pair();
        shrinker.simplify();
        if shrinker.best.actions.len() == before {
            return shrinker.best;
        }
    }
}

struct Shrinker<'s, S: System> {
    system: &'s S,
    initial: usize,
    best: Failed<S::Action>,
}

impl<S: System> Shrinker<'_, S> {
    /// Keeps these actions if they fail. An action that is no longer offered is skipped, or else
    /// replaced by one of its kind: its arguments may have come from a removed step.
    fn accepts(&mut self, actions: &[S::Action]) -> bool {
        [false, true].into_iter().any(|replace| {
            let mut rest = actions.iter();
            self.keeps(|offered| {
                rest.find_map(|action| match offered.contains(action) {
                    true => Some(action.clone()),
                    false => Self::alike(offered, action).next().filter(|_| replace).cloned(),
                })
            })
        })
    }

    /// Removes two steps that undo each other, such as a push and a pop.
    fn remove_pair(&mut self) {
        let actions = self.best.actions.clone();
        if actions.len() > PAIRS_UP_TO {
            return;
        }
        for (i, j) in (0..actions.len()).flat_map(|j| (0..j).map(move |i| (i, j))) {
            if self.accepts(&[&actions[..i], &actions[i + 1..j], &actions[j + 1..]].concat()) {
                return;
            }
        }
    }

    /// Replaces each action by one of its kind that is offered before it.
    fn simplify(&mut self) {
        for index in 0..self.best.actions.len() {
            for rank in 0..ALTERNATIVES {
                let mut rest = self.best.actions.clone().into_iter().enumerate();
                let simpler = self.keeps(|offered| match rest.next()? {
                    (at, action) if at == index => {
                        let alike = Self::alike(offered, &action);
                        alike.take_while(|other| **other != action).nth(rank).cloned()
                    }
                    (_, action) => offered.contains(&action).then_some(action),
                });
                if simpler {
                    break;
                }
            }
        }
    }

    fn alike<'a>(all: &'a [S::Action], one: &S::Action) -> impl Iterator<Item = &'a S::Action> {
        all.iter().filter(move |other| S::kind(other) == S::kind(one))
    }

    /// Runs a candidate, and keeps it if it fails.
    fn keeps(&mut self, choose: impl FnMut(&[S::Action]) -> Option<S::Action>) -> bool {
        let failed = run(self.system, self.initial, &mut Seen::default(), choose);
        failed.map(|failed| self.best = failed).is_some()
    }
}
