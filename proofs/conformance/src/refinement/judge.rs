//! The part of the refinement search that records failures, stutter cycles, gaps and vacuity.

use bisim_models::common::Spec;
use stateright::Expectation;

use super::coverage::Pair;
use super::edge::{check_edge, is_ambiguous, lacks};
use super::search::Search;
use super::{
    ConcreteAction, ConcreteState, Divergence, Failure, Mismatch, RefinedPath, Refinement,
};
use crate::checker::fingerprint_with_sets;
use crate::explorer::{Id, step_to};
use crate::report::Reason;

impl<R: Refinement> Search<'_, R> {
    fn path(&self, id: Id, edge: Option<(ConcreteAction<R>, ConcreteState<R>)>) -> RefinedPath<R> {
        let mut path = self.states.path(self.refinement.concrete(), id);
        path.steps.extend(edge);
        path
    }

    /// Counts a divergence from the model at the state `id`. Keeps a counterexample of the first.
    pub(super) fn diverge(
        &mut self,
        id: Id,
        edge: Option<(ConcreteAction<R>, ConcreteState<R>)>,
        failure: Failure,
        explanation: Reason,
    ) {
        self.answer.divergences += 1;
        if self.answer.divergence.is_none() {
            let path = Some(self.path(id, edge));
            let cycle = Vec::new();
            self.answer.divergence = Some(Divergence { failure, explanation, path, cycle });
        }
    }

    /// Records that `action` in `state` diverges from the model. Runs it again to explain why.
    pub(super) fn diverge_at(
        &mut self,
        id: Id,
        state: &ConcreteState<R>,
        action: &ConcreteAction<R>,
    ) {
        let refinement = self.refinement;
        let (after, label) = refinement.edge(state, action).expect("the edge was just taken");
        let images = (refinement.map(state), refinement.map(&after));
        let (failure, why) = check_edge(refinement, &images.0, &label, &images.1)
            .expect_err("images with different fingerprints differ");
        self.diverge(id, Some((action.clone(), after)), failure, why);
    }

    /// Counts a transition whose output disagrees with the model. Keeps a trace of the first.
    pub(super) fn mismatch_at(
        &mut self,
        id: Id,
        state: &ConcreteState<R>,
        action: &ConcreteAction<R>,
        mismatch: Mismatch,
    ) {
        self.answer.divergences += 1;
        if self.mismatch.is_none() {
            let (after, _) = self.refinement.edge(state, action).expect("the edge was just taken");
            let path = Some(self.path(id, Some((action.clone(), after))));
            let (failure, explanation) = mismatch.into_failure();
            self.mismatch = Some(Divergence { failure, explanation, path, cycle: Vec::new() });
        }
    }

    /// Records the `sometimes` properties that the state `id` reaches, and a violated invariant.
    pub(super) fn judge_properties(&mut self, id: Id, holds: &[bool]) {
        let mut violated = None;
        for ((property, reached), holds) in self.properties.iter().zip(&mut self.reached).zip(holds)
        {
            match property.expectation {
                Expectation::Sometimes => *reached |= holds,
                Expectation::Always if !holds => violated = Some(property.name),
                _ => {}
            }
        }
        let Some(name) = violated else { return };
        self.answer.violations += 1;
        if self.answer.violation.is_none() {
            self.answer.violation = Some(Divergence {
                failure: Failure::Property(name),
                explanation: Reason::Violates,
                path: Some(self.path(id, None)),
                cycle: Vec::new(),
            });
        }
    }

    /// Reports a cycle of stuttering steps, in which the system runs forever without a model step.
    pub(super) fn judge_stutters(&mut self) {
        let reversed = self.stutters.reversed(self.states.count());
        let Some(ids) = self.stutters.cycle(&reversed, self.states.count()) else { return };
        let stem = self.path(ids[0], None);
        let mut cycle: Vec<(ConcreteAction<R>, ConcreteState<R>)> = Vec::new();
        for &to in ids.iter().cycle().skip(1).take(ids.len()) {
            let from = cycle.last().map_or(stem.last(), |(_, state)| state);
            let concrete = self.refinement.concrete();
            let silent =
                |action: &_, next: &_| self.refinement.label(from, action, next).is_empty();
            let step = step_to(
                concrete,
                from,
                self.states.fingerprint(to),
                &fingerprint_with_sets,
                silent,
            );
            cycle.push(step.expect("the search took this stutter"));
        }
        self.answer.divergences += 1;
        let explanation = format!(
            "the system can loop forever through {} steps that map to no model action",
            cycle.len()
        );
        self.answer.divergence.get_or_insert(Divergence {
            failure: Failure::StutterCycle,
            explanation: explanation.into(),
            path: Some(stem),
            cycle,
        });
    }

    pub(super) fn judge_coverage(&mut self) {
        self.pairs.spread(&self.stutters.reversed(self.states.count()));
        self.answer.coverage = self.pairs.count();
        if let Some((id, image, place, pair)) = self.pairs.first_gap() {
            let path = self.path(id, None);
            let action = self.images.allowed(image)[place].clone();
            let actions = std::slice::from_ref(&action);
            let (failure, explanation) = if pair == Pair::Unexplained {
                let state = self.refinement.map(path.last());
                (Failure::Missing, lacks(self.refinement.specification(), &state, actions))
            } else {
                let classes = self.pairs.names_of_applying(self.refinement, path.last(), &action);
                let why = format!("{}: \"{}\"", is_ambiguous(actions), classes.join("\" and \""));
                (Failure::Ambiguous, why.into())
            };
            let path = Some(path);
            self.answer.gap = Some(Divergence { failure, explanation, path, cycle: Vec::new() });
            return;
        }
        let idle = self.answer.coverage.excepted.iter().find(|class| class.pairs == 0);
        self.answer.gap = idle.map(|class| Divergence {
            failure: Failure::IdleException,
            explanation: format!(
                "the exception class \"{}\" excuses no missing action",
                class.name
            )
            .into(),
            path: None,
            cycle: Vec::new(),
        });
    }

    pub(super) fn judge_vacuity(&mut self) {
        for (property, reached) in self.properties.iter().zip(&self.reached) {
            if property.expectation == Expectation::Sometimes && !reached {
                self.answer.vacuous.push(format!("\"{}\" is not reached", property.name));
            }
        }
        for (class, count) in self.answer.actions.iter().enumerate() {
            let has = self.refinement.specification().has(count.name);
            if has && count.taken == 0 && !self.images.ever_allow(class) {
                self.answer.vacuous.push(format!("the model never enables {}", count.name));
            }
        }
    }
}
