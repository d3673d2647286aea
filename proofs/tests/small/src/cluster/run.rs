//! A cluster, and a model that follows it.

use std::fmt;
use std::rc::Rc;

use bisim_models::common::{Expectation, Model, Spec};

use super::{Algorithm, Cluster, Code, Event, Step};

/// A run of a model. The tests implement this with `bisim-conformance`; [`Follower`] needs nothing.
pub trait ModelRun<M: Model> {
    /// Returns the current state.
    fn state(&self) -> &M::State;

    /// Takes an action.
    ///
    /// # Errors
    /// If the model does not allow the action, or if the run has taken it and finds an invariant
    /// violated.
    fn take(&mut self, action: M::Action) -> Result<(), String>;
}

/// A run of a model that lists the actions that it has taken.
pub struct Follower<'a, M: Model> {
    /// The model.
    pub model: &'a M,
    /// The current state.
    pub state: M::State,
    /// The actions so far.
    pub actions: Vec<M::Action>,
}

impl<M: Spec> ModelRun<M> for Follower<'_, M> {
    fn state(&self) -> &M::State {
        &self.state
    }

    fn take(&mut self, action: M::Action) -> Result<(), String> {
        self.state = self.model.step(&self.state, &action).map_err(|why| why.to_string())?;
        self.actions.push(action);
        Ok(())
    }
}

/// A step of the code that the model or a rule of the paper does not allow.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Difference {
    /// The fault, in plain words.
    pub what: String,
    /// The title of the rule in the book that the step breaks. It is empty if the model allows the
    /// step and then violates an invariant, because any earlier step may be the cause.
    pub rule: &'static str,
}

impl fmt::Display for Difference {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.rule {
            "" => write!(f, "{}\nthe model allows every step, so it has the same fault", self.what),
            rule => write!(f, "{}\nbroken rule: {rule}", self.what),
        }
    }
}

/// The model's side of a mapping, during one step.
pub(crate) struct Mapper<'a, M: Model> {
    pub(crate) model: &'a M,
    pub(crate) run: &'a mut dyn ModelRun<M>,
}

impl<M: Spec> Mapper<'_, M> {
    pub(crate) fn state(&self) -> &M::State {
        self.run.state()
    }

    pub(crate) fn allows(&self, action: &M::Action) -> bool {
        self.model.step(self.state(), action).is_ok()
    }

    /// Takes an action. If the model refuses it, the code has broken `rule`.
    pub(crate) fn take(&mut self, action: M::Action, rule: &'static str) -> Result<(), Difference> {
        let before = self.state().clone();
        let taken = self.run.take(action.clone());
        let checked = taken.and_then(|()| check_step(self.model, &before, &action, self.state()));
        checked.map_err(|violation| match self.model.step(&before, &action) {
            Err(guard) => {
                Difference { what: format!("the model refuses {action:?}: {guard}"), rule }
            }
            Ok(_) => Difference { what: violation, rule: "" },
        })
    }
}

/// Checks the invariants of steps on one step of a model. An error names the violated invariant.
pub(crate) fn check_step<M: Spec>(
    model: &M,
    state: &M::State,
    action: &M::Action,
    next: &M::State,
) -> Result<(), String> {
    let mut invariants =
        model.step_properties().into_iter().filter(|it| it.expectation == Expectation::Always);
    match invariants.find(|it| !(it.condition)(model, state, action, next)) {
        Some(invariant) => Err(format!("the invariant \"{}\" is violated", invariant.name)),
        None => Ok(()),
    }
}

/// Evaluates the invariants of a model in a state, which the model need not be able to reach.
pub fn invariants_of<M: Spec>(model: &M, state: &M::State) -> Vec<(&'static str, bool)> {
    let all = model.state_properties().into_iter();
    let invariants = all.filter(|it| it.expectation() == Expectation::Always);
    invariants.map(|it| (it.name(), (it.property.condition)(model, state))).collect()
}

/// A cluster with its model and its history. The nodes go on after the first difference.
#[derive(Clone)]
pub struct Run<A: Algorithm> {
    model: Rc<A::Model>,
    /// The state of the model, or `None` after the first difference.
    state: Option<<A::Model as Model>::State>,
    cluster: Cluster<A>,
    played: Vec<Played<A>>,
}

/// One event of a [`Run`].
#[derive(Clone)]
pub struct Played<A: Algorithm> {
    /// The event.
    pub event: Event,
    /// The observations.
    pub step: Step<A>,
    /// The actions that the model has taken. It takes none after the first difference.
    pub actions: Vec<<A::Model as Model>::Action>,
    /// The first difference of the run, if it is in this step.
    pub difference: Option<Difference>,
}

impl<A: Algorithm> Run<A> {
    /// Starts 1 to 7 nodes that run this code.
    pub fn new(code: Code<A>, nodes: usize) -> Self {
        let model = A::model(nodes);
        let (state, cluster) = (model.initial().pop(), Cluster::new(code, nodes));
        Self { model: Rc::new(model), state, cluster, played: Vec::new() }
    }

    /// Returns the model.
    pub fn model(&self) -> &A::Model {
        &self.model
    }

    /// Returns the nodes and the network.
    pub fn cluster(&self) -> &Cluster<A> {
        &self.cluster
    }

    /// Returns the events so far.
    pub fn played(&self) -> &[Played<A>] {
        &self.played
    }

    /// Applies an event, and lets the model follow. Returns `None` if the event cannot happen.
    pub fn play(&mut self, event: Event) -> Option<&Played<A>> {
        let step = self.cluster.apply(event)?;
        let (mut actions, mut difference) = (Vec::new(), None);
        if let Some(state) = self.state.take() {
            let mut follower = Follower { model: &*self.model, state, actions };
            difference = A::follow(&self.model, &mut follower, &step, &self.cluster).err();
            actions = follower.actions;
            self.state = difference.is_none().then_some(follower.state);
        }
        self.played.push(Played { event, step, actions, difference });
        self.played.last()
    }
}
