//! A model that follows the code, one action at a time.

use std::sync::{Arc, Mutex, MutexGuard};

use bisim_models::common::{Disabled, Expectation, Property, Spec, StepProperty};

use crate::step::{self, Step};
use crate::{Question, run};

/// A model and its current state.
pub(crate) struct Lockstep<M: Spec> {
    pub(crate) model: M,
    pub(crate) state: M::State,
    /// The invariants of states. Those of `Model::properties` would compute every successor.
    invariants: Vec<Property<M>>,
    step_invariants: Vec<StepProperty<M>>,
}

impl<M: Spec> Lockstep<M> {
    pub(crate) fn new(model: M) -> Self {
        let mut invariants: Vec<_> =
            model.state_properties().into_iter().map(|it| it.property).collect();
        invariants.retain(|property| property.expectation == Expectation::Always);
        let mut step_invariants = model.step_properties();
        step_invariants.retain(|property| property.expectation == Expectation::Always);
        Self { state: model.initial().swap_remove(0), model, invariants, step_invariants }
    }

    /// Takes an action, or returns why the model does not allow it. An invariant that is violated
    /// afterwards fails the run, and breaks `rule`.
    pub(crate) fn try_take(
        &mut self,
        action: &M::Action,
        rule: &'static str,
    ) -> Result<(), Disabled> {
        let Self { model, state, invariants, step_invariants } = self;
        let next = model.step(state, action)?;
        run::reach(M::ACTIONS[M::class_of(action)].name);
        let of_state = invariants.iter().find(|it| !(it.condition)(model, &next));
        let of_step =
            step_invariants.iter().find(|it| !(it.condition)(model, state, action, &next));
        if let Some(name) = of_state.map(|it| it.name).or(of_step.map(|it| it.name)) {
            run::fail(rule, format!("the invariant \"{name}\" is violated"));
        }
        *state = next;
        Ok(())
    }

    /// Takes an action. If the model does not allow it, the run fails, and breaks `rule`.
    pub(crate) fn take(&mut self, action: &M::Action, rule: &'static str) {
        if let Err(why) = self.try_take(action, rule) {
            run::fail(rule, format!("the model does not allow {action:?}, because {why}"));
        }
    }
}

/// A mapping to the model. It is absent if only the properties are checked.
pub(crate) struct Follower<T>(Option<Unseen<T>>);

impl<T: 'static> Follower<T> {
    /// Passes each step of this schedule to a new mapping. Without one, it only records them.
    pub(crate) fn new(
        question: Question,
        new: impl FnOnce() -> T,
        follow: fn(&mut T, u8, Step),
    ) -> Self {
        let mapping = (question == Question::Steps).then(|| Unseen::new(new()));
        let observer = mapping.clone();
        step::observe(move |thread, step| match &observer {
            Some(mapping) => follow(&mut mapping.get(), thread, step),
            None => run::record(format!("thread {thread} {step}")),
        });
        Self(mapping)
    }

    /// Calls the mapping, if there is one.
    pub(crate) fn with(&self, call: impl FnOnce(&mut T)) {
        if let Some(mapping) = &self.0 {
            call(&mut mapping.get());
        }
    }
}

impl<T> Clone for Follower<T> {
    fn clone(&self) -> Self {
        Self(self.0.clone())
    }
}

/// A value that the threads of a schedule share. loom does not see the accesses, so they neither
/// switch threads nor order memory.
pub(crate) struct Unseen<T>(Arc<Mutex<T>>);

impl<T> Unseen<T> {
    pub(crate) fn new(value: T) -> Self {
        Self(Arc::new(Mutex::new(value)))
    }

    /// Returns the value. The result must be dropped before the next step of the code.
    pub(crate) fn get(&self) -> MutexGuard<'_, T> {
        self.0.try_lock().expect("no thread keeps the value across a step")
    }
}

impl<T> Clone for Unseen<T> {
    fn clone(&self) -> Self {
        Self(Arc::clone(&self.0))
    }
}
