//! The checker on models as other people write them.

mod actors;
mod as_stateright;
mod builder;
mod costs;
mod early_ends;
mod faults;
mod hidden;
mod identity;
mod interned;
mod random_actors;
mod recorded;
mod timestamps;
mod traces;
mod unchanged;
mod undecided;

use std::sync::Arc;

use bisim_checker::report::CheckReport;
use bisim_checker::{Classes, Engine, Options, report};
use bisim_models::common::Plain;
use stateright::{Model, Property};

type Step<S> = dyn Fn(&S, u8) -> Option<S> + Send + Sync;

/// A model whose actions are 0 and 1, unless a test replaces `actions`.
#[derive(Clone)]
struct Small<S: Plain> {
    initial: S,
    actions: fn(&S) -> Vec<u8>,
    step: Arc<Step<S>>,
    properties: Vec<Property<Self>>,
    within: fn(&S) -> bool,
}

impl<S: Plain> Small<S> {
    fn new(initial: S, step: impl Fn(&S, u8) -> Option<S> + Send + Sync + 'static) -> Self {
        Self {
            initial,
            actions: |_| vec![0, 1],
            step: Arc::new(step),
            properties: Vec::new(),
            within: |_| true,
        }
    }

    fn always(mut self, condition: fn(&Self, &S) -> bool) -> Self {
        self.properties.push(Property::always("safe", condition));
        self
    }

    fn sometimes(mut self, condition: fn(&Self, &S) -> bool) -> Self {
        self.properties.push(Property::sometimes("goal", condition));
        self
    }

    fn eventually(mut self, condition: fn(&Self, &S) -> bool) -> Self {
        self.properties.push(Property::eventually("live", condition));
        self
    }

    fn report(&self, options: &Options) -> CheckReport {
        report("small", self.clone(), classes(), options)
    }

    fn report_by(&self, classes: Classes<Self>) -> CheckReport {
        report("small", self.clone(), classes, &Options::default())
    }
}

impl<S: Plain> Model for Small<S> {
    type State = S;
    type Action = u8;

    fn init_states(&self) -> Vec<S> {
        vec![self.initial.clone()]
    }

    fn actions(&self, state: &S, actions: &mut Vec<u8>) {
        actions.extend((self.actions)(state));
    }

    fn next_state(&self, state: &S, action: u8) -> Option<S> {
        (self.step)(state, action)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        self.properties.clone()
    }

    fn within_boundary(&self, state: &S) -> bool {
        (self.within)(state)
    }
}

fn classes<M: Model<State: Plain, Action: Plain>>() -> Classes<M> {
    Classes::one("step").stopping_anywhere()
}

/// Counts from 0 up to `last`.
fn counter(last: u32) -> Small<u32> {
    Small::new(0, move |&n, action| (action == 0 && n < last).then_some(n + 1))
}

/// One worker, several, and Stateright's search.
fn searches() -> [Options; 3] {
    [(Engine::Bisim, 1), (Engine::Bisim, 3), (Engine::StaterightBfs, 1)]
        .map(|(engine, workers)| Options { engine, workers, ..Options::default() })
}
