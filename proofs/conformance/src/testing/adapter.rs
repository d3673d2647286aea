//! A plain Stateright model as a [`Spec`], which the refinement check needs.

use std::any::type_name;
use std::fmt::Debug;
use std::hash::{Hash, Hasher};

use serde::{Deserialize, Deserializer, Serialize, Serializer, de};
use serde_json::Value;
use stateright::Model;

use crate::report::from_debug;
use crate::spec::{
    ActionClass, Disabled, Parameter, ParameterError, Params, Plain, Spec, StateProperty,
};

/// A Stateright model whose states and actions have the usual derives; serde is not required. This
/// trait is implemented automatically.
///
/// [`Refines`](super::Refines) needs it. [`Operations`](super::Operations) and
/// [`Calls`](super::Calls) need less: their states need not be `Hash`.
pub trait PlainModel:
    Model<State: Plain + PartialEq, Action: Clone + Debug + PartialEq + Send + Sync>
    + Send
    + Sync
    + 'static
{
}

impl<M: Model + Send + Sync + 'static> PlainModel for M
where
    M::State: Plain + PartialEq,
    M::Action: Clone + Debug + PartialEq + Send + Sync,
{
}

/// Returns the actions that `Model::actions` lists for `state`.
pub(super) fn offered<M: Model>(model: &M, state: &M::State) -> Vec<M::Action> {
    let mut actions = Vec::new();
    model.actions(state, &mut actions);
    actions
}

/// The `Debug` form of a value as JSON, without the name of its struct.
pub(super) fn shown<T: Debug>(value: &T) -> Value {
    let name = type_name::<T>().split('<').next().and_then(|path| path.rsplit("::").next());
    let mut json = from_debug(value);
    name.and_then(|name| json.get_mut(name).map(Value::take)).unwrap_or(json)
}

/// A state or an action that is serialized by its `Debug` form.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct Shown<T, const IS_STATE: bool>(pub(super) T);

pub(super) type State<M> = Shown<<M as Model>::State, true>;
pub(super) type Action<M> = Shown<<M as Model>::Action, false>;

impl<T: PartialEq, const IS_STATE: bool> Eq for Shown<T, IS_STATE> {}

impl<T: Hash> Hash for Shown<T, true> {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.0.hash(hasher);
    }
}

/// Hashes an action by its `Debug` form, because Stateright does not require actions to be `Hash`.
impl<T: Debug> Hash for Shown<T, false> {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        from_debug(&self.0).hash(hasher);
    }
}

impl<T: Debug, const IS_STATE: bool> Serialize for Shown<T, IS_STATE> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        shown(&self.0).serialize(serializer)
    }
}

impl<'de, T, const IS_STATE: bool> Deserialize<'de> for Shown<T, IS_STATE> {
    fn deserialize<D: Deserializer<'de>>(_: D) -> Result<Self, D::Error> {
        Err(de::Error::custom("replay this test from its seed, not from a trace file"))
    }
}

/// A wrapper that implements `Spec` for a plain Stateright model, with a single class of actions.
pub(super) struct Adapter<M>(pub(super) M);

bisim_models::spec_model!([M: PlainModel] Adapter<M>, State<M>, Action<M>);

impl<M: PlainModel> Spec for Adapter<M> {
    const NAME: &'static str = "model";
    const PARAMETERS: &'static [Parameter] = &[];
    const ACTIONS: &'static [ActionClass] = &[ActionClass::new("an action", "the model")];

    fn new(_: &Params) -> Result<Self, ParameterError> {
        Err(ParameterError("this model has no parameters: build it in the test".to_owned()))
    }

    fn initial(&self) -> Vec<Self::State> {
        self.0.init_states().into_iter().map(Shown).collect()
    }

    fn candidates(&self, state: &Self::State, actions: &mut Vec<Self::Action>) {
        actions.extend(offered(&self.0, &state.0).into_iter().map(Shown));
    }

    /// Takes `action` only if both `actions` and `next_state` allow it: either may hold the guard.
    fn step(&self, state: &Self::State, action: &Self::Action) -> Result<Self::State, Disabled> {
        if !offered(&self.0, &state.0).contains(&action.0) {
            return Err(Disabled("`actions` does not offer it"));
        }
        let next = self.0.next_state(&state.0, action.0.clone());
        next.map(Shown).ok_or(Disabled("`next_state` returns None"))
    }

    fn class_of(_: &Self::Action) -> usize {
        0
    }

    fn state_properties(&self) -> Vec<StateProperty<Self>> {
        Vec::new()
    }
}
