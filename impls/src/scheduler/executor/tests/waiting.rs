//! What a thread does while it waits: what it must not begin, and what it must not miss.

use std::cell::Cell;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering::SeqCst};
use std::thread;

use crate::scheduler::{Executor, Handle, Scope};
use crate::sync::watchdog::{until, watched};

/// Gives the other threads time to do what they are not to do.
fn linger() {
    thread::sleep(std::time::Duration::from_millis(20));
}

/// A task that joins two things; the second one is in another worker, and ends some time after a
/// second task was given to the executor, which waits for the first one.
fn waits_for_a_joining_task(workers: usize, wait_for: fn(&Executor, Handle<u32>) -> u32) {
    let executor = Arc::new(Executor::new(workers));
    for _ in 0..5 {
        let flags: Arc<[AtomicBool; 2]> = Arc::default();
        let (theirs, their_flags) = (Arc::clone(&executor), Arc::clone(&flags));
        let below = executor.spawn(move || {
            let [stolen, queued] = &*their_flags;
            let other = || {
                stolen.store(true, SeqCst);
                until(|| queued.load(SeqCst));
                // The first worker waits for this one, and looks for something to do.
                linger();
            };
            theirs.join(|| until(|| stolen.load(SeqCst)), other);
            7
        });
        until(|| flags[0].load(SeqCst));
        let (below, theirs) = (below.expect("it is open"), Arc::clone(&executor));
        let joins = executor.spawn(move || wait_for(&theirs, below)).expect("it is open");
        flags[1].store(true, SeqCst);
        assert_eq!(joins.join().expect("it returns"), 7);
    }
}

#[test]
fn a_worker_that_waits_begins_no_task_that_waits_for_what_lies_below_it() {
    watched(|| {
        waits_for_a_joining_task(2, |_, below| below.join().expect("it returns"));
    });
}

#[test]
fn a_worker_that_waits_takes_no_subtask_that_waits_for_what_lies_below_it() {
    watched(|| {
        waits_for_a_joining_task(3, |executor, below| {
            let wait = || below.join().expect("it returns");
            // The second part is there for others, for a while.
            executor.join(linger, wait).1
        });
        waits_for_a_joining_task(3, |executor, below| {
            let mut result = 0;
            executor.scope(|scope| {
                scope.spawn(|| result = below.join().expect("it returns"));
                linger();
            });
            result
        });
    });
}

thread_local! {
    static BELOW: Cell<usize> = const { Cell::new(0) };
}

/// Runs this within others of its kind on this stack; `deepest` is how many there were at most.
fn count_below(deepest: &AtomicUsize, run: impl FnOnce()) {
    BELOW.set(BELOW.get() + 1);
    deepest.fetch_max(BELOW.get(), SeqCst);
    run();
    BELOW.set(BELOW.get() - 1);
}

#[test]
fn tasks_from_outside_do_not_pile_up_on_one_stack() {
    watched(|| {
        let executor = Arc::new(Executor::new(1));
        let deepest = Arc::new(AtomicUsize::new(0));
        let tasks: Vec<_> = (0..500)
            .map(|_| {
                let (theirs, deepest) = (Arc::clone(&executor), Arc::clone(&deepest));
                let scopes =
                    move || (0..200).for_each(|_| theirs.scope(|scope| scope.spawn(|| ())));
                executor.spawn(move || count_below(&deepest, scopes)).expect("it is open")
            })
            .collect();
        assert!(tasks.into_iter().all(|task| task.join().is_ok()));
        assert_eq!(deepest.load(SeqCst), 1);
    });
}

#[test]
fn subtasks_do_not_pile_up_on_one_stack() {
    watched(|| {
        let executor = Executor::new(1);
        let deepest = AtomicUsize::new(0);
        let scopes = || (0..200).for_each(|_| executor.scope(|scope| scope.spawn(|| ())));
        executor.run(|| {
            executor.scope(|scope| {
                (0..500).for_each(|_| scope.spawn(|| count_below(&deepest, scopes)));
            });
        });
        let deepest = deepest.into_inner();
        assert!(deepest < 10, "{deepest} on one stack");
    });
}

/// Leaves the next step to the scope, in the middle of a join.
fn step<'scope>(
    executor: &'scope Executor,
    scope: &'scope Scope<'scope, '_>,
    deepest: &'scope AtomicUsize,
    left: usize,
) {
    if left > 0 {
        let next = move || step(executor, scope, deepest, left - 1);
        count_below(deepest, || _ = executor.join(|| scope.spawn(next), || ()));
    }
}

