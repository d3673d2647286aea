//! Calls of several steps, and steps that belong to no call.

use std::sync::Arc;

use bisim_conformance::Verdict::{Holds, Truncated, Violated};
use bisim_conformance::stand_ins::sync::{Condvar, Mutex, mpsc};
use bisim_conformance::stand_ins::thread;
use bisim_conformance::{Caller, Label, Report, Test};

use super::Rules;
use crate::ends;

/// Checks a barrier for two threads, whose model lists those that wait and those that may leave.
fn barrier(has_arrival: bool, has_generations: bool) -> Report {
    type State = (Option<usize>, [bool; 3]);
    let actions = (0..3).flat_map(|thread| [(thread, true), (thread, false)]).collect();
    let model = Rules::new(vec![State::default()], actions, |state, (thread, arrives)| {
        let (mut waiting, mut released) = *state;
        match (arrives, released[thread]) {
            (true, false) if waiting.is_none() => waiting = Some(thread),
            (true, false) if waiting != Some(thread) => {
                (released[thread], released[waiting.take()?]) = (true, true);
            }
            (false, true) => released[thread] = false,
            _ => return None,
        }
        Some((waiting, released))
    });
    let thread = move |(arrivals, changed): &(Mutex<u8>, Condvar), caller: Caller<'_, (), ()>| {
        caller.make_calls(|()| {
            let mut arrivals = arrivals.lock().unwrap();
            *arrivals += 1;
            let awaited = arrivals.next_multiple_of(2);
            changed.notify_all();
            let waits = |now: &mut u8| if has_generations { *now < awaited } else { *now % 2 == 1 };
            drop(changed.wait_while(arrivals, waits));
            Some(())
        });
    };
    let label = |_: &State, &(thread, arrives): &(usize, bool)| {
        if arrives && has_arrival { Label::Step(thread, ()) } else { Label::Return(thread, (), ()) }
    };
    Test::new().cases(1_000).threads_in_steps(&model, |_| Default::default(), thread, label)
}

#[test]
fn a_barrier_needs_a_step_for_its_arrival_and_the_report_says_so() {
    ends(&barrier(true, true), Holds, "end with a blocked call");
    ends(&barrier(false, true), Violated, "the model may be too coarse");
    let broken = barrier(true, false);
    ends(&broken, Violated, "will never return");
    assert!(!broken.to_string().contains("too coarse"), "{broken}");
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Call {
    Submit,
    AwaitIdle,
}

/// Checks a worker that runs `jobs` jobs. The model counts those that are pending.
fn worker(test: Test, jobs: usize, is_work_endless: bool) -> Report {
    let calls =
        (0..3).flat_map(|thread| [Call::Submit, Call::AwaitIdle].map(|it| Some((thread, it))));
    let model = Rules::new(
        vec![(0_u32, is_work_endless)],
        calls.chain([None]).collect(),
        |&(pending, is_endless), action| {
            let pending = match action {
                Some((_, Call::Submit)) => pending + 1,
                Some((_, Call::AwaitIdle)) => (pending == 0).then_some(0)?,
                None if is_endless => pending + 1,
                None => pending.checked_sub(1)?,
            };
            Some((pending, is_endless))
        },
    );
    type Pending = Arc<(Mutex<u32>, Condvar)>;
    let new = move |_: &_| {
        let ((sender, receiver), pending) = (mpsc::channel::<()>(), Pending::default());
        let shared = Arc::clone(&pending);
        thread::spawn(move || {
            for () in receiver.iter().take(jobs) {
                *shared.0.lock().unwrap() -= 1;
                shared.1.notify_all();
            }
        });
        (sender, pending)
    };
    let thread = |(sender, pending): &(mpsc::Sender<()>, Pending), caller: Caller<'_, Call, ()>| {
        caller.make_calls(|call| {
            let mut count = pending.0.lock().unwrap();
            if *call == Call::Submit {
                *count += 1;
                _ = sender.send(());
            } else {
                drop(pending.1.wait_while(count, |count| *count > 0));
            }
            Some(())
        });
    };
    let label = |_: &_, action: &Option<(usize, Call)>| {
        action.map_or(Label::Internal, |(thread, call)| Label::Return(thread, call, ()))
    };
    test.cases(500).threads_in_steps(&model, new, thread, label)
}

#[test]
fn an_internal_step_must_happen_before_a_call_stays_blocked() {
    ends(&worker(Test::new(), usize::MAX, false), Holds, "AwaitIdle");
    ends(&worker(Test::new(), 1, false), Violated, "return () in the state (0, false)");
    ends(&worker(Test::new().max_states(1_000), usize::MAX, true), Truncated, "raise `max_states`");
}

/// Checks code whose calls all return at once, against a model that counts down from `start`.
/// `Submit` counts, and `AwaitIdle` waits for zero. `None` is an internal step without an effect.
fn countdown(start: u8, skips: bool, label: fn(&u8, &Option<Call>) -> Label<Call, ()>) -> Report {
    let actions = vec![Some(Call::Submit), Some(Call::AwaitIdle), None];
    let model = Rules::new(vec![start], actions, |left, action| match action {
        Some(Call::Submit) => Some(left.saturating_sub(1)),
        Some(Call::AwaitIdle) => (*left == 0).then_some(0),
        None => Some(*left),
    });
    let thread = move |(): &(), caller: Caller<'_, Call, ()>| {
        caller.make_calls(|call| (!skips || *call == Call::Submit).then(thread::yield_now));
    };
    Test::new().cases(500).threads_in_steps(&model, |_| (), thread, label)
}

fn own_thread(_: &u8, action: &Option<Call>) -> Label<Call, ()> {
    action.map_or(Label::Internal, |call| Label::Return(call as usize, call, ()))
}

#[test]
fn a_call_that_no_walk_enables_is_made_and_one_that_is_always_skipped_is_named() {
    ends(&countdown(100, false, own_thread), Violated, "the call must wait");
    let report = countdown(100, true, own_thread);
    assert!(report.to_string().contains("AwaitIdle is always skipped"), "{report}");
}

#[test]
fn a_label_need_not_know_a_disabled_action() {
    let report = countdown(1, false, |left, action| {
        assert!(*left == 0 || *action != Some(Call::AwaitIdle));
        own_thread(left, action)
    });
    ends(&report, Violated, "the call must wait");
}

#[test]
fn an_internal_step_that_changes_nothing_releases_no_call() {
    let actions = (0..2).map(|thread| Label::Return(thread, (), ())).chain([Label::Internal]);
    let model =
        Rules::new(vec![()], actions.collect(), |(), it| (it == Label::Internal).then_some(()));
    let thread = |(): &(), caller: Caller<'_, (), ()>| {
        caller.make_calls(|()| std::iter::repeat_with(thread::park).last());
    };
    let report =
        Test::new().cases(100).threads_in_steps(&model, |_| (), thread, |_, it| it.clone());
    ends(&report, Holds, "100 end with a blocked call");
}
