//! Evaluates the undecided properties in states and steps.

use bisim_models::common::Plain;
use stateright::{Expectation, Model, Property};

use super::{End, Worker};
use crate::PlainAction;
use crate::identity::fingerprint::fingerprint;
use crate::search::found::StepEnd;

/// Returns whether `state` violates an invariant, or satisfies a `sometimes` property.
#[inline]
fn decides<M: Model>(model: &M, property: &Property<M>, state: &M::State) -> bool {
    (property.condition)(model, state) == (property.expectation == Expectation::Sometimes)
}

impl<M: Model<State: Plain, Action: PlainAction>> Worker<M> {
    /// Evaluates the properties that this state can still decide.
    #[inline]
    pub(super) fn judge(&mut self, state: &M::State, here: End) {
        let search = &self.search;
        let first = self.outgoing.len() == 1;
        let ends = self.found.ends.iter_mut().enumerate();
        for ((index, end), property) in ends.zip(&search.properties) {
            if end.is_some_and(|end| end < here || first && end.depth == here.depth) {
                continue;
            }
            if decides(&*search.model, property, state) {
                *end = Some(here);
                self.control.decided(
                    index,
                    property.expectation == Expectation::Always,
                    here.depth,
                );
            }
        }
    }

    /// Sets `undecided` to the step properties that this worker has not decided yet.
    pub(super) fn find_undecided(&mut self) {
        let ends = self.found.step_ends.iter().enumerate();
        self.undecided = ends.filter(|(_, end)| end.is_none()).map(|(place, _)| place).collect();
    }

    /// Evaluates the undecided step properties on a step from the state `from`.
    #[inline]
    pub(super) fn judge_step(&mut self, from: End, step: (&M::State, &M::Action, &M::State)) {
        let (search, (state, action, next)) = (&*self.search, step);
        for &place in &self.undecided {
            let (property, end) = (&search.steps[place], &mut self.found.step_ends[place]);
            let known = end.is_some_and(|end| end.from < from);
            if known || !property.is_decided_by(&search.model, state, action, next) {
                continue;
            }
            let here = StepEnd { from, to: search.key(&self.control, next) };
            *end = Some(end.map_or(here, |end| end.min(here)));
            let is_violated = property.expectation == Expectation::Always;
            self.control.decided(search.properties.len() + place, is_violated, from.depth + 1);
        }
    }

    /// Records a deadlock in `state`, which has no enabled step. Does nothing if the state is
    /// final, or if the search does not check for deadlocks (`is_final` is `None`).
    pub(super) fn judge_end(&mut self, state: &M::State, here: End) {
        let search = &self.search;
        let is_final = search.is_final.as_ref();
        if is_final.is_none_or(|is_final| is_final(&search.model, state)) {
            return;
        }
        let first = self.outgoing.len() == 1;
        let end = &mut self.found.deadlock;
        if end.is_none_or(|end| here < end && !first) {
            *end = Some(here);
        }
        // Report the deadlock one level deeper, so that all workers still finish this level.
        self.control.decided(search.properties.len() + search.steps.len(), true, here.depth + 1);
    }

    /// Returns whether `state`, which is outside the boundary, decides a property that this worker
    /// has not decided at a smaller depth. If not, there is no need to look the state up.
    #[inline]
    pub(super) fn is_decisive(&self, state: &M::State, depth: u32) -> bool {
        let search = &self.search;
        let mut properties = self.found.ends.iter().zip(&search.properties);
        properties.any(|(end, property)| {
            end.is_none_or(|end| end.depth >= depth) && decides(&*search.model, property, state)
        })
    }

    /// Returns whether the model was allowed to skip writing the next state of this step. It was if
    /// the step is `unchanged` and keeps the fingerprint, or if the step leaves the boundary and
    /// decides no property that `state` does not already decide.
    pub(super) fn may_write_nothing(
        &self,
        state: &M::State,
        action: &M::Action,
        unchanged: bool,
    ) -> bool {
        let model = &*self.search.model;
        model.next_state(state, action.clone()).is_some_and(|to| {
            if unchanged {
                return fingerprint(&to) == fingerprint(state);
            }
            let mut steps = self.found.step_ends.iter().zip(&self.search.steps);
            let decided = steps.any(|(end, property)| {
                end.is_none() && property.is_decided_by(model, state, action, &to)
            });
            let decides_more = (self.search.properties.iter())
                .any(|property| decides(model, property, &to) && !decides(model, property, state));
            !model.within_boundary(&to) && !decides_more && !decided
        })
    }
}
