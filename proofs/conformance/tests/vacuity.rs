//! Tests that a check does not pass silently if it skips an action, a final check or a property.

use std::collections::HashSet;

use bisim_conformance::Verdict::{Holds, Vacuous, Violated};
use bisim_conformance::proptest::prelude::*;
use bisim_conformance::{Calls, Lockstep, Operations, PlainModel, Report, Step, Test};
use stateright::{Model, Property};

use super::ends;

/// A set that refuses to remove an absent key.
struct Set;

#[derive(Clone, Debug, PartialEq)]
enum Change {
    Insert(u32),
    Remove { key: u32 },
}

impl Model for Set {
    type State = Vec<u32>;
    type Action = Change;

    fn init_states(&self) -> Vec<Vec<u32>> {
        vec![Vec::new()]
    }

    /// Lists `Remove` only for a key that is never inserted, so that it is never enabled.
    fn actions(&self, _: &Vec<u32>, actions: &mut Vec<Change>) {
        actions.extend([Change::Insert(1), Change::Remove { key: 2 }]);
    }

    fn next_state(&self, keys: &Vec<u32>, action: Change) -> Option<Vec<u32>> {
        let mut keys = keys.clone();
        match action {
            Change::Insert(key) => keys.push(key),
            Change::Remove { key } => _ = keys.remove(keys.iter().position(|it| *it == key)?),
        }
        Some(keys)
    }
}

fn any_change<T>(_: &T) -> BoxedStrategy<Change> {
    let remove = any::<u32>().prop_map(|key| Change::Remove { key });
    prop_oneof![any::<u32>().prop_map(Change::Insert), remove].boxed()
}

fn without_remove() -> Operations<'static, Set, ()> {
    let apply = |(): &mut (), step: Step<'_, Set>| {
        assert!(matches!(step.action, Change::Insert(_)), "`remove` is not implemented");
    };
    Operations::new(&Set, |_| (), apply)
}

fn calls_without_remove() -> Calls<'static, Set, (), Change> {
    let call = |(): &mut (), call: &Change, model: &mut Lockstep<'_, Set>| model.take(call.clone());
    Calls::new(&Set, |_| (), any_change, call)
        .guards_in_next_state()
        .only_if(|(), call| matches!(call, Change::Insert(_)))
}

#[test]
fn a_kind_that_is_never_taken_is_vacuous() {
    let test = Test::new().cases(32);
    ends(&test.run(&without_remove().strategy(any_change)), Vacuous, "`Remove` was drawn");
    ends(&test.run(&without_remove()), Vacuous, "`Remove` was drawn");
    ends(&test.calls(&calls_without_remove()), Vacuous, "`Remove` was drawn");
}

#[test]
fn a_kind_can_be_exempted() {
    let test = Test::new().cases(8);
    let exempt =
        |kinds: [&str; 2]| without_remove().allow_untaken(kinds[0]).allow_untaken(kinds[1]);
    ends(&test.run(&exempt(["Remove", "Insert"])), Holds, "taken: Insert 1,600, Remove 0");
    ends(&test.run(&exempt(["Insert", "remove"])), Vacuous, "`allow_untaken(\"Remove\")`");
    let calls = calls_without_remove().allow_untaken("Remove");
    ends(&test.calls(&calls), Holds, "Remove 0 actions of the model: Insert 1,600");
}

#[test]
fn a_kind_that_the_code_never_chooses_is_vacuous() {
    let inserts = Operations::choosing(&Set, |_| (), |(), _, _| Change::Insert(1))
        .strategy(|_| prop_oneof![Just(Change::Insert(1)), Just(Change::Remove { key: 1 })]);
    ends(&Test::new().cases(8).run(&inserts), Vacuous, "`Remove` was drawn");
}

#[test]
fn a_kind_needs_100_draws_to_be_vacuous() {
    for (refusals, verdict, says) in
        [(99, Holds, "taken: Insert 1, Remove 0"), (100, Vacuous, "`Remove` was drawn 100 times")]
    {
        let scripted = without_remove().strategy(move |_| {
            let draws = std::cell::Cell::new(0);
            Just(()).prop_map(move |()| match draws.replace(draws.get() + 1) < refusals {
                true => Change::Remove { key: 2 },
                false => Change::Insert(1),
            })
        });
        ends(&Test::new().cases(1).max_steps(1).run(&scripted), verdict, says);
    }
}

/// A model of a position that starts at 0 and advances by 1 or 2, until it ends at 3 or 4.
struct Walk {
    /// The body of `Model::actions`. A test may make it list nothing, or panic.
    list: fn(&mut Vec<u8>),
    properties: fn() -> Vec<Property<Self>>,
    boundary: u8,
}

const WALK: Walk = Walk { list: |all| all.extend([1, 2]), properties: Vec::new, boundary: 9 };

impl Model for Walk {
    type State = u8;
    type Action = u8;

    fn init_states(&self) -> Vec<u8> {
        vec![0]
    }

    fn actions(&self, _: &u8, actions: &mut Vec<u8>) {
        (self.list)(actions);
    }

    fn next_state(&self, position: &u8, step: u8) -> Option<u8> {
        (*position < 3).then_some(position + step)
    }

    fn within_boundary(&self, position: &u8) -> bool {
        *position <= self.boundary
    }

    fn properties(&self) -> Vec<Property<Self>> {
        (self.properties)()
    }
}

fn walking(model: &Walk) -> Operations<'_, Walk, u8> {
    Operations::new(model, |_| 0, |position, step| *position += step.action)
}

