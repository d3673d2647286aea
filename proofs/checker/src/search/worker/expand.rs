//! Takes the steps from the states of a level.
//!
//! A model may give two hints, which change no count. A step out of the bounds may skip its next
//! state (`Draft::leave_out`), and a step in a sleep set is counted but not looked up
//! (`Spec::sleeps_after`). A debug build in a single process checks both claims.

use std::hint::black_box;
use std::sync::Arc;

use bisim_models::common::{Draft, Plain};
use stateright::Model;

use super::{Arrival, ArrivalOf, Cursor, End, Search, Worker};
use crate::PlainAction;
use crate::search::batch::Batch;
use crate::search::store::queues::Block;
use crate::search::store::tree::{Branch, Origin};
use crate::temporal::OUTSIDE;

/// A state whose steps a worker takes.
pub(super) struct Source<'s, M: Model> {
    pub(super) state: &'s M::State,
    pub(super) fingerprint: u64,
    /// The action that led to the state, if it is known and sleep sets are on.
    pub(super) last: Option<&'s M::Action>,
}

impl<M: Model<State: Plain, Action: PlainAction>> Worker<M> {
    /// Takes every step from the states of a block. Returns the number of these states.
    pub(super) fn expand(
        &mut self,
        block: Block,
        actions: &mut Vec<M::Action>,
        send: &mut dyn FnMut(Batch),
    ) -> usize {
        let branch: Branch = match block.downcast::<Vec<ArrivalOf<M>>>() {
            Ok(block) if self.policy.drops_states(self.control.distinct()) => {
                self.branch_of(*block)
            }
            Ok(block) => {
                let states = block.len();
                self.expand_stored(*block, actions, send);
                return states;
            }
            Err(block) => *block.downcast().expect("all workers explore one model"),
        };
        self.expand_branch(&branch, actions, send);
        branch.links().len()
    }

    /// Takes every step from the states in `block`. Their new successors are queued as whole
    /// states, not as links of the search tree.
    fn expand_stored(
        &mut self,
        block: Vec<ArrivalOf<M>>,
        actions: &mut Vec<M::Action>,
        send: &mut dyn FnMut(Batch),
    ) {
        let search = Arc::clone(&self.search);
        let mut next = Draft::OF_SEARCH;
        // Prefetch the states, which may have left the CPU cache since they were queued. A cheap
        // call on each lets the loads overlap, whereas the steps would stall on them one by one.
        black_box(
            search.is_packed
                || block.iter().all(|arrival| search.model.within_boundary(&arrival.state)),
        );
        for Arrival { state, fingerprint, last, .. } in block {
            if self.control.ended() {
                return;
            }
            let source = Source { state: &state, fingerprint, last: last.as_ref() };
            self.expand_state(&search, source, (actions, &mut next), send);
            // Recycle the state now, so that the next steps reuse its memory while that is cached.
            self.recycle(state);
        }
    }

    /// Takes every step from one state. `actions` and `next` are buffers.
    pub(super) fn expand_state(
        &mut self,
        search: &Search<M>,
        Source { state, fingerprint, last }: Source<'_, M>,
        (actions, next): (&mut Vec<M::Action>, &mut Draft<M::State>),
        send: &mut dyn FnMut(Batch),
    ) {
        let from = End { depth: self.at, fingerprint };
        self.cursor = Cursor::at(from);
        if self.recorder.is_on() {
            let holds = |goal: usize| (search.goals[goal].condition)(&search.model, state);
            self.recorder.state(fingerprint, &holds, &|| search.untyped(state));
        }
        self.reached.clear();
        actions.clear();
        search.model.actions(state, actions);
        self.policy.explored += 1;
        let mut goes_on = false;
        for (index, action) in actions.iter().enumerate() {
            self.cursor.action = Some(index);
            if !(search.step)(&search.model, (state, last), action, next)
                || search.only_within && self.leaves_boundary(next)
            {
                continue;
            }
            goes_on = true;
            let class = self.found.taken.get_mut((search.class_of)(action));
            *class.expect("an action's class must be an index into the class names") += 1;
            if next.sleeps() {
                self.note_sleeping_step(state, action);
                continue;
            }
            self.follow(from, (state, action), next, send);
        }
        self.cursor.action = None;
        if self.recorder.is_on() {
            self.recorder.end_state();
        }
        if !goes_on {
            self.judge_end(state, from);
        }
        self.audit_steps(state, from);
    }

    pub(super) fn is_symmetric(&self) -> bool {
        self.control.options.symmetry && self.search.symmetry.is_some()
    }

    pub(super) fn lets_steps_sleep(&self) -> bool {
        self.search.same_action.is_some() && self.control.lets_steps_sleep()
    }

    /// Returns whether the step that was just taken leads outside the boundary.
    fn leaves_boundary(&self, next: &mut Draft<M::State>) -> bool {
        let stays = next.sleeps() || next.is_unchanged();
        !stays && next.written().is_none_or(|to| !self.search.model.within_boundary(to))
    }

    /// Checks and records the step that was just taken. Buffers its next state for look-up, unless
    /// the step is a self-loop, the state was reached recently, or the state is known to lie
    /// outside the boundary and to decide no property.
    #[inline]
    fn follow(
        &mut self,
        from: End,
        (state, action): (&M::State, &M::Action),
        next: &mut Draft<M::State>,
        send: &mut dyn FnMut(Batch),
    ) {
        let unchanged = next.is_unchanged();
        let Some(to) = next.written() else {
            debug_assert!(self.may_write_nothing(state, action, unchanged), "{action:?}");
            return match unchanged {
                true => self.judge_step(from, (state, action, state)),
                false => self.record_step(action, OUTSIDE),
            };
        };
        self.judge_step(from, (state, action, to));
        let is_outside = !self.search.is_packed && !self.search.model.within_boundary(to);
        if is_outside && !self.is_decisive(to, from.depth + 1) {
            return self.record_step(action, OUTSIDE);
        }
        let (fingerprint, parent) = (self.audited_key(to), from.fingerprint);
        self.record_step(action, if is_outside { OUTSIDE } else { fingerprint });
        if fingerprint == parent {
            self.audit_loop(fingerprint, state, to);
        } else if self.recent.insert(fingerprint) {
            let last = self.lets_steps_sleep().then(|| action.clone());
            let action = self.cursor.action.unwrap_or_default() as u16;
            let origin = self.origin.map(|origin| Origin { action, ..origin });
            self.pack(Arrival { state: next.take(), fingerprint, parent, last, origin }, send);
            if let Some(old) = self.old.pop() {
                next.put(old);
            }
        }
    }

    #[inline]
    fn record_step(&mut self, action: &M::Action, to: u64) {
        if to == OUTSIDE {
            self.found.left_boundary[(self.search.class_of)(action)] += 1;
        }
        if self.recorder.is_on() {
            self.recorder.step(to, &|| self.search.untyped_action(action));
        }
    }
}
