//! A user of `bisim-models`.

use std::sync::Arc;

use bisim_checker::{Classes, Options, check};
use bisim_models::common::{
    Disabled, Kind, Parameter, ParameterError, Params, Preset, Spec, StateProperty,
};
use bisim_models::{action_classes, spec_model};
use serde::{Deserialize, Serialize};

/// A clock with so many hours.
pub(super) struct Clock(pub(super) u32);

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(super) enum Action {
    Tick,
}

spec_model!([] Clock, u32, Action);

impl Spec for Clock {
    const NAME: &'static str = "clock";
    const PARAMETERS: &'static [Parameter] = &[Parameter {
        name: "hours",
        doc: "the hours of a day",
        kind: Kind::Count { min: 1, max: 24 },
        presets: [3, 12, 24],
    }];

    action_classes!(Tick: "HourClock.tla");

    fn new(params: &Params) -> Result<Self, ParameterError> {
        Ok(Self(params.get("hours")))
    }

    fn initial(&self) -> Vec<u32> {
        vec![0]
    }

    fn candidates(&self, _: &u32, actions: &mut Vec<Action>) {
        actions.push(Action::Tick);
    }

    fn step(&self, hour: &u32, _: &Action) -> Result<u32, Disabled> {
        Ok((hour + 1) % self.0)
    }

    fn state_properties(&self) -> Vec<StateProperty<Self>> {
        Vec::new()
    }
}

fn distinct<S: Spec>(params: &Params) -> u64 {
    let model = S::new(params).expect("the parameters fit");
    let classes = Classes::of_spec(&model);
    check(Arc::new(model), &classes, &Options::default()).distinct
}

#[test]
fn an_own_specification_is_checked() {
    let preset @ (Preset::Quick | Preset::Standard | Preset::Deep) = Preset::default();
    let (Kind::Count { min: _, max: _ } | Kind::Flag | Kind::Choice(_)) = Clock::PARAMETERS[0].kind;
    assert_eq!(distinct::<Clock>(&Params::preset(Clock::PARAMETERS, preset)), 12);
}

#[test]
fn a_shipped_model_takes_its_parameters() {
    use bisim_models::classics::two_phase_commit::TwoPhaseCommit;
    let params = Params::preset(TwoPhaseCommit::PARAMETERS, Preset::Quick).with("managers", 3);
    assert_eq!(distinct::<TwoPhaseCommit>(&params), 288);
}
