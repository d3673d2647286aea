//! A model of a lock in which a timed call may try once more after its deadline.
//!
//! The last attempt is a choice of the library and no part of the algorithms, so the models give up
//! at once. `Mapping::last_attempt` changes their state to let the thread try again. This wrapper
//! calls the same function wherever a conformance check could, so each of its results is a path
//! that the checker explores.

use std::collections::HashSet;
use std::sync::Arc;

use bisim_models::common::{
    Disabled, Fairness, Parameter, ParameterError, Params, Spec, StateProperty, StepProperty,
    TemporalProperty,
};
use bisim_models::{action_classes, spec_model};
use bisim_proofs::threads::{ActionOf, Algorithm, At, Mapping as _, Scenario, StateOf};
use serde::{Deserialize, Serialize};
use stateright::{Expectation, Property};

/// The state in which a thread tries again, and the actions that it takes there.
type Resumed<A> = (StateOf<A>, Vec<ActionOf<A>>);
type Hook<A> = fn(&At<'_, A>, &ActionOf<A>, &[ActionOf<A>]) -> Option<Resumed<A>>;

/// The model of `A` with the last attempts of its mapping, and with all its properties.
pub(super) struct WithLastAttempts<A: Algorithm> {
    model: A::Model,
    /// Each action that the model offers in some state. The hook decides which are last attempts.
    alphabet: Vec<ActionOf<A>>,
    /// `Mapping::last_attempt`. It must not depend on the scenario, the call or the mapping's own
    /// state, because the model has none of them.
    pub(super) hook: Hook<A>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(super) struct State<S, T> {
    pub(super) model: S,
    /// Each thread's latest action. It is `None` after a last attempt, so no second one follows.
    previous: Vec<Option<T>>,
    /// The remaining actions of a last attempt. It is one atomic step of the implementation, so
    /// nothing else happens until they are taken.
    pending: Vec<T>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(super) enum Action<T> {
    /// The hook changes the state for this attempt.
    Resume(T),
    /// An action of the model itself.
    Step(T),
}

type Extended<A> = State<StateOf<A>, ActionOf<A>>;

spec_model!([A: Algorithm] WithLastAttempts<A>, Extended<A>, Action<ActionOf<A>>);

/// Calls `visit` with each reachable state of `model`, and each action that it offers there.
pub(super) fn for_each_candidate<M: Spec>(model: &M, mut visit: impl FnMut(&M::State, M::Action)) {
    let mut stack = model.initial();
    let mut seen: HashSet<_> = stack.iter().cloned().collect();
    while let Some(state) = stack.pop() {
        let mut actions = Vec::new();
        model.candidates(&state, &mut actions);
        for action in actions {
            stack.extend(model.step(&state, &action).ok().filter(|next| seen.insert(next.clone())));
            visit(&state, action);
        }
    }
}

impl<A: Algorithm> WithLastAttempts<A> {
    /// Returns the hook's result for `attempt`, if the model can take all its actions.
    fn resume(&self, state: &Extended<A>, attempt: &ActionOf<A>) -> Option<Resumed<A>> {
        let thread = self.model.lane_of(attempt)?;
        let previous = state.previous[thread].as_ref()?;
        let scenario = Scenario { setup: A::Setup::default(), calls: Vec::new() };
        let at = At { scenario: &scenario, thread, call: None, state: &state.model };
        let (resumed, actions) = (self.hook)(&at, previous, std::slice::from_ref(attempt))?;
        let step = |state, action| self.model.step(&state, action).ok();
        actions.iter().try_fold(resumed.clone(), step)?;
        Some((resumed, actions))
    }
}

impl<A: Algorithm> Spec for WithLastAttempts<A> {
    const NAME: &'static str = A::Model::NAME;
    const PARAMETERS: &'static [Parameter] = A::Model::PARAMETERS;

    action_classes! { Resume: "Mapping::last_attempt", Step: "the model itself" }

    fn new(params: &Params) -> Result<Self, ParameterError> {
        let (model, mut alphabet) = (A::Model::new(params)?, Vec::new());
        for_each_candidate(&model, |_, action| {
            if !alphabet.contains(&action) {
                alphabet.push(action);
            }
        });
        let hook: Hook<A> =
            |at, previous, actions| A::Mapping::default().last_attempt(at, previous, actions);
        Ok(Self { model, alphabet, hook })
    }

    fn initial(&self) -> Vec<Extended<A>> {
        let threads = self.model.lanes().len();
        let extend = |model| State { model, previous: vec![None; threads], pending: Vec::new() };
        self.model.initial().into_iter().map(extend).collect()
    }

    fn candidates(&self, _: &Extended<A>, actions: &mut Vec<Self::Action>) {
        actions.extend(self.alphabet.iter().cloned().map(Action::Step));
        actions.extend(self.alphabet.iter().cloned().map(Action::Resume));
    }

    fn step(&self, state: &Extended<A>, action: &Self::Action) -> Result<Extended<A>, Disabled> {
        let (Action::Resume(step) | Action::Step(step)) = action;
        let thread = self.model.lane_of(step).ok_or(Disabled("the action has no thread"))?;
        let ((model, pending), latest) = match (action, &state.pending[..]) {
            (Action::Resume(_), []) => {
                (self.resume(state, step).ok_or(Disabled("it is no last attempt"))?, None)
            }
            (Action::Step(_), []) => {
                ((self.model.step(&state.model, step)?, Vec::new()), Some(step.clone()))
            }
            (Action::Step(_), [first, rest @ ..]) if step == first => {
                ((self.model.step(&state.model, step)?, rest.to_vec()), None)
            }
            _ => return Err(Disabled("a last attempt is in progress")),
        };
        let mut previous = state.previous.clone();
        previous[thread] = latest;
        Ok(State { model, previous, pending })
    }

    /// None: a property of states is a function pointer, which cannot capture the model's own.
    /// `step_properties` evaluates them in the state after each step.
    fn state_properties(&self) -> Vec<StateProperty<Self>> {
        Vec::new()
    }

    fn step_properties(&self) -> Vec<StepProperty<Self>> {
        let mut properties = Vec::<StepProperty<Self>>::new();
        for StateProperty { property, source, applies } in self.model.state_properties() {
            let Property { name, expectation, condition } = property;
            let holds = move |this: &Self, _: &Extended<A>, _: &Self::Action, to: &Extended<A>| {
                condition(&this.model, &to.model)
            };
            let condition = Arc::new(holds);
            properties.push(StepProperty { name, source, expectation, condition, applies });
        }
        for StepProperty { name, source, expectation, condition, applies } in
            self.model.step_properties()
        {
            let is_invariant = expectation == Expectation::Always;
            let holds = move |this: &Self, from: &Extended<A>, action: &_, to: &Extended<A>| {
                let Action::Step(step) = action else { return is_invariant };
                condition(&this.model, &from.model, step, &to.model)
            };
            let condition = Arc::new(holds);
            properties.push(StepProperty { name, source, expectation, condition, applies });
        }
        properties
    }

    fn temporal_properties(&self) -> Vec<TemporalProperty<Self>> {
        let completes = Fairness::weak("a begun last attempt", |_, state: &Extended<A>, _| {
            (!state.pending.is_empty()).then_some(0)
        });
        let lift = |property: &TemporalProperty<A::Model>| {
            let mut lifted = property.lifted::<Self>(
                |this| &this.model,
                |state| &state.model,
                |(Action::Resume(step) | Action::Step(step))| step,
            );
            lifted.fairness = lifted.fairness.and(completes.clone());
            lifted
        };
        self.model.temporal_properties().iter().map(lift).collect()
    }

    fn is_final(&self, state: &Extended<A>) -> bool {
        self.model.is_final(&state.model)
    }
}
