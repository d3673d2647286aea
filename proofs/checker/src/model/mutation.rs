//! A model with one action changed: a bug is seeded in it while the model itself stays clean.

use std::fmt;
use std::sync::Arc;

use bisim_models::common::{Disabled, Model, Spec};

use crate::report::memory_of_bug::Layout;

/// The result of a mutated step: the next state and the bug's 64 bits of extra state, or the reason
/// why the action is disabled. `None` means that the unchanged model takes the step.
pub type Mutated<S> = Option<Result<(S, u64), Disabled>>;

/// Takes `action` in the unmutated `model`, and applies `change` to the next state. The result is
/// always `Some`, so that the closure of [`Mutation::new`] can return it directly.
pub fn step_with<S: Spec>(
    model: &S,
    state: &S::State,
    action: &S::Action,
    change: impl FnOnce(&mut S::State),
) -> Option<Result<S::State, Disabled>> {
    Some(model.step(state, action).map(|mut next| {
        change(&mut next);
        next
    }))
}

type State<M> = <M as Model>::State;
type Action<M> = <M as Model>::Action;
type Step<M> = dyn Fn(&M, &State<M>, &Action<M>, u64) -> Mutated<State<M>> + Send + Sync;
type Offer<M> = dyn Fn(&M, &State<M>, u64, &mut Vec<Action<M>>) + Send + Sync;

pub(crate) type LayoutOf<M> = dyn Fn(&M) -> Layout + Send + Sync;

/// A seeded bug: a function that overrides some steps of an otherwise unchanged model.
///
/// A buggy algorithm may need more state than the correct one, such as a value that it read too
/// early. A mutation has a *memory* of 64 bits for that, which starts at 0 and is part of the
/// state. A trace shows it as one number, or as [flags](Self::with_flags) or
/// [numbers](Self::with_numbers).
pub struct Mutation<M: Model> {
    step: Arc<Step<M>>,
    offer: Option<Arc<Offer<M>>>,
    pub(crate) layout: Option<Arc<LayoutOf<M>>>,
}

impl<M: Model> Mutation<M> {
    /// Creates a mutation without extra state. `step` returns the buggy result of an action in a
    /// state, or `None` to use the model's own step.
    pub fn new(
        step: impl Fn(&M, &M::State, &M::Action) -> Option<Result<M::State, Disabled>>
        + Send
        + Sync
        + 'static,
    ) -> Self {
        Self::remembering(move |model, state, action, memory| {
            Some(step(model, state, action)?.map(|next| (next, memory)))
        })
    }

    /// Creates a mutation with 64 bits of extra state. `step` receives these bits and returns their
    /// new value with the next state, or returns `None` to use the model's own step.
    pub fn remembering(
        step: impl Fn(&M, &M::State, &M::Action, u64) -> Mutated<M::State> + Send + Sync + 'static,
    ) -> Self {
        Self { step: Arc::new(step), offer: None, layout: None }
    }

    /// Adds actions that the unchanged model does not list. `offer` receives a state and the bug's
    /// 64 bits of extra state, and appends the additional actions.
    #[must_use]
    pub fn offering(
        self,
        offer: impl Fn(&M, &M::State, u64, &mut Vec<M::Action>) + Send + Sync + 'static,
    ) -> Self {
        Self { offer: Some(Arc::new(offer)), ..self }
    }

    /// Makes traces show the bug's 64 bits of extra state as named flags. Each process has one bit
    /// for each of `names`, and process 0 has the lowest bits.
    #[must_use]
    pub fn with_flags(self, names: &'static [&'static str]) -> Self {
        Self { layout: Some(Arc::new(move |_| Layout::Flags(names))), ..self }
    }

    /// Makes traces show the bug's 64 bits of extra state as one number called `name` for each
    /// process. Each number is `bits` wide, and is stored with `offset` added. With a width of 64
    /// there is a single number.
    #[must_use]
    pub fn with_numbers(
        self,
        name: &'static str,
        bits: impl Fn(&M) -> u32 + Send + Sync + 'static,
        offset: u64,
    ) -> Self {
        let layout = move |model: &M| Layout::Numbers { name, bits: bits(model), offset };
        Self { layout: Some(Arc::new(layout)), ..self }
    }

    /// Applies the mutation to one step. `memory` is the bug's extra state before the step. Returns
    /// `None` if the mutation leaves this step to the unchanged model.
    pub fn step(
        &self,
        model: &M,
        state: &M::State,
        action: &M::Action,
        memory: u64,
    ) -> Mutated<M::State> {
        (self.step)(model, state, action, memory)
    }

    pub(crate) fn offer(
        &self,
        model: &M,
        state: &M::State,
        memory: u64,
        actions: &mut Vec<M::Action>,
    ) {
        if let Some(offer) = &self.offer {
            offer(model, state, memory, actions);
        }
    }
}

impl<M: Model> Clone for Mutation<M> {
    fn clone(&self) -> Self {
        Self {
            step: Arc::clone(&self.step),
            offer: self.offer.clone(),
            layout: self.layout.clone(),
        }
    }
}

impl<M: Model> fmt::Debug for Mutation<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Mutation").finish_non_exhaustive()
    }
}
