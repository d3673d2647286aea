//! Semaphores: the order of their queues, and the guards and files of their blocked calls.

use std::collections::VecDeque;
use std::time::Duration;

use bisim_conformance::Label::{Arrive, Return, Step};
use bisim_conformance::Verdict::{Holds, Violated};
use bisim_conformance::stand_ins::sync::{Condvar, Mutex};
use bisim_conformance::stand_ins::thread;
use bisim_conformance::{Caller, Label, Report, Test};

use super::Rules;
use crate::ends;

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Call {
    Acquire,
    Release,
}

pub(super) type Action = Label<Call, ()>;

/// Checks a semaphore of one permit against a model that serves its queue in order. `arrive`
/// labels the arrivals.
pub(super) fn fair<I: Default + Send + Sync + 'static>(
    test: Test,
    arrive: fn(usize, Call) -> Action,
    thread: impl Fn(&I, Caller<'_, Call, ()>) + Send + Sync + 'static,
) -> Report {
    let actions = |it| {
        [arrive(it, Call::Acquire), Return(it, Call::Acquire, ()), Return(it, Call::Release, ())]
    };
    let initial = vec![(false, VecDeque::new())];
    let model = Rules::new(initial, (0..4).flat_map(actions).collect(), |state, action| {
        let (is_held, mut queue) = state.clone();
        match action {
            Arrive(it, _) | Step(it, _) if !queue.contains(&it) => queue.push_back(it),
            Return(it, Call::Acquire, ()) if !is_held && queue.pop_front() == Some(it) => {
                return Some((true, queue));
            }
            Return(_, Call::Release, ()) if is_held => return Some((false, queue)),
            _ => return None,
        }
        Some((is_held, queue))
    });
    test.threads_in_steps(&model, |_| I::default(), thread, |_, action| action.clone())
}

#[derive(Default)]
struct Semaphore {
    /// Whether the permit is held, and the waiting threads.
    state: Mutex<(bool, VecDeque<usize>)>,
    changed: Condvar,
}

struct Permit<'a>(&'a Semaphore);

impl Semaphore {
    fn acquire(&self, thread: usize, join: fn(&mut VecDeque<usize>, usize)) -> Permit<'_> {
        let mut state = self.state.lock().unwrap();
        join(&mut state.1, thread);
        state = self.changed.wait_while(state, |it| it.0 || it.1[0] != thread).unwrap();
        state.0 = true;
        state.1.pop_front();
        Permit(self)
    }
}

impl Drop for Permit<'_> {
    fn drop(&mut self) {
        self.0.state.lock().unwrap().0 = false;
        self.0.changed.notify_all();
    }
}

/// Makes a thread's calls, of which `acquire` makes those that return a guard.
pub(super) fn holding<G>(caller: Caller<'_, Call, ()>, acquire: impl Fn(usize) -> G) {
    let (thread, mut guard) = (caller.thread(), None);
    caller.make_calls(|call| match call {
        Call::Acquire => guard.is_none().then(|| guard = Some(acquire(thread))),
        Call::Release => guard.take().map(drop),
    });
}

fn test() -> Test {
    Test::new().cases(2_000)
}

#[test]
fn a_queue_that_serves_its_newest_waiter_fails_if_arrivals_are_labelled() {
    let newest_first = |it: &Semaphore, caller: Caller<'_, Call, ()>| {
        holding(caller, |thread| it.acquire(thread, VecDeque::push_front));
    };
    let report = fair(Test::new(), Arrive, newest_first);
    let steps = ends(&report, Violated, "which was already asleep when that call began");
    let caller = |step: &String| step.split_once(" calls Acquire").map(|it| it.0.to_owned());
    let [_, earlier, later] = &Vec::from_iter(steps.iter().filter_map(caller))[..] else {
        panic!("{report}")
    };
    ends(&report, Violated, &format!("Acquire of {later} has overtaken Acquire of {earlier}"));
    ends(&fair(test(), Step, newest_first), Holds, "calls");
}

#[test]
fn a_fair_queue_holds_whatever_its_threads_do_before_they_arrive() {
    let preludes: [fn(&Semaphore); 4] = [
        |_| (),
        |it| (0..12).for_each(|_| drop(it.state.lock())),
        |_| thread::sleep(Duration::from_millis(1)),
        |it| drop(it.changed.wait_timeout(it.state.lock().unwrap(), Duration::from_millis(1))),
    ];
    for prelude in preludes {
        let report = fair(test(), Arrive, move |it: &Semaphore, caller| {
            // Another thread's call may wait for this inner lock, before it has arrived.
            let set_up = it.state.lock();
            thread::yield_now();
            drop(set_up);
            holding(caller, |thread| {
                prelude(it);
                it.acquire(thread, VecDeque::push_back)
            });
        });
        ends(&report, Holds, "end with a blocked call");
    }
}

#[test]
fn a_blocked_call_is_not_unwound_by_default() {
    struct MustNotUnwind;

    impl Drop for MustNotUnwind {
        fn drop(&mut self) {
            assert!(!thread::panicking());
        }
    }

    let report = fair(test(), Arrive, |it: &Semaphore, caller| {
        holding(caller, |thread| (MustNotUnwind, it.acquire(thread, VecDeque::push_back)));
    });
    ends(&report, Holds, "calls");
}

#[cfg(unix)]
#[test]
fn leaked_files_truncate_the_test_unless_blocked_calls_unwind() {
    use std::fs::File;

    struct Log(#[expect(dead_code, reason = "it is only kept open")] File);

    impl Default for Log {
        fn default() -> Self {
            Self(File::open("/dev/null").unwrap())
        }
    }

    let check = |test| {
        fair(test, Arrive, |(it, _): &(Semaphore, Log), caller| {
            holding(caller, |thread| it.acquire(thread, VecDeque::push_back));
        })
    };
    crate::in_a_process("ulimit -n 128", || {
        ends(&check(test().unwind_blocked_calls()), Holds, "calls");
        ends(&check(test()), bisim_conformance::Verdict::Truncated, "`Test::unwind_blocked_calls`");
    });
}
