//! Tests of `Test::operations`: failures shrink and replay, and a vacuous test does not pass.

use std::cell::Cell;
use std::io::{self, BufRead as _};
use std::process::{Command, Stdio};
use std::time::Duration;
use std::{env, thread};

use bisim_conformance::Verdict::{Holds, Vacuous, Violated};
use bisim_conformance::{Report, Step, Test};
use bisim_test_support::Process;
use stateright::{Model, Property};

use super::ends;

/// A stack with one guard in `actions`, one in `next_state`, and one in its boundary.
struct Stack {
    initial: Vec<Vec<u8>>,
    depth: usize,
}

#[derive(Clone, Debug, PartialEq)]
enum Action {
    Push(u8),
    Pop(u8),
}

impl Model for Stack {
    type State = Vec<u8>;
    type Action = Action;

    fn init_states(&self) -> Vec<Vec<u8>> {
        self.initial.clone()
    }

    fn actions(&self, state: &Vec<u8>, actions: &mut Vec<Action>) {
        actions.extend((0..10).map(Action::Push).chain(state.last().copied().map(Action::Pop)));
    }

    fn next_state(&self, state: &Vec<u8>, action: Action) -> Option<Vec<u8>> {
        match action {
            Action::Push(9) => None,
            Action::Push(value) => Some([state, &[value][..]].concat()),
            Action::Pop(_) => Some(state[..state.len() - 1].to_vec()),
        }
    }

    fn within_boundary(&self, state: &Vec<u8>) -> bool {
        state.len() <= self.depth
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![
            Property::always("below 100", |_, state: &Vec<u8>| state.len() < 100),
            Property::sometimes("three deep", |_, state: &Vec<u8>| state.len() == 3),
        ]
    }
}

fn check(test: Test, depth: usize, right: fn(&Step<'_, Stack>) -> bool) -> Report {
    let model = Stack { initial: vec![Vec::new()], depth };
    test.operations(&model, |_| (), |(), step| assert!(right(&step), "wrong result"))
}

#[test]
fn only_enabled_actions_within_the_boundary_are_taken() {
    let report = check(Test::new(), 4, |step| step.after.len() <= 4 && !step.after.contains(&9));
    ends(&report, Holds, "no violation within these bounds");
}

#[test]
fn every_seed_shrinks_to_the_smallest_counterexample() {
    for seed in 0..30 {
        let report = check(Test::new().seed(seed), 50, |step| step.after.get(2) < Some(&5));
        let steps = ends(&report, Violated, "operations.rs:");
        assert_eq!(steps, ["Push(0)", "Push(0)", "Push(5)"], "{report}");
    }
}

#[test]
fn the_seed_of_a_failure_repeats_it_in_the_first_case() {
    super::with_own_seeds(|| {
        let rare = |test| check(test, 4, |step| *step.after != [1, 2, 3, 4]);
        let found = rare(Test::new().cases(100_000).seed(u64::MAX));
        let seed = found.seed().expect("some case fails");
        ends(&found, Violated, &format!("BISIM_SEED={seed} "));
        assert_ne!(seed, u64::MAX, "the first case passes");
        assert_eq!(rare(Test::new().seed(seed).cases(1)).to_string(), found.to_string());
    });
}

#[test]
fn proptest_cases_raises_only_the_default_number_of_cases() {
    let Ok(expected) = env::var("EXPECTED_CASES") else {
        for (asked, expected) in [("300", "300"), ("5", "256"), ("", "256"), ("many", "256")] {
            let variables = [("PROPTEST_CASES", asked), ("EXPECTED_CASES", expected)];
            super::passes_in_a_process(|command| command.envs(variables));
        }
        return;
    };
    let cases_run = |test: Test| {
        let (model, cases) = (Stack { initial: vec![Vec::new()], depth: 4 }, Cell::new(0));
        let new = |_: &Vec<u8>| cases.set(cases.get() + 1);
        test.max_steps(20).operations(&model, new, |(), _| {}).assert_holds();
        cases.get()
    };
    assert_eq!(cases_run(Test::new()).to_string(), expected);
    assert_eq!(cases_run(Test::new().cases(256)), 256);
    assert_eq!(cases_run(Test::new().cases(20)), 20);
}

#[test]
fn a_deep_violation_of_an_invariant_is_reached() {
    assert_eq!(ends(&check(Test::new(), 200, |_| true), Violated, "below 100").len(), 100);
}

#[test]
fn every_initial_state_is_sampled() {
    let model = Stack { initial: vec![vec![], vec![7]], depth: 3 };
    let report = Test::new().operations(&model, |state| assert!(state.is_empty()), |(), _| {});
    ends(&report, Violated, "0 steps: 0 [7]");
}

#[test]
fn a_test_that_shows_nothing_is_vacuous() {
    ends(&check(Test::new(), 2, |_| true), Vacuous, "\"three deep\" is not reached");
    for (test, depth) in
        [(Test::new(), 0), (Test::new().cases(0), 4), (Test::new().max_steps(0), 4)]
    {
        ends(&check(test, depth, |_| false), Vacuous, "0 model steps");
    }
    let empty = Stack { initial: Vec::new(), depth: 3 };
    ends(&Test::new().operations(&empty, |_| (), |(), _| {}), Vacuous, "init_states");
}

#[test]
#[ignore = "long: .ci/run runs it"]
fn long_a_blocked_step_is_named_and_may_still_pass() {
    const CHILD: &str = "BISIM_TEST_BLOCKS";
    if env::var_os(CHILD).is_some() {
        // The third step blocks until the parent closes the input.
        let stack = Stack { initial: vec![Vec::new()], depth: 9 };
        let apply = |steps: &mut u32, _: Step<'_, Stack>| {
            *steps += 1;
            if *steps == 3 {
                io::read_to_string(io::stdin()).unwrap();
            }
        };
        return Test::new().operations(&stack, |_| 0, apply).assert_holds();
    }
    let (log, writer) = io::pipe().unwrap();
    let mut test = Command::new(env::current_exe().unwrap());
    test.args(["--ignored", "--exact", thread::current().name().unwrap()]);
    test.env(CHILD, "1").env("BISIM_SEED", "42").env_remove("BISIM_VERBOSE");
    let mut child = Process::spawn(test.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(writer));
    let line = thread::spawn(|| io::BufReader::new(log).lines().next());
    child.wait_until(Duration::from_secs(60), |_| line.is_finished());

    let line = line.join().unwrap().unwrap().unwrap();
    assert!(line.contains("step 3 of the case BISIM_SEED=42 has not ended"), "{line}");
    assert!(child.ends_within(Duration::from_secs(60)).status.success());
}
