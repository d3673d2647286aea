//! Steps whose next state a model need not write: self-loops, steps that leave the bounds without
//! deciding a property, and steps in a sleep set.

use std::sync::Arc;

use bisim_checker::{Classes, Options, Outcome, check};
use bisim_models::common::{
    ActionClass, Disabled, Draft, Parameter, ParameterError, Params, Spec, StateProperty,
    StepProperty,
};
use bisim_models::spec_model;

use super::graph::with_workers;

/// Counts to 4; 4 is outside the bounds.
struct Count {
    /// The model does not write the next state of a step to this number, if the search allows that.
    left_out: u8,
    /// The model claims that the step to this number changes nothing, even from another state.
    unchanged: u8,
    /// The model puts the step to this number into every sleep set.
    asleep: u8,
    /// This number violates a property.
    bad: u8,
    /// A step to this number violates a property.
    bad_step: u8,
}

/// A correct model: it omits only state 4, which is outside the bounds. No step reaches 9.
const RIGHT: Count = Count { left_out: 4, unchanged: 9, asleep: 9, bad: 9, bad_step: 9 };

spec_model!(Count, u8, u8);

impl Spec for Count {
    const NAME: &'static str = "count";
    const PARAMETERS: &'static [Parameter] = &[];
    const ACTIONS: &'static [ActionClass] = &[ActionClass::new("Count", "this test")];

    fn new(_: &Params) -> Result<Self, ParameterError> {
        Ok(RIGHT)
    }

    fn initial(&self) -> Vec<u8> {
        vec![0]
    }

    fn candidates(&self, state: &u8, actions: &mut Vec<u8>) {
        actions.extend([state + 1, 0]);
    }

    fn step(&self, state: &u8, action: &u8) -> Result<u8, Disabled> {
        Draft::taken(|next| self.step_into(state, action, next))
    }

    fn step_into(&self, state: &u8, action: &u8, next: &mut Draft<u8>) -> Result<(), Disabled> {
        let same = action == state || *action == self.unchanged;
        if same && next.unchanged() {
            return Ok(());
        }
        if *action != self.left_out || !next.leave_out() {
            next.put(*action);
        }
        Ok(())
    }

    fn sleeps_after(&self, _: &u8, action: &u8) -> bool {
        *action == self.asleep
    }

    fn class_of(_: &u8) -> usize {
        0
    }

    fn state_properties(&self) -> Vec<StateProperty<Self>> {
        vec![StateProperty::always("not bad", "this test", |count, state| *state != count.bad)]
    }

    fn step_properties(&self) -> Vec<StepProperty<Self>> {
        let property = |count: &Self, _: &u8, _: &u8, next: &u8| *next != count.bad_step;
        vec![StepProperty::always("no bad step", "this test", property)]
    }

    fn within(&self, state: &u8) -> bool {
        *state < 4
    }
}

fn run(count: Count, options: &Options) -> Outcome<u8, u8> {
    let classes = Classes::of_spec(&count);
    check(Arc::new(count), &classes, options)
}

#[test]
fn a_step_that_is_left_out_is_counted_all_the_same() {
    for workers in [1, 2] {
        let [left, written] = [4, 9].map(|left_out| {
            let run = run(Count { left_out, ..RIGHT }, &with_workers(workers));
            (run.distinct, run.depth, run.generated, run.actions[0].taken)
        });
        assert_eq!(left, written);
        assert_eq!(left, (4, 4, 9, 8));
    }
}

#[test]
fn a_step_in_a_sleep_set_is_still_counted() {
    for workers in [1, 2] {
        let [asleep, awake] = [0, 9].map(|asleep| {
            let run = run(Count { asleep, ..RIGHT }, &with_workers(workers));
            (run.distinct, run.depth, run.generated, run.actions[0].taken)
        });
        assert_eq!(asleep, awake);
    }
}

#[test]
fn step_properties_are_checked_on_self_loops() {
    let run = run(Count { bad_step: 0, ..RIGHT }, &Options::default());
    let path = run.properties[2].path.as_ref().expect("the first step back to 0 is a violation");
    assert_eq!((path.initial, &path.steps[..]), (0, &[(0, 0)][..]));
}

#[test]
#[cfg(debug_assertions)]
fn a_debug_build_detects_a_wrongly_skipped_step() {
    let within = Count { left_out: 2, ..RIGHT };
    let [bad, bad_step] = [Count { bad: 4, ..RIGHT }, Count { bad_step: 4, ..RIGHT }];
    let lost = Count { asleep: 2, ..RIGHT };
    let outside = Count { asleep: 4, ..RIGHT };
    for wrong in [within, bad, bad_step, lost, outside, Count { unchanged: 1, ..RIGHT }] {
        let found = std::panic::catch_unwind(|| run(wrong, &Options::default()));
        assert!(found.is_err(), "a debug build takes the step to see whether it was needed");
    }
}