#[test]
fn what_the_middle_of_a_join_has_left_does_not_pile_up_on_one_stack() {
    watched(|| {
        let executor = Executor::new(1);
        let deepest = AtomicUsize::new(0);
        executor.run(|| executor.scope(|scope| step(&executor, scope, &deepest, 500)));
        let deepest = deepest.into_inner();
        assert!(deepest < 10, "{deepest} on one stack");
    });
}

#[test]
fn a_subtask_below_others_that_spawn_for_ever_has_its_turn() {
    watched(|| {
        let executor = Executor::new(1);
        let stop = AtomicBool::new(false);
        executor.run(|| {
            executor.scope(|outer| {
                executor.scope(|inner| {
                    inner.spawn(|| stop.store(true, SeqCst));
                    // The worker waits for the first one, and always has a newer one.
                    go_on(outer, &stop);
                });
            });
        });
    });
}

/// A task of a scope that leaves another one until it is told to stop.
fn go_on<'scope>(scope: &'scope Scope<'scope, '_>, stop: &'scope AtomicBool) {
    if !stop.load(SeqCst) {
        scope.spawn(move || go_on(scope, stop));
    }
}

#[test]
fn a_join_returns_although_its_first_task_has_left_others_for_ever() {
    watched(|| {
        for workers in 1..3 {
            let executor = Executor::new(workers);
            let stop = AtomicBool::new(false);
            executor.run(|| {
                executor.scope(|scope| {
                    (0..3).for_each(|_| _ = executor.join(|| go_on(scope, &stop), || ()));
                    stop.store(true, SeqCst);
                });
            });
        }
    });
}

#[test]
fn without_workers_a_thread_that_waits_misses_no_task() {
    watched(|| {
        let executor = Executor::new(0);
        let over = |flag: &AtomicBool| until(|| flag.load(SeqCst));
        let flags: [AtomicBool; 4] = Default::default();
        let [first_queued, second_queued, second_begun, first_over] = &flags;
        thread::scope(|threads| {
            threads.spawn(|| {
                over(first_queued);
                executor.scope(|scope| {
                    scope.spawn(|| {
                        second_begun.store(true, SeqCst);
                        over(first_over);
                        // By now the other thread has found nothing, and sleeps.
                        linger();
                        scope.spawn(|| ());
                    });
                    second_queued.store(true, SeqCst);
                });
            });
            threads.spawn(|| {
                executor.scope(|scope| {
                    scope.spawn(|| {
                        over(second_begun);
                        first_over.store(true, SeqCst);
                    });
                    first_queued.store(true, SeqCst);
                    over(second_queued);
                    // The other thread takes the first task, and this one the second.
                    linger();
                });
            });
        });
    });
}

#[test]
fn a_task_from_a_foreign_thread_is_run_by_the_worker_that_waits_for_it() {
    watched(|| {
        let executor = Executor::new(1);
        let number = AtomicUsize::new(0);
        executor.run(|| {
            executor.scope(|scope| {
                let (number, executor) = (&number, &executor);
                thread::scope(|threads| {
                    threads.spawn(|| scope.spawn(|| _ = number.fetch_add(1, SeqCst)));
                });
                scope.spawn(move || {
                    executor.join(|| number.fetch_add(1, SeqCst), || number.fetch_add(1, SeqCst));
                });
            });
        });
        assert_eq!(number.into_inner(), 3);
    });
}

#[test]
fn a_subtask_that_another_task_has_spawned_is_found_by_the_thread_that_waits_for_it() {
    watched(|| {
        let executor = Executor::new(3);
        let [begun, run]: [AtomicBool; 2] = Default::default();
        executor.run(|| {
            executor.scope(|scope| {
                let (executor, begun, run) = (&executor, &begun, &run);
                let spawns = move || {
                    scope.spawn(|| run.store(true, SeqCst));
                    until(|| run.load(SeqCst));
                };
                scope.spawn(move || {
                    begun.store(true, SeqCst);
                    thread::scope(|threads| _ = threads.spawn(|| executor.run(spawns)));
                });
                // Now the second worker waits for the third, and this one for them.
                until(|| begun.load(SeqCst));
            });
        });
        assert!(run.into_inner());
    });
}
