//! The consensus problem that Paxos solves, as a model with one variable.
//!
//! The model follows `Consensus.tla` of tlaplus/Examples, `PaxosHowToWinATuringAward`. It states
//! the whole safety requirement: at most one value is chosen, and it is one of the proposed values.

use serde::{Deserialize, Serialize};

use crate::common::{
    ActionClass, Disabled, Parameter, ParameterError, Params, SmallSet, Spec, StateProperty,
};
use crate::paxos::ValueId;
use crate::spec_model;

/// The state of the consensus model: the set of chosen values.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct State {
    /// `chosen`: empty or a single value.
    pub chosen: SmallSet,
}

/// The only action of the consensus model.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Action {
    /// The step of `Next`: a value becomes chosen.
    Choose {
        /// The value.
        val: ValueId,
    },
}

/// The model of the consensus problem, which follows `Consensus.tla`. Its name on the command line
/// is `consensus`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Consensus {
    /// The number of values that can be chosen.
    pub values: u8,
}

spec_model!(Consensus, State, Action, all_invariants);

impl Consensus {
    /// `Next`: chooses `val`, if no value is chosen yet.
    fn choose(&self, state: &State, val: ValueId) -> Result<State, Disabled> {
        if val >= self.values {
            return Err(Disabled("there is no such value"));
        }
        if !state.chosen.is_empty() {
            return Err(Disabled("a value is chosen already"));
        }
        Ok(State { chosen: state.chosen.with(usize::from(val)) })
    }

    /// `Inv`: returns whether at most one value is chosen, and that value is one of the model's
    /// values.
    pub fn inv(&self, state: &State) -> bool {
        state.chosen.len() <= 1
            && SmallSet::below(usize::from(self.values)).is_superset(state.chosen)
    }
}

impl Spec for Consensus {
    const NAME: &'static str = "consensus";

    const PARAMETERS: &'static [Parameter] =
        &[Parameter::count("values", "values that can be chosen", (1, 32), [3; 3])];

    const ACTIONS: &'static [ActionClass] = &[ActionClass::new("Choose", "Consensus.tla, Next")];

    fn new(params: &Params) -> Result<Self, ParameterError> {
        let values = params.set_size("values")?;
        Ok(Self { values })
    }

    fn initial(&self) -> Vec<State> {
        vec![State::default()]
    }

    fn candidates(&self, _: &State, actions: &mut Vec<Action>) {
        actions.extend((0..self.values).map(|val| Action::Choose { val }));
    }

    fn step(&self, state: &State, action: &Action) -> Result<State, Disabled> {
        match *action {
            Action::Choose { val } => self.choose(state, val),
        }
    }

    fn class_of(_: &Action) -> usize {
        0
    }

    fn is_final(&self, state: &State) -> bool {
        !state.chosen.is_empty()
    }

    fn state_properties(&self) -> Vec<StateProperty<Self>> {
        vec![
            StateProperty::always("at most one value is chosen", "Consensus.tla, Inv", Self::inv),
            StateProperty::sometimes(
                "a value is chosen",
                "Consensus.tla, Next",
                |_, state: &State| !state.chosen.is_empty(),
            ),
        ]
    }
}
