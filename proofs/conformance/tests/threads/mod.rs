//! Tests of `Test::threads`, and of its stand-ins.

#![expect(clippy::unwrap_used, reason = "the code under test locks as users do")]

mod channel;
mod hazards;
mod stand_ins;
mod steps;

use std::fmt::Debug;
use std::hash::Hash;

use stateright::{Model, Property};

/// A model with fixed actions, and a function for their effects.
struct Rules<S, A> {
    initial: Vec<S>,
    actions: Vec<A>,
    next: fn(&S, A) -> Option<S>,
    invariant: fn(&S) -> bool,
}

impl<S, A> Rules<S, A> {
    fn new(initial: Vec<S>, actions: Vec<A>, next: fn(&S, A) -> Option<S>) -> Self {
        Self { initial, actions, next, invariant: |_| true }
    }
}

impl<S: Clone + Debug + Hash, A: Clone> Model for Rules<S, A> {
    type State = S;
    type Action = A;

    fn init_states(&self) -> Vec<S> {
        self.initial.clone()
    }

    fn actions(&self, _: &S, actions: &mut Vec<A>) {
        actions.extend_from_slice(&self.actions);
    }

    fn next_state(&self, state: &S, action: A) -> Option<S> {
        (self.next)(state, action)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::always("the rule", |rules: &Self, state| (rules.invariant)(state))]
    }
}
