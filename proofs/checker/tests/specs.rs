//! The properties that `spec_model!` derives, on each route that checks a model.

use bisim_checker::report::CheckReport;
use bisim_checker::{Check, Classes, Instance, NO_DEADLOCK, Verdict};
use bisim_models::common::{
    ActionClass, Disabled, Parameter, ParameterError, Params, Spec, StateProperty, StepProperty,
};
use bisim_models::spec_model;
use stateright::{Checker, Model};

/// Counts from 0 to `end`, within a bound of 3. Only the state 1 is final.
struct Count<const ALL: bool> {
    end: u8,
    /// The state that no step may lead to.
    forbidden: u8,
}

spec_model!(Count<true>, u8, u8, all_invariants);
spec_model!(Count<false>, u8, u8);

impl<const ALL: bool> Spec for Count<ALL>
where
    Self: Model<State = u8, Action = u8>,
{
    const NAME: &'static str = "count";
    const PARAMETERS: &'static [Parameter] = &[];
    const ACTIONS: &'static [ActionClass] = &[ActionClass::new("Add", "")];

    fn new(_: &Params) -> Result<Self, ParameterError> {
        Ok(Self { end: 9, forbidden: 4 })
    }

    fn initial(&self) -> Vec<u8> {
        vec![0]
    }

    fn candidates(&self, _: &u8, actions: &mut Vec<u8>) {
        actions.push(1);
    }

    fn step(&self, state: &u8, action: &u8) -> Result<u8, Disabled> {
        (*state < self.end).then(|| state + action).ok_or(Disabled("the count has ended"))
    }

    fn class_of(_: &u8) -> usize {
        0
    }

    fn state_properties(&self) -> Vec<StateProperty<Self>> {
        let own = StateProperty::always(NO_DEADLOCK, "", |_, state| *state != 2);
        if ALL { Vec::new() } else { vec![own] }
    }

    fn step_properties(&self) -> Vec<StepProperty<Self>> {
        vec![
            StepProperty::sometimes("begins", "", |_, state, _, _| *state == 0),
            StepProperty::always("allowed", "", |it: &Self, _, _, next| *next != it.forbidden),
        ]
    }

    fn within(&self, state: &u8) -> bool {
        *state <= 3
    }

    fn is_final(&self, state: &u8) -> bool {
        *state == 1
    }
}

fn count(end: u8, forbidden: u8) -> Count<true> {
    Count { end, forbidden }
}

fn violated(report: &CheckReport) -> Option<&'static str> {
    report.violated.map(|index| report.properties[index].info.name)
}

#[test]
fn every_route_gives_the_same_verdict() {
    for (end, forbidden, expected) in [
        (1, 9, None),
        (2, 9, Some(NO_DEADLOCK)),
        (9, 2, Some("allowed")),
        // The step that leaves the bounds is checked, but what follows it is not.
        (9, 4, Some("allowed")),
        (9, 5, None),
        (4, 9, None),
    ] {
        let model = || count(end, forbidden);
        let found = model().checker().spawn_bfs().join().discoveries();
        assert_eq!(found.into_keys().collect::<Vec<_>>(), expected.as_slice());
        assert_eq!(violated(&Check::of(model()).run()), expected, "{end} {forbidden}");
        assert_eq!(violated(&Check::of_spec(model()).run()), expected, "{end} {forbidden}");
    }
}

#[test]
fn the_classes_replace_derived_properties() {
    let report = Check::of_spec(count(1, 9)).run();
    let names: Vec<_> = report.properties.iter().map(|it| it.info.name).collect();
    assert_eq!(names, [NO_DEADLOCK, "begins", "allowed"]);
    Check::of(count(2, 9)).classes(Classes::stopping_anywhere).run().assert_holds();
    Check::of(count(2, 9)).classes(|it| it.with_final(|_, &at| at == 2)).run().assert_holds();
}

#[test]
fn a_pass_says_above_its_verdict_that_it_sought_no_deadlock() {
    let says = |report: String| report.lines().nth_back(1).unwrap().contains("no deadlock was");
    let lax = || Check::of(count(2, 9)).classes(Classes::stopping_anywhere);
    assert!(says(lax().run().to_string()) && says(lax().walks(10, 0).to_string()));
    let strict = || Check::of(count(1, 9));
    assert!(!says(strict().run().to_string()) && !says(strict().walks(10, 0).to_string()));
}

#[test]
fn a_users_model_keeps_exactly_its_own_properties() {
    let model = Count::<false> { end: 9, forbidden: 1 };
    assert_eq!(model.properties().len(), 1);
    // Listing the properties of `Count<true>` registers `NO_DEADLOCK` as the name of a derived
    // property. The checker must still keep the property of that name that `model` declares.
    assert_eq!(count(1, 9).properties().len(), 2);
    let report = Check::of(model).classes(Classes::stopping_anywhere).run();
    assert_eq!(violated(&report), Some(NO_DEADLOCK));
}

#[test]
fn a_counterexample_that_ends_before_the_wrong_step_replays() {
    let report = Check::of(count(9, 4)).run();
    let file = report.properties[report.violated.unwrap()].file.as_ref().unwrap();
    assert_eq!(file.steps.len(), 3);
    for (forbidden, verdict) in [(4, Verdict::Violated), (9, Verdict::Holds)] {
        for classes in [Classes::one("step"), Classes::of_spec(&count(9, forbidden))] {
            let instance = Instance::of_model("count", count(9, forbidden), classes);
            assert_eq!(instance.replay(file).unwrap().verdict, verdict);
        }
    }
}

#[test]
fn a_replay_takes_no_step_from_outside_the_bounds() {
    let report = Check::of_spec(count(9, 4)).run();
    let file = report.properties[report.violated.unwrap()].file.as_ref().unwrap();
    let mended = Instance::of_model("count", count(9, 5), Classes::of_spec(&count(9, 5)));
    assert_eq!(mended.replay(file).unwrap().verdict, Verdict::Holds);
}
