//! Shortening a walk. Each candidate is run on the model, so the result is a path of the model.

use std::collections::HashMap;
use std::ops::Range;
use std::panic::{AssertUnwindSafe, catch_unwind};

use bisim_models::common::Model as _;

use super::rules::{Rules, Trail, state_at};
use crate::{Untyped, UntypedAction, fingerprint};

/// The limit on the work of shortening one path. Shortening stops once the candidate paths that it
/// has tried add up to this many steps.
const BUDGET: usize = 400_000;

/// Returns a path that satisfies `goal` and is no longer than `path`, which must satisfy it too.
pub(super) fn shorten(rules: &Rules<'_>, path: Trail, goal: &dyn Fn(&Trail) -> bool) -> Trail {
    let mut shortener = Shortener { rules, goal, best: path, budget: BUDGET };
    // The model may panic on a candidate. The best path so far is then the result.
    let _ = catch_unwind(AssertUnwindSafe(|| shortener.run()));
    shortener.best
}

struct Shortener<'s> {
    rules: &'s Rules<'s>,
    goal: &'s dyn Fn(&Trail) -> bool,
    best: Trail,
    budget: usize,
}

/// How to replay a step that is no longer enabled because earlier steps were removed.
#[derive(Clone, Copy, PartialEq)]
enum Repair {
    /// The step is left out.
    Skip,
    /// Another action of the same class and lane (thread or node) replaces the step, for example
    /// the delivery of a message with another term.
    Replace,
}

impl Shortener<'_> {
    fn run(&mut self) {
        self.take_shortcuts(|_, _| Vec::new());
        loop {
            let before = self.best.steps.len();
            self.remove_chunks();
            self.take_shortcuts(|rules, state| rules.offered(state));
            if self.best.steps.len() == before {
                return;
            }
        }
    }

    /// Delta debugging (Zeller and Hildebrandt 2002): leaves out ever smaller runs of steps.
    fn remove_chunks(&mut self) {
        let mut size = self.best.steps.len().div_ceil(2);
        while size > 0 {
            let mut start = 0;
            while start + size <= self.best.steps.len() && self.goes_on() {
                if !self.remove(start..start + size) {
                    start += size.div_ceil(2);
                }
            }
            size /= 2;
        }
    }

    fn goes_on(&self) -> bool {
        self.budget > 0 && !self.rules.options.is_interrupted()
    }

    fn remove(&mut self, steps: Range<usize>) -> bool {
        let rest: Vec<_> = self.best.steps[steps.end..].iter().map(|step| step.0.clone()).collect();
        [Repair::Skip, Repair::Replace].into_iter().any(|how| self.attempt(steps.start, &rest, how))
    }

    /// Removes loops from the best path, and skips ahead where an action leads to a later state of
    /// that path. `others` lists the actions to try in a state.
    fn take_shortcuts(&mut self, others: fn(&Rules<'_>, &Untyped) -> Vec<UntypedAction>) {
        // Keep the path's last step, because it may be the one that violates a step property.
        let Some(last) = self.best.steps.len().checked_sub(1) else { return };
        let key = |at| fingerprint(state_at(&self.best, at));
        let latest: HashMap<_, _> = (0..=last).map(|at| (key(at), at)).collect();
        let (mut actions, mut at) = (Vec::new(), 0);
        while at <= last && self.goes_on() {
            at = latest[&key(at)];
            let state = state_at(&self.best, at);
            let jumps = others(self.rules, state).into_iter().filter_map(|action| {
                let next = self.rules.model.next_state(state, action.clone())?;
                Some((*latest.get(&fingerprint(&next)).filter(|&&to| to > at)?, action))
            });
            let own = || (at + 1, self.best.steps[at].0.clone());
            let (to, action) = jumps.max_by_key(|&(to, _)| to).unwrap_or_else(own);
            actions.push(action);
            at = to;
        }
        self.attempt(0, &actions, Repair::Skip);
    }

    /// Replays `actions` after the first `kept` steps of the best path, until `goal` holds. If it
    /// does, stores the new path as the best one and returns `true`.
    fn attempt(&mut self, kept: usize, actions: &[UntypedAction], repair: Repair) -> bool {
        self.budget = self.budget.saturating_sub(kept + actions.len());
        let steps = self.best.steps[..kept].to_vec();
        let mut path = Trail { initial: self.best.initial.clone(), steps };
        let mut actions = actions.iter();
        while !(self.goal)(&path) {
            if !self.rules.is_within(&path) {
                path.steps.pop();
            }
            let step = actions.find_map(|action| self.step(path.last(), action, repair));
            let Some(step) = step else { return false };
            path.steps.push(step);
        }
        self.best = path;
        true
    }

    fn step(
        &self,
        state: &Untyped,
        wanted: &UntypedAction,
        repair: Repair,
    ) -> Option<(UntypedAction, Untyped)> {
        let Rules { instance, model, .. } = self.rules;
        let kind = |action: &UntypedAction| (action.class(), instance.lane_of(action));
        let (mut offered, wanted_kind) = (self.rules.offered(state), kind(wanted));
        offered.retain(|action| kind(action) == wanted_kind);
        let same = offered.iter().filter(|&action| action == wanted);
        let similar = offered.iter().filter(|_| repair == Repair::Replace);
        let take = |a: &UntypedAction| Some((a.clone(), model.next_state(state, a.clone())?));
        same.chain(similar).find_map(take)
    }
}
