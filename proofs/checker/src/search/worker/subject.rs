//! The model that the workers explore, with its properties and the keys of its states.

use std::sync::Arc;

use bisim_models::common::{Plain, StepProperty};
use stateright::{Expectation, Model, Property};

use super::run;
use crate::identity::{Key, fingerprint_by};
use crate::model::actors::System;
use crate::model::classes::{Initial, IsFinal, OrbitKey, Represent, Same, Step};
use crate::model::value::HashInto;
use crate::search::control::Control;
use crate::search::found::Found;
use crate::search::hosts::codec::Codec;
use crate::search::policy::{WIDE, WIDE_FOR_SPEC};
use crate::{Classes, PlainAction, Untyped, UntypedAction, UntypedModel};

/// A model with its concrete types, and the properties that the search checks on it.
pub(crate) struct Search<M: Model> {
    pub(crate) model: Arc<M>,
    pub(super) properties: Vec<Property<M>>,
    /// Stateright's properties of the kind `eventually`.
    pub(super) goals: Vec<Property<M>>,
    pub(crate) steps: Vec<StepProperty<M>>,
    pub(super) is_final: Option<Arc<IsFinal<M>>>,
    pub(super) initial: Initial<M>,
    pub(super) step: Step<M>,
    pub(super) class_of: fn(&M::Action) -> usize,
    pub(super) hash_action: HashInto<M::Action>,
    pub(super) same_action: Option<Same<M::Action>>,
    pub(super) classes: usize,
    pub(super) codec: Option<Codec<M::State>>,
    pub(super) symmetry: Option<Arc<OrbitKey<M::State>>>,
    pub(super) representative: Option<Represent<M::State>>,
    /// The function that maps a state to the value that is hashed in its place, if there is one.
    key: Option<Arc<Key<M::State>>>,
    eraser: Eraser<M>,
    /// True for an actor system whose states are packed, and costly to inspect. The search then
    /// leaves the hash collision check to the model, and tests the boundary before a look-up only
    /// if `only_within` is set.
    pub(crate) is_packed: bool,
    /// True if a step that leaves the boundary is disabled ([`Classes::within_boundary_only`]).
    pub(super) only_within: bool,
}

/// Makes type-erased copies of states and actions, for code that is not generic over the model.
pub(crate) struct Eraser<M: Model> {
    pub(crate) model: UntypedModel,
    pub(crate) state: fn(&UntypedModel, &M, &M::State) -> Untyped,
    pub(crate) action: fn(&UntypedModel, &M, &M::Action) -> UntypedAction,
}

/// A search behind a type-erased interface.
pub(crate) trait Explore: Send + Sync {
    /// Runs the search, and returns the results of each worker.
    fn run(self: Arc<Self>, control: &Arc<Control>) -> Vec<Found>;

    /// Returns the tables of interned local states and messages, if this search has any.
    fn system(&self) -> Option<Arc<dyn System>> {
        None
    }
}

impl<M: Model> Search<M> {
    pub(crate) fn new(
        model: Arc<M>,
        classes: &Classes<M>,
        key: Option<Arc<Key<M::State>>>,
        eraser: Eraser<M>,
    ) -> Self {
        let (mut goals, mut properties) = (Vec::new(), Vec::new());
        for property in classes.properties(&model) {
            match property.expectation {
                Expectation::Eventually => goals.push(property),
                _ => properties.push(property),
            }
        }
        Self {
            key,
            eraser,
            is_packed: false,
            only_within: classes.only_within,
            properties,
            goals,
            steps: classes.steps.clone(),
            is_final: classes.is_final.clone(),
            model,
            initial: classes.initial,
            step: classes.step,
            class_of: classes.of,
            hash_action: classes.hash_action,
            same_action: classes.same_action,
            classes: classes.names.len(),
            codec: classes.codec.clone(),
            symmetry: classes.symmetry.clone(),
            representative: classes.representative,
        }
    }
}

impl<M: Model<State: Plain>> Search<M> {
    /// Returns the fingerprint of `state`, or under symmetry that of its representative.
    #[inline]
    pub(crate) fn key(&self, control: &Control, state: &M::State) -> u64 {
        match &self.symmetry {
            Some(orbit) if control.options.symmetry => orbit(state, self.key.as_deref()),
            _ => self.own_key(state),
        }
    }

    /// The fingerprint of a state itself, whatever the symmetry.
    #[inline]
    pub(super) fn own_key(&self, state: &M::State) -> u64 {
        fingerprint_by(self.key.as_deref(), state)
    }

    pub(super) fn untyped(&self, state: &M::State) -> Untyped {
        (self.eraser.state)(&self.eraser.model, &self.model, state)
    }

    pub(super) fn untyped_action(&self, action: &M::Action) -> UntypedAction {
        (self.eraser.action)(&self.eraser.model, &self.model, action)
    }
}

impl<M: Model<State: Plain, Action: PlainAction> + Send + Sync + 'static> Explore for Search<M> {
    fn run(self: Arc<Self>, control: &Arc<Control>) -> Vec<Found> {
        // By default, small states without heap memory are stored and not recomputed. The link from
        // which the search would recompute such a state takes hardly less room.
        let is_small = !std::mem::needs_drop::<M::State>() && size_of::<M::State>() <= 32;
        let wide = if self.codec.is_some() { WIDE_FOR_SPEC } else { WIDE };
        let wide = control.strategy.wide.or((!is_small).then_some(wide));
        let has_tree = !control.strategy.depth_first && control.options.hosts.is_none();
        run(control, wide.filter(|_| has_tree), move || Arc::clone(&self))
    }
}
