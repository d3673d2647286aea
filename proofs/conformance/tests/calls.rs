//! Calls that map to several actions of the model.

use bisim_conformance::proptest::prelude::*;
use bisim_conformance::{Calls, Lockstep, Report, Test, Verdict};
use stateright::{Model, Property};

use crate::{ends, with_own_seeds};

/// A model of jobs that finish in FIFO order. `actions` enforces that order; `next_state` does not.
struct Jobs {
    /// The invariant's bound on the number of waiting jobs.
    most: usize,
}

const JOBS: Jobs = Jobs { most: usize::MAX };

#[derive(Clone, Debug, PartialEq)]
enum Action {
    Submit(u8),
    Finish(u8),
}

impl Model for Jobs {
    type State = Vec<u8>;
    type Action = Action;

    fn init_states(&self) -> Vec<Vec<u8>> {
        vec![Vec::new()]
    }

    fn actions(&self, waiting: &Vec<u8>, actions: &mut Vec<Action>) {
        actions.extend((0..4).map(Action::Submit));
        actions.extend(waiting.first().copied().map(Action::Finish));
    }

    fn next_state(&self, waiting: &Vec<u8>, action: Action) -> Option<Vec<u8>> {
        match action {
            Action::Submit(job) => Some([&waiting[..], &[job]].concat()),
            Action::Finish(_) => waiting.get(1..).map(<[u8]>::to_vec),
        }
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::always("few wait", |jobs: &Self, all: &Vec<u8>| all.len() <= jobs.most)]
    }
}

#[derive(Clone, Debug, PartialEq)]
enum Call {
    Submit(u8),
    Flush,
}

fn any_call<I>(_: &I) -> BoxedStrategy<Call> {
    prop_oneof![3 => (0..4_u8).prop_map(Call::Submit), 1 => Just(Call::Flush)].boxed()
}

/// Returns the test of a job queue. `flush` maps the waiting jobs to those that a flush finishes.
fn queue(model: &Jobs, flush: fn(Vec<u8>) -> Vec<u8>) -> Calls<'_, Jobs, Vec<u8>, Call> {
    let call = move |queue: &mut Vec<u8>, call: &Call, model: &mut Lockstep<'_, Jobs>| {
        if let Call::Submit(job) = *call {
            queue.push(job);
            return model.take(Action::Submit(job));
        }
        model.describe(|| "a flush begins".to_owned());
        let finished = flush(std::mem::take(queue));
        model.describe(|| format!("a flush finishes {} jobs", finished.len()));
        finished.iter().try_for_each(|&job| model.take(Action::Finish(job)))
    };
    Calls::new(model, |_| Vec::new(), any_call, call)
}

fn check(calls: &Calls<'_, Jobs, Vec<u8>, Call>) -> Report {
    Test::new().cases(20).calls(calls)
}

fn reversed(jobs: Vec<u8>) -> Vec<u8> {
    jobs.into_iter().rev().collect()
}

#[test]
fn a_call_may_be_many_actions() {
    ends(&check(&queue(&JOBS, |jobs| jobs)), Verdict::Holds, "model steps");
}

#[test]
fn a_counterexample_is_short_and_ends_with_its_failure() {
    let report = check(&queue(&JOBS, reversed));
    assert_eq!(ends(&report, Verdict::Violated, "3 a flush finishes 2 jobs the code").len(), 3);
    assert!(report.to_string().ends_with("`actions` does not offer it"), "{report}");
    assert!(report.to_string().contains("replay: BISIM_SEED="), "{report}");
}

#[test]
fn next_state_alone_can_decide() {
    ends(&check(&queue(&JOBS, reversed).guards_in_next_state()), Verdict::Holds, "model steps");
    let twice = queue(&JOBS, |jobs| jobs.repeat(2)).guards_in_next_state();
    assert_eq!(ends(&check(&twice), Verdict::Violated, "`next_state` returns None").len(), 2);
}

#[test]
fn a_call_that_panics_keeps_its_sentence() {
    let report = check(&queue(&JOBS, |_| panic!("the disk is full")));
    assert_eq!(ends(&report, Verdict::Violated, "1 a flush begins panicked").len(), 1);
}

#[test]
fn an_invariant_is_checked_inside_a_call_even_if_the_test_ignores_the_error() {
    let pairs = |_: &mut Vec<u8>, _: &Call, model: &mut Lockstep<'_, Jobs>| {
        _ = model.take(Action::Submit(0));
        _ = model.take(Action::Finish(0));
        Ok(())
    };
    let report = check(&Calls::new(&Jobs { most: 0 }, |_| Vec::new(), any_call, pairs));
    assert_eq!(ends(&report, Verdict::Violated, "\"few wait\" is violated").len(), 1);
}

#[test]
fn calls_without_actions_are_vacuous() {
    let calls = Calls::new(&JOBS, |_| Vec::new(), any_call, |_, _, _| Ok(()));
    ends(&check(&calls), Verdict::Vacuous, "0 model steps");
}

#[test]
fn every_precondition_holds_while_a_case_shrinks() {
    let calls = queue(&JOBS, |_| panic!("the disk is full"))
        .only_if(|queue, call| *call != Call::Flush || queue.len() >= 3)
        .only_if(|_, _| true);
    assert_eq!(ends(&check(&calls), Verdict::Violated, "the disk is full").len(), 4);
}

#[test]
fn every_last_check_runs_with_the_model() {
    let calls = queue(&JOBS, |jobs| jobs)
        .check_last(|queue, model| queue.last().map_or(Ok(()), |&j| model.take(Action::Finish(j))))
        .check_last(|_, _| Ok(()));
    assert_eq!(ends(&check(&calls), Verdict::Violated, "after the last step: the code").len(), 2);
}

#[test]
fn a_failed_call_does_not_shrink_into_a_last_check() {
    let calls = queue(&JOBS, |_| panic!("the disk is full"))
        .only_if(|queue, call| *call != Call::Flush || queue.len() >= 2)
        .check_last(|queue, _| if queue.len() == 2 { Err("two wait".to_owned()) } else { Ok(()) });
    with_own_seeds(|| {
        let reports = (0..20).map(|seed| Test::new().seed(seed).cases(1).calls(&calls).to_string());
        let failed_calls = reports.filter(|report| report.contains("the disk is full")).count();
        assert!(failed_calls >= 10, "{failed_calls}");
    });
}