fn walking_calls(model: &Walk) -> Calls<'_, Walk, u8, u8> {
    let call = |position: &mut u8, step: &u8, model: &mut Lockstep<'_, Walk>| {
        *position += step;
        model.take(*step)
    };
    Calls::new(model, |_| 0, |_| 1..=2_u8, call).only_if(|position, _| *position < 3)
}

#[test]
fn actions_without_a_variant_form_one_kind() {
    ends(&Test::new().cases(5).max_steps(2).run(&walking(&WALK)), Holds, "taken: other 10");
}

#[test]
fn a_model_without_a_list_of_actions_may_end() {
    let test = Test::new().cases(3);
    for list in [|_: &mut Vec<u8>| {}, |_: &mut Vec<u8>| panic!("the strategy replaces the list")] {
        let model = Walk { list, ..WALK };
        ends(&test.run(&walking(&model).strategy(|_| 1..=2_u8)), Holds, "3 cases ended early");
    }
    ends(&test.calls(&walking_calls(&WALK)), Holds, "3 cases ended early");
}

#[test]
fn every_last_check_runs() {
    for failing in 0..3 {
        let checked = (0..3).fold(walking(&WALK), |operations, check| {
            operations.check_last(move |position, _| {
                assert!(check != failing || position != 4, "check {check} fails");
            })
        });
        let report = Test::new().run(&checked);
        assert_eq!(ends(&report, Violated, &format!("check {failing} fails")), ["2", "2"]);
    }
}

#[test]
fn a_second_last_check_adds_no_steps_to_the_count() {
    let once = || walking(&WALK).check_last(|position, state| assert_eq!(position, *state));
    let [one, two] = [once(), once().check_last(|_, _| {})].map(|it| Test::new().run(&it));
    ends(&two, Holds, "model steps");
    assert_eq!(one.to_string(), two.to_string());
}

#[test]
fn a_run_that_ends_without_its_eventually_is_a_violation() {
    let model = Walk { properties: || vec![Property::eventually("3", |_, n| *n == 3)], ..WALK };
    for operations in [walking(&model), walking(&model).strategy(|_| 1..=2_u8)] {
        ends(&Test::new().run(&operations), Violated, "\"3\" has never held");
    }
    // A run that stops at the boundary could have continued, so it does not violate `eventually`.
    let properties = || vec![Property::eventually("3", |_, n: &u8| *n == 3)];
    let model = Walk { properties, boundary: 3, list: |all| all.push(2) };
    ends(&Test::new().run(&walking(&model)), Vacuous, "\"3\" is not reached");
}

#[test]
fn an_eventually_is_reported_as_undecided_or_unreached() {
    let test = Test::new().cases(2);
    let model = Walk { properties: || vec![Property::eventually("far", |_, n| *n > 2)], ..WALK };
    ends(&test.run(&walking(&model)), Holds, "not decided: eventually \"far\"");
    ends(&test.calls(&walking_calls(&model)), Holds, "not decided: eventually \"far\"");
    ends(&test.max_steps(1).run(&walking(&model)), Vacuous, "\"far\" is not reached");
    ends(&test.max_steps(1).calls(&walking_calls(&model)), Vacuous, "\"far\" is not reached");
}

#[test]
fn two_properties_with_one_name_stay_two() {
    let properties = || {
        vec![
            Property::sometimes("goal", |_, n| *n == 0),
            Property::sometimes("goal", |_, n| *n > 9),
        ]
    };
    let model = Walk { properties, ..WALK };
    ends(&Test::new().run(&walking(&model)), Vacuous, "\"goal\" is not reached");
}

#[test]
fn no_cases_or_no_steps_are_vacuous_even_with_a_last_check() {
    for test in [Test::new().cases(0), Test::new().max_steps(0)] {
        ends(&test.run(&walking(&WALK).check_last(|_, _| {})), Vacuous, "0 model steps");
        let calls = walking_calls(&WALK).check_last(|_, model| model.take(1));
        ends(&test.calls(&calls), Vacuous, "0 model steps");
    }
}

/// A model whose state is not `Hash`.
struct Keys;

impl Model for Keys {
    type State = HashSet<u8>;
    type Action = u8;

    fn init_states(&self) -> Vec<HashSet<u8>> {
        vec![HashSet::new()]
    }

    fn actions(&self, _: &HashSet<u8>, actions: &mut Vec<u8>) {
        actions.extend(0..4);
    }

    fn next_state(&self, keys: &HashSet<u8>, key: u8) -> Option<HashSet<u8>> {
        Some(keys | &HashSet::from([key]))
    }
}

#[test]
fn a_state_need_not_be_hash() {
    let test = Test::new().cases(2);
    let small = test.operations(&Keys, |_| (), |(), step| assert!(step.after.len() < 3, "large"));
    assert_eq!(ends(&small, Violated, "large").len(), 3);
    let calls = Calls::new(&Keys, |_| (), |()| 0..4_u8, |(), key, model| model.take(*key));
    ends(&test.calls(&calls), Holds, "400 model steps");
}

#[test]
fn a_plain_model_still_has_states_that_are_hash() {
    fn generic<M: PlainModel>(model: &M) -> Report {
        let hash = |state: &M::State| bisim_conformance::checker::fingerprint(state);
        Test::new().cases(2).operations(model, hash, |_, _| {})
    }
    ends(&generic(&WALK), Holds, "model steps");
}
