//! Tests of `Test::threads`, and of its stand-ins.

#![expect(clippy::unwrap_used, reason = "the code under test locks as users do")]

mod cells;
mod channel;
mod hazards;
mod loops;
mod parking_lot;
mod poison;
mod semaphores;
mod stand_ins;
mod steps;

use std::fmt::Debug;
use std::hash::Hash;
use std::time::Duration;

use bisim_conformance::{Report, Test, stand_ins::thread};
use stateright::{Model, Property};

/// A model with fixed actions, and a function for their effects.
pub(crate) struct Rules<S, A> {
    initial: Vec<S>,
    actions: Vec<A>,
    next: fn(&S, A) -> Option<S>,
    invariant: fn(&S) -> bool,
}

impl<S, A> Rules<S, A> {
    pub(crate) fn new(initial: Vec<S>, actions: Vec<A>, next: fn(&S, A) -> Option<S>) -> Self {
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

/// A model whose only call always returns, and which counts the calls.
pub(crate) fn counter() -> Rules<u8, ()> {
    Rules::new(vec![0], vec![()], |count, ()| count.checked_add(1))
}

/// Checks that `call` always returns.
fn check_with<I: Default + Send + Sync + 'static>(test: Test, call: fn(&I)) -> Report {
    test.threads(&counter(), |_| I::default(), move |code, ()| call(code), |_, ()| [()])
}

fn check<I: Default + Send + Sync + 'static>(call: fn(&I)) -> Report {
    check_with(Test::new().cases(100), call)
}

/// Sleeps so often that the scheduler becomes fair, and each other thread reaches its next wait.
fn settle() {
    (0..200).for_each(|_| thread::sleep(Duration::ZERO));
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Gate {
    Open,
    Wait,
}

pub(crate) fn gate_model() -> Rules<bool, Gate> {
    Rules::new(vec![false], vec![Gate::Open, Gate::Wait], |is_open, call| {
        (*is_open || call == Gate::Open).then_some(true)
    })
}

/// Checks a gate, at which calls wait until it has been opened.
fn gate<I: Default + Send + Sync + 'static>(
    test: Test,
    call: impl Fn(&I, &Gate) + Send + Sync + 'static,
) -> Report {
    test.threads(&gate_model(), |_| I::default(), call, |_, _| [()])
}
