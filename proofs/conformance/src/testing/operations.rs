//! A data structure that follows the actions of its model.

use std::mem::discriminant;

use stateright::Model;

use super::adapter::{PlainModel, offered, shown};
use super::runs::{Seen, System, states_after};
use crate::checker::fingerprint;
use crate::report::{Trace, from_debug};

/// A step of the model, which the implementation must now take as well.
#[non_exhaustive]
pub struct Step<'a, M: Model> {
    /// The state of the model before the action.
    pub before: &'a M::State,
    /// The action.
    pub action: &'a M::Action,
    /// The state of the model after the action.
    pub after: &'a M::State,
}

pub(super) struct Operations<'a, M: Model, I> {
    pub(super) model: &'a M,
    pub(super) new: &'a dyn Fn(&M::State) -> I,
    pub(super) apply: &'a dyn Fn(&mut I, Step<'_, M>),
}

impl<M: PlainModel, I> System for Operations<'_, M, I> {
    type Action = M::Action;
    type Run = (I, M::State);

    fn initial_states(&self) -> usize {
        self.model.init_states().len()
    }

    fn begin(&self, initial: usize) -> Result<Self::Run, String> {
        let state = self.model.init_states().swap_remove(initial);
        Ok(((self.new)(&state), state))
    }

    fn offered(&self, (_, state): &Self::Run) -> Vec<M::Action> {
        offered(self.model, state)
    }

    fn kind(action: &M::Action) -> (u64, u64) {
        (fingerprint(&discriminant(action)), 1)
    }

    fn take(&self, run: &mut Self::Run, action: &M::Action) -> Result<Option<u64>, String> {
        let (implementation, state) = run;
        let next = self.model.next_state(state, action.clone());
        Ok(next.filter(|next| self.model.within_boundary(next)).map(|next| {
            (self.apply)(implementation, Step { before: state, action, after: &next });
            *state = next;
            1
        }))
    }

    fn evaluate(&self, (_, state): &Self::Run, seen: &mut Seen) -> Result<(), String> {
        seen.evaluate(self.model, state)
    }

    fn trace(&self, initial: usize, actions: &[M::Action]) -> Trace {
        let first = self.model.init_states().swap_remove(initial);
        let steps = states_after(self.model, first.clone(), actions);
        let steps = steps.map(|(action, state)| (from_debug(action), None, shown(&state)));
        Trace::new(Vec::new(), shown(&first), steps.collect())
    }
}
