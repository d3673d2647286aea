//! The claims about a model: properties of its states and of its steps.

use std::sync::Arc;

use stateright::{Expectation, Model, Property};

/// A property of a model with the place in the paper that states it.
pub struct StateProperty<M: Model> {
    /// The property as Stateright knows it.
    pub property: Property<M>,
    /// The source: paper and section, or specification.
    pub source: &'static str,
    /// `false` for a `sometimes` property that the model's bounds rule out. Its condition is then
    /// always true, so that Stateright's checker accepts the model.
    pub applies: bool,
}

impl<M: Model> StateProperty<M> {
    /// Holds in every reachable state.
    pub fn always(
        name: &'static str,
        source: &'static str,
        condition: fn(&M, &M::State) -> bool,
    ) -> Self {
        Self { property: Property::always(name, condition), source, applies: true }
    }

    /// Holds in some reachable state; a run in which it does not is vacuous.
    pub fn sometimes(
        name: &'static str,
        source: &'static str,
        condition: fn(&M, &M::State) -> bool,
    ) -> Self {
        Self { property: Property::sometimes(name, condition), source, applies: true }
    }

    /// Exempts this `sometimes` property unless the bounds allow it, so that the check is not
    /// vacuous. A report then says that the property does not apply.
    #[cfg(feature = "algorithms")]
    pub(crate) fn applying_if(self, bounds_allow: bool) -> Self {
        if bounds_allow {
            self
        } else {
            Self { applies: false, ..Self::sometimes(self.name(), self.source, |_, _| true) }
        }
    }

    /// The property's name.
    pub fn name(&self) -> &'static str {
        self.property.name
    }

    /// The kind of the property: an `always` or a `sometimes`.
    pub fn expectation(&self) -> Expectation {
        self.property.expectation.clone()
    }
}

/// A condition on a step: the state before, the action, the state after.
pub type StepCondition<M> =
    dyn Fn(&M, &StateOf<M>, &ActionOf<M>, &StateOf<M>) -> bool + Send + Sync;

type StateOf<M> = <M as Model>::State;
type ActionOf<M> = <M as Model>::Action;

/// A property of the steps of a model: TLA+'s `[][A]_v`, and the reachability of a step. A step
/// that leaves the boundary counts, and one that changes nothing does too.
pub struct StepProperty<M: Model> {
    /// The property's name.
    pub name: &'static str,
    /// The source: paper and section, or specification.
    pub source: &'static str,
    /// `always` or `sometimes`.
    pub expectation: Expectation,
    /// The condition that every step satisfies, or some step.
    pub condition: Arc<StepCondition<M>>,
    /// `false` for a `sometimes` property that the model's bounds rule out.
    pub applies: bool,
}

impl<M: Model> Clone for StepProperty<M> {
    fn clone(&self) -> Self {
        let (expectation, condition) = (self.expectation.clone(), Arc::clone(&self.condition));
        Self { expectation, condition, ..*self }
    }
}

impl<M: Model<State: 'static, Action: 'static> + 'static> StepProperty<M> {
    /// Holds of every step.
    pub fn always(
        name: &'static str,
        source: &'static str,
        condition: fn(&M, &M::State, &M::Action, &M::State) -> bool,
    ) -> Self {
        Self {
            name,
            source,
            expectation: Expectation::Always,
            condition: Arc::new(condition),
            applies: true,
        }
    }

    /// Holds of some step; a run in which it does not is vacuous.
    pub fn sometimes(
        name: &'static str,
        source: &'static str,
        condition: fn(&M, &M::State, &M::Action, &M::State) -> bool,
    ) -> Self {
        Self {
            name,
            source,
            expectation: Expectation::Sometimes,
            condition: Arc::new(condition),
            applies: true,
        }
    }

    /// Like [`StateProperty::applying_if`], for a property of steps.
    #[cfg(feature = "algorithms")]
    pub(crate) fn applying_if(self, bounds_allow: bool) -> Self {
        if bounds_allow {
            self
        } else {
            Self { applies: false, ..Self::sometimes(self.name, self.source, |_, _, _, _| true) }
        }
    }
}

impl<M: Model> StepProperty<M> {
    /// Returns whether a step shows that an `always` is violated, or that a `sometimes` is reached.
    pub fn is_decided_by(
        &self,
        model: &M,
        state: &M::State,
        action: &M::Action,
        next: &M::State,
    ) -> bool {
        let holds = (self.condition)(model, state, action, next);
        holds == (self.expectation == Expectation::Sometimes)
    }
}
