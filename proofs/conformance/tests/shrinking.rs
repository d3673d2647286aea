//! Tests that shrinking never turns a failure into a different one.

use std::cell::Cell;

use bisim_conformance::Verdict::Violated;
use bisim_conformance::proptest::prelude::*;
use bisim_conformance::{Calls, Lockstep, Operations, Report, Step, Test};
use stateright::{Model, Property};

use super::ends;

/// A stack whose `Pop` has no guard in `next_state`.
struct Stack {
    has_invariants: bool,
}

const STACK: Stack = Stack { has_invariants: false };

#[derive(Clone, Debug, PartialEq)]
enum Action {
    Push(u32),
    Pop,
}

impl Model for Stack {
    type State = Vec<u32>;
    type Action = Action;

    fn init_states(&self) -> Vec<Vec<u32>> {
        vec![Vec::new()]
    }

    fn actions(&self, stack: &Vec<u32>, actions: &mut Vec<Action>) {
        actions.extend((0..10).map(Action::Push).chain(stack.first().map(|_| Action::Pop)));
    }

    fn next_state(&self, stack: &Vec<u32>, action: Action) -> Option<Vec<u32>> {
        Some(match action {
            Action::Push(value) => [stack, &[value][..]].concat(),
            Action::Pop => stack[..stack.len().saturating_sub(1)].to_vec(),
        })
    }

    fn properties(&self) -> Vec<Property<Self>> {
        let invariants = vec![
            Property::always("not a single 0", |_, stack: &Vec<u32>| *stack != [0]),
            Property::always("low", |_, stack: &Vec<u32>| stack.len() < 3),
        ];
        if self.has_invariants { invariants } else { Vec::new() }
    }
}

/// Returns a strategy for pushes and pops, which generates no `Pop` if `height` is 0.
fn any_action(height: usize) -> BoxedStrategy<Action> {
    let push = (1..10_u32).prop_map(Action::Push);
    if height == 0 { push.boxed() } else { prop_oneof![push, Just(Action::Pop)].boxed() }
}

fn for_20_seeds(check: impl Fn(Test) -> Report, then: impl Fn(&Report)) {
    (0..20).for_each(|seed| then(&check(Test::new().seed(seed * 1_000))));
}

fn is_three_pushes(report: &Report) {
    assert_eq!(ends(report, Violated, "a value is lost"), ["Push(1)"; 3], "{report}");
}

#[test]
fn the_third_push_does_not_shrink_to_a_pop_of_an_empty_stack() {
    let apply = |stack: &mut Vec<u32>, step: Step<'_, Stack>| {
        match *step.action {
            Action::Push(_) if stack.len() == 2 => {}
            Action::Push(value) => stack.push(value),
            Action::Pop => _ = stack.pop().expect("the stack is not empty"),
        }
        assert_eq!(stack, step.after, "a value is lost");
    };
    let operations =
        Operations::new(&STACK, |_| Vec::new(), apply).strategy(|stack| any_action(stack.len()));
    for_20_seeds(|test| test.run(&operations), is_three_pushes);
}

/// Applies `action` to a faulty stack that stores 0 instead of its third value. Returns `false` if
/// a pop finds that 0 or an empty stack.
fn pops_right(stack: &mut Vec<u32>, action: &Action) -> bool {
    match *action {
        Action::Push(value) => stack.push(if stack.len() == 2 { 0 } else { value }),
        Action::Pop => return stack.pop().is_some_and(|value| value > 0),
    }
    true
}

#[test]
fn a_step_stays_where_the_strategy_draws_it_even_if_the_same_assertion_fails() {
    let has_three_pushes = |report: &Report| {
        assert_eq!(ends(report, Violated, "wrong"), ["Push(1)", "Push(1)", "Push(1)", "Pop"]);
    };
    let apply = |stack: &mut _, step: Step<'_, Stack>| {
        assert!(pops_right(stack, step.action), "wrong");
    };
    let operations =
        Operations::new(&STACK, |_| Vec::new(), apply).strategy(|stack| any_action(stack.len()));
    for_20_seeds(|test| test.run(&operations), has_three_pushes);

    let call = |stack: &mut _, call: &Action, model: &mut Lockstep<'_, Stack>| {
        assert!(pops_right(stack, call), "wrong");
        model.take(call.clone())
    };
    let calls = Calls::new(&STACK, |_| Vec::new(), |stack| any_action(stack.len()), call);
    for_20_seeds(|test| test.calls(&calls), has_three_pushes);
}

#[test]
fn an_error_of_a_call_keeps_its_words() {
    let call = |height: &mut usize, call: &Action, model: &mut Lockstep<'_, Stack>| {
        match *call {
            Action::Push(0) => return Err("0 is no value".to_owned()),
            Action::Push(value) if *height == 2 => return Err(format!("a value is lost: {value}")),
            Action::Push(_) => *height += 1,
            Action::Pop => {}
        }
        model.take(call.clone())
    };
    let calls = Calls::new(&STACK, |_| 0, |_| (0..u32::MAX).prop_map(Action::Push), call)
        .guards_in_next_state();
    for_20_seeds(|test| test.calls(&calls), is_three_pushes);
}

#[test]
fn an_invariant_does_not_shrink_to_another_one() {
    let model = Stack { has_invariants: true };
    let pushes = Operations::new(&model, |_| (), |(), _| {})
        .strategy(|_| (0..u32::MAX).prop_map(Action::Push));
    let three = |report: &Report| assert_eq!(ends(report, Violated, "\"low\"").len(), 3);
    for_20_seeds(|test| test.run(&pushes), three);
}

#[test]
fn a_failed_step_does_not_shrink_to_a_failed_last_check() {
    let first = Cell::new(None);
    let fails = |in_step, height| {
        if height == if in_step { 6 } else { 1 } {
            first.set(first.get().or(Some(in_step)));
            panic!("one assertion for both");
        }
    };
    let operations = Operations::new(&STACK, |_| (), |(), step| fails(true, step.after.len()))
        .check_last(|(), stack| fails(false, stack.len()));
    let keeps = |report: &Report| {
        let steps = if first.take().expect("a case fails") { 6 } else { 1 };
        assert_eq!(ends(report, Violated, "one assertion").len(), steps, "{report}");
    };
    for_20_seeds(|test| test.run(&operations), keeps);
}

#[test]
fn an_argument_stays_within_the_range_that_the_strategy_draws() {
    // The strategy pushes only values up to the stack's height. The code fails on a larger one,
    // which shrinking must not introduce, and on any value from 2 up, which is the seeded bug.
    let apply = |(): &mut (), step: Step<'_, Stack>| {
        let height = step.before.len() as u32;
        assert!(
            matches!(*step.action, Action::Push(value) if value <= height && value < 2),
            "wrong"
        );
    };
    let operations = Operations::new(&STACK, |_| (), apply)
        .strategy(|stack| (0..=stack.len() as u32).prop_map(Action::Push));
    let is_legal = |report: &Report| {
        assert_eq!(ends(report, Violated, "wrong"), ["Push(0)", "Push(0)", "Push(2)"]);
    };
    for_20_seeds(|test| test.run(&operations), is_legal);
}
