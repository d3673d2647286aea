//! Sleep sets: the search skips the look-up of a step's next state if it reaches that state by
//! another path. A model declares such steps with `Spec::sleeps_after`.
//!
//! Two independent steps lead to the same state in either order. The search knows the last action
//! that led to a state, and so takes them in one order only. It still reaches every state by a
//! shortest path.
//!
//! Symmetry reduction disables sleep sets: the other path may exist only from a symmetric state.

use bisim_models::common::Plain;
use stateright::Model;

use super::Worker;
use crate::PlainAction;

/// The maximum number of skipped next states that a worker remembers in one level, to verify them.
const MOST_EXPECTED: usize = 1 << 20;

impl<M: Model<State: Plain, Action: PlainAction>> Worker<M> {
    /// In a debug build, remembers the next state of a step that a sleep set skipped, to verify
    /// later that the search reaches it. Does nothing with several processes: another process may
    /// end the search before this one learns of it, and the state would then seem lost.
    ///
    /// # Panics
    /// If the skipped step leaves the boundary or decides a step property.
    #[inline]
    pub(super) fn note_sleeping_step(&mut self, state: &M::State, action: &M::Action) {
        if !cfg!(debug_assertions) || self.control.options.hosts.is_some() {
            return;
        }
        let model = &*self.search.model;
        let next = model.next_state(state, action.clone()).expect("a step that sleeps is enabled");
        let mut steps = self.search.steps.iter();
        let decides = steps.any(|property| property.is_decided_by(model, state, action, &next));
        assert!(
            model.within_boundary(&next) && !decides,
            "{action:?} is in the sleep set of {state:?}, but leaves the boundary or decides a \
             property; correct `Spec::sleeps_after`"
        );
        let fingerprint = self.search.key(&self.control, &next);
        if self.expected.len() < MOST_EXPECTED && !self.is_visited(fingerprint) {
            self.expected.push(fingerprint);
        }
    }

    /// In a debug build, asserts that the search has reached the states in `expected`, unless it
    /// has ended early or `depth` exceeds `max_depth`. All states up to `depth` must have arrived.
    ///
    /// # Panics
    /// If a sleep set has hidden a reachable state.
    pub(super) fn check_sleeping_steps(&mut self, depth: u32) {
        let expected = std::mem::take(&mut self.expected);
        if !self.control.ended() && !self.control.too_deep(depth) {
            let reached = expected.into_iter().all(|next| self.is_visited(next));
            assert!(
                reached,
                "a sleep set has hidden a reachable state; correct `Spec::sleeps_after`"
            );
        }
    }
}
