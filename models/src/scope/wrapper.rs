//! The wrapper that adds situations and a reduction to a model.

use std::sync::Arc;

use super::Scopes;
use crate::common::derived::{self, Conditions, conditions};
use crate::common::{
    ActionClass, Disabled, Draft, Parameter, ParameterError, Params, Property, Spec, StateProperty,
    StepProperty, Symmetry, TemporalProperty,
};
use crate::spec_model;

/// A model with its [situations](Scopes::situations) as further properties, and its
/// [reduction](Scopes::reduction) as its symmetry.
///
/// States and steps are those of the model, so each trace of the wrapper is a trace of the model.
pub struct Scoped<S: Scopes> {
    model: S,
    /// The model's own properties of states, then its situations.
    properties: Vec<StateProperty<S>>,
    first_situation: usize,
}

impl<S: Scopes> Scoped<S> {
    const CONDITIONS: Conditions<Self> = conditions!(Self::holds);

    /// The model inside.
    pub fn model(&self) -> &S {
        &self.model
    }

    /// A situation outside the bounds does not count: no check goes on from there.
    fn holds(&self, index: usize, state: &S::State) -> bool {
        (self.properties[index].property.condition)(&self.model, state)
            && (index < self.first_situation || self.model.within(state))
    }

    /// Returns the properties for Stateright, with the derived ones only if the model has them.
    fn exported_properties(&self) -> Vec<Property<Self>> {
        match self.model.properties().iter().any(|it| derived::is_derived(it.name)) {
            true => derived::all_invariants(self),
            false => derived::state_properties(self),
        }
    }
}

spec_model!(@(Self::exported_properties) [S: Scopes] Scoped<S>, S::State, S::Action);

impl<S: Scopes> Spec for Scoped<S> {
    const NAME: &'static str = S::NAME;
    const PARAMETERS: &'static [Parameter] = S::PARAMETERS;
    const ACTIONS: &'static [ActionClass] = S::ACTIONS;

    fn new(params: &Params) -> Result<Self, ParameterError> {
        let model = S::new(params)?;
        let mut properties = model.state_properties();
        let first_situation = properties.len();
        properties.extend(S::situations());
        let (name, most) = (S::NAME, Self::CONDITIONS.len());
        if properties.len() > most {
            let why = format!("{name} has over {most} properties and situations: join some");
            return Err(ParameterError(why));
        }
        Ok(Self { model, properties, first_situation })
    }

    fn state_properties(&self) -> Vec<StateProperty<Self>> {
        let lift = |(inner, condition): (&StateProperty<S>, _)| StateProperty {
            property: Property { expectation: inner.expectation(), name: inner.name(), condition },
            source: inner.source,
            applies: inner.applies,
        };
        self.properties.iter().zip(Self::CONDITIONS).map(lift).collect()
    }

    fn step_properties(&self) -> Vec<StepProperty<Self>> {
        let lift = |inner: StepProperty<S>| {
            let StepProperty { name, source, expectation, condition, applies } = inner;
            let lifted = move |of: &Self, state: &S::State, action: &S::Action, next: &S::State| {
                condition(&of.model, state, action, next)
            };
            StepProperty::<Self> { name, source, expectation, condition: Arc::new(lifted), applies }
        };
        self.model.step_properties().into_iter().map(lift).collect()
    }

    fn temporal_properties(&self) -> Vec<TemporalProperty<Self>> {
        let inner = self.model.temporal_properties();
        inner.iter().map(|inner| inner.lifted(Self::model, |state| state, |step| step)).collect()
    }

    fn symmetry(&self) -> Option<Symmetry<S::State>> {
        self.model.has_reduction().then(|| self.model.reduction())
    }

    fn initial(&self) -> Vec<S::State> {
        self.model.initial()
    }

    fn initial_lazily(&self) -> Box<dyn Iterator<Item = S::State> + '_> {
        self.model.initial_lazily()
    }

    #[inline]
    fn candidates(&self, state: &S::State, actions: &mut Vec<S::Action>) {
        self.model.candidates(state, actions);
    }

    fn step(&self, state: &S::State, action: &S::Action) -> Result<S::State, Disabled> {
        self.model.step(state, action)
    }

    #[inline]
    fn step_into(
        &self,
        state: &S::State,
        action: &S::Action,
        next: &mut Draft<S::State>,
    ) -> Result<(), Disabled> {
        self.model.step_into(state, action, next)
    }

    #[inline]
    fn class_of(action: &S::Action) -> usize {
        S::class_of(action)
    }

    fn has(&self, class: &str) -> bool {
        self.model.has(class)
    }

    #[inline]
    fn sleeps_after(&self, last: &S::Action, action: &S::Action) -> bool {
        self.model.sleeps_after(last, action)
    }

    #[inline]
    fn within(&self, state: &S::State) -> bool {
        self.model.within(state)
    }

    fn is_final(&self, state: &S::State) -> bool {
        self.model.is_final(state)
    }

    fn goes_on(&self, state: &S::State, action: &S::Action, next: &S::State) -> bool {
        self.model.goes_on(state, action, next)
    }

    fn lanes(&self) -> Vec<String> {
        self.model.lanes()
    }

    fn lane_of(&self, action: &S::Action) -> Option<usize> {
        self.model.lane_of(action)
    }
}
