//! The labels by which a model's actions belong to calls.
//!
//! Only an `Arrive` is forced to happen, and only where no thread can move. A model may make a
//! `Step` optional, and a thread's first wait may be for an inner mutex, before it has arrived.

use std::cell::Cell;

use stateright::Model;

use super::cases::Offer;
use super::paths::{Kind, Move, Open};
use crate::panics;
use crate::testing::adapter::offered;

/// The meaning of a model's action for the calls of
/// [`Test::threads_in_steps`](crate::Test::threads_in_steps). `C` is a call, `R` a reply, and the
/// number is the [thread](super::Caller::thread) that makes the call.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Label<C, R> {
    /// A step of the thread's call that does not end it. It may happen at any time during the call.
    Step(usize, C),
    /// A step by which the thread's call joins a queue. It must have happened when a later call
    /// begins while no thread can move, so the check covers the order of the queue.
    Arrive(usize, C),
    /// The last step of the thread's call, with its reply.
    Return(usize, C, R),
    /// A last step that the call may take, but need not: it may also stay blocked.
    MayReturn(usize, C, R),
    /// The last step of a call whose future is dropped. One that has taken no step needs none.
    Cancel(usize, C),
    /// A step that belongs to no call, such as that of a pool's worker. It may happen at any time,
    /// and must happen before a call stays blocked.
    Internal,
}

impl<C, R> Label<C, R> {
    /// Returns the thread and the call, unless the step is internal, and the kind of step.
    fn split(self) -> (Option<(usize, C)>, Kind<R>) {
        match self {
            Self::Step(thread, call) => (Some((thread, call)), Kind::Step),
            Self::Arrive(thread, call) => (Some((thread, call)), Kind::Arrive),
            Self::Return(thread, call, reply) => (Some((thread, call)), Kind::Return(reply)),
            Self::MayReturn(thread, call, reply) => (Some((thread, call)), Kind::MayReturn(reply)),
            Self::Cancel(thread, call) => (Some((thread, call)), Kind::Cancel),
            Self::Internal => (None, Kind::Step),
        }
    }
}

/// A model with the function that labels its actions.
pub(super) struct Labelled<'a, M, F> {
    model: &'a M,
    label: F,
    /// Whether `label` has panicked on a disabled action. Most functions accept those, and it is
    /// faster to compute the next state only for the actions of open calls.
    needs_enabled_actions: Cell<bool>,
}

impl<'a, M, F, C, R> Labelled<'a, M, F>
where
    M: Model<State: PartialEq, Action: Clone>,
    F: Fn(&M::State, &M::Action) -> Label<C, R>,
    C: PartialEq,
{
    pub(super) fn new(model: &'a M, label: F) -> Self {
        Self { model, label, needs_enabled_actions: Cell::new(false) }
    }

    /// Returns the internal steps in `state`, and the steps of the `open` calls.
    pub(super) fn moves(&self, state: &M::State, open: &[Open<'_, C>]) -> Vec<Move<M::State, R>> {
        let index_of = |(thread, call): (usize, C)| {
            open.iter().find(|it| it.thread == thread && *it.call == call).map(|it| it.index)
        };
        let as_move = |(action, label): (M::Action, Label<C, R>)| {
            let (owner, kind) = label.split();
            let call = match owner {
                Some(owner) => Some(index_of(owner)?),
                None => None,
            };
            let next = self.model.next_state(state, action)?;
            // An internal step that changes nothing cannot release a call.
            (call.is_some() || next != *state).then_some(Move { call, kind, next })
        };
        self.labelled_actions(state).filter_map(as_move).collect()
    }

    /// Returns the call to which `action` belongs. A disabled action counts, because the code must
    /// also meet a call that no random walk of the model enables.
    pub(super) fn offers(&self, state: &M::State, action: &M::Action) -> Vec<Offer<C>> {
        let label = self.try_label(state, action).or_else(|| self.label_if_enabled(state, action));
        let Some((Some((thread, call)), kind)) = label.map(Label::split) else { return Vec::new() };
        vec![Offer { thread, call, goes_on: matches!(kind, Kind::Step | Kind::Arrive) }]
    }

    fn labelled_actions(&self, state: &M::State) -> impl Iterator<Item = (M::Action, Label<C, R>)> {
        let actions = offered(self.model, state);
        let all = || actions.iter().map(|action| Some((self.label)(state, action))).collect();
        let all = (!self.needs_enabled_actions.get()).then(|| panics::guarded(all).ok()).flatten();
        let labels: Vec<_> = all.unwrap_or_else(|| {
            self.needs_enabled_actions.set(true);
            actions.iter().map(|action| self.label_if_enabled(state, action)).collect()
        });
        actions.into_iter().zip(labels).filter_map(|(action, label)| Some((action, label?)))
    }

    fn try_label(&self, state: &M::State, action: &M::Action) -> Option<Label<C, R>> {
        panics::guarded(|| (self.label)(state, action)).ok()
    }

    fn label_if_enabled(&self, state: &M::State, action: &M::Action) -> Option<Label<C, R>> {
        self.model.next_state(state, action.clone()).map(|_| (self.label)(state, action))
    }
}
