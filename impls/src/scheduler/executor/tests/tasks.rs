//! The executor: spawn, join, scope, panics.

use std::cell::Cell;
use std::collections::VecDeque;
use std::panic::{AssertUnwindSafe, RefUnwindSafe, UnwindSafe, catch_unwind, resume_unwind};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering::SeqCst};

use crate::channel;
use crate::scheduler::executor::pool::Pool;
use crate::scheduler::testing::{PanicsWhenDropped, told};
use crate::scheduler::{
    Deque, Executor, Handle, JoinError, Scope, Shutdown, Sleep, Steal, Stealer, Submitted,
    TaskQueue,
};
use crate::sync::watchdog::watched;

fn fib(executor: &Executor, n: u32) -> u64 {
    if n < 2 {
        return n.into();
    }
    let (a, b) = executor.join(|| fib(executor, n - 1), || fib(executor, n - 2));
    a + b
}

#[test]
fn joins_are_nested_in_workers_and_outside_of_them() {
    watched(|| {
        for workers in 0..4 {
            let executor = Executor::new(workers);
            assert_eq!(executor.workers(), workers);
            assert_eq!(executor.run(|| fib(&executor, 18)), 2584);
            assert_eq!(fib(&executor, 10), 55);
        }
    });
}

#[test]
fn there_is_a_worker_for_each_processor() {
    watched(|| {
        let executor = Executor::with_available_parallelism();
        assert!(executor.workers() > 0);
        assert_eq!(executor.run(|| fib(&executor, 10)), 55);
    });
}

#[test]
fn a_spawned_task_has_a_result() {
    watched(|| {
        for workers in 0..3 {
            let executor = Executor::new(workers);
            let handles: Vec<_> =
                (0..100).map(|task| executor.spawn(move || task).expect("it is open")).collect();
            let results = handles.into_iter().map(|handle| handle.join().expect("it returns"));
            assert!(results.eq(0..100));
        }
    });
}

#[test]
fn tasks_spawn_and_join_others() {
    watched(|| {
        fn sum(executor: &Arc<Executor>, from: u64, to: u64) -> u64 {
            if to - from == 1 {
                return from;
            }
            let (middle, theirs) = ((from + to) / 2, Arc::clone(executor));
            let left = executor.spawn(move || sum(&theirs, from, middle)).expect("it is open");
            sum(executor, middle, to) + left.join().expect("it returns")
        }
        for workers in 0..3 {
            let executor = Arc::new(Executor::new(workers));
            let theirs = Arc::clone(&executor);
            assert_eq!(executor.run(move || sum(&theirs, 0, 500)), 500 * 499 / 2);
        }
    });
}

#[test]
fn a_chain_of_joins_is_no_circle() {
    watched(|| {
        for workers in 0..4 {
            let executor = Executor::new(workers);
            for _ in 0..50 {
                let first = executor.spawn(|| 0).expect("it is open");
                let last = (0..20).fold(first, |before, _| {
                    let next = move || before.join().expect("it returns") + 1;
                    executor.spawn(next).expect("it is open")
                });
                assert_eq!(last.join().expect("it returns"), 20);
            }
        }
    });
}

/// Runs what is in the queues for tasks, and says how much that was.
fn run_queued(pool: &Pool) -> usize {
    let stolen = || {
        pool.tasks.stealers.iter().find_map(|victim| match victim.steal() {
            Steal::Task(job) => Some(job),
            _ => None,
        })
    };
    let jobs = std::iter::from_fn(|| pool.tasks.injector.pop().or_else(stolen));
    jobs.map(|job| job.run(&pool.sleepers)).count()
}

#[test]
fn tasks_that_were_run_by_who_waits_for_them_do_not_fill_the_queues() {
    watched(|| {
        for (workers, from_outside) in [(0, false), (1, false), (1, true)] {
            let executor = Arc::new(Executor::new(workers));
            let theirs = Arc::clone(&executor);
            executor.run(move || {
                let spawn = || theirs.spawn(|| ()).expect("it is open");
                let spawn = || match from_outside {
                    true => {
                        std::thread::scope(|threads| threads.spawn(spawn).join()).expect("it ends")
                    }
                    false => spawn(),
                };
                // There is always a newer one than that which is waited for.
                let mut tasks: VecDeque<_> = (0..10).map(|_| spawn()).collect();
                for _ in 0..1000 {
                    tasks.push_back(spawn());
                    assert!(tasks.pop_front().is_some_and(|task| task.join().is_ok()));
                }
                let queued = run_queued(&theirs.pool);
                assert!(queued < 100, "{queued} are still there");
            });
        }
    });
}

#[test]
fn a_scope_waits_for_tasks_that_spawn_tasks() {
    watched(|| {
        for workers in 0..3 {
            let executor = Executor::new(workers);
            let count = AtomicUsize::new(0);
            let count = &count;
            let body = || {
                executor.scope(|scope| {
                    for _ in 0..10 {
                        scope.spawn(move || {
                            (0..10).for_each(|_| {
                                scope.spawn(|| {
                                    count.fetch_add(1, SeqCst);
                                });
                            });
                        });
                    }
                    "body"
                })
            };
            assert_eq!(body(), "body");
            assert_eq!(count.load(SeqCst), 100);
            executor.run(body);
            assert_eq!(count.load(SeqCst), 200);
        }
    });
}

#[test]
fn an_executor_within_another_is_waited_for() {
    watched(|| {
        let (outer, inner) = (Executor::new(1), Executor::new(1));
        let sum = outer.run(|| {
            let (a, b) = inner.join(|| fib(&inner, 10), || 55);
            a + b + inner.spawn(|| 1).expect("it is open").join().expect("it returns")
        });
        assert_eq!(sum, 111);
    });
}

#[test]
fn a_worker_is_woken_for_a_task_of_a_busy_one() {
    watched(|| {
        // The first task waits for the second in a way that the executor knows nothing of.
        let executor = Arc::new(Executor::new(2));
        for _ in 0..200 {
            let theirs = Arc::clone(&executor);
            let task = executor.spawn(move || {
                let (sender, receiver) = channel::rendezvous();
                let other = theirs.spawn(move || sender.send(7)).expect("it is open");
                let got = receiver.recv();
                other.join().expect("it returns").expect("it is received");
                got
            });
            assert_eq!(task.expect("it is open").join().expect("it returns"), Ok(7));
        }
    });
}

#[test]
fn a_panic_is_told_to_who_waits_and_ends_no_worker() {
    watched(|| {
        for workers in 0..3 {
            let executor = Executor::new(workers);
            for _ in 0..10 {
                let task = executor.spawn(|| -> u32 { resume_unwind(Box::new("alas")) });
                match task.expect("it is open").join() {
                    Err(JoinError::Panicked(panic)) => assert_eq!(panic.message(), Some("alas")),
                    other => panic!("{other:?}"),
                }
            }
            assert_eq!(executor.run(|| fib(&executor, 10)), 55);
        }
    });
}

#[test]
fn a_panic_in_a_join_is_told_when_both_are_over() {
    watched(|| {
        for workers in 0..3 {
            let executor = Executor::new(workers);
            let panics =
                |message: &'static str| move || -> u32 { resume_unwind(Box::new(message)) };
            let told_by = |join: &(dyn Fn() + Sync)| {
                let outcome = catch_unwind(AssertUnwindSafe(|| executor.run(join)));
                told(&*outcome.expect_err("it panics"))
            };
            for _ in 0..20 {
                let first = || _ = executor.join(panics("first"), || fib(&executor, 5));
                let second = || _ = executor.join(|| fib(&executor, 12), panics("second"));
                let both = || _ = executor.join(panics("first"), panics("second"));
                assert_eq!(told_by(&first), "first");
                assert_eq!(told_by(&second), "second");
                assert_eq!(told_by(&both), "first");
            }
        }
    });
}

#[test]
fn what_a_second_task_borrows_outlives_it() {
    watched(|| {
        let executor = Executor::new(2);
        for _ in 0..200 {
            let over = AtomicUsize::new(0);
            let outcome = catch_unwind(AssertUnwindSafe(|| {
                executor.run(|| {
                    let borrowed = vec![1; 100];
                    executor.join(
                        || -> u32 { resume_unwind(Box::new("first")) },
                        || {
                            over.fetch_add(1, SeqCst);
                            let sum = borrowed.iter().sum::<u64>() + fib(&executor, 5);
                            over.fetch_add(1, SeqCst);
                            sum
                        },
                    )
                })
            }));
            assert!(outcome.is_err());
            assert_ne!(over.load(SeqCst), 1, "it was not begun, or it is over");
        }
    });
}

#[test]
fn a_panic_in_a_scope_is_told_when_all_are_over() {
    watched(|| {
        for workers in 0..3 {
            let executor = Executor::new(workers);
            let count = AtomicUsize::new(0);
            let outcome = catch_unwind(AssertUnwindSafe(|| {
                executor.scope(|scope| {
                    for task in 0..20 {
                        let count = &count;
                        scope.spawn(move || {
                            count.fetch_add(1, SeqCst);
                            if task % 4 == 0 {
                                resume_unwind(Box::new("task"));
                            }
                        });
                    }
                });
            }));
            assert_eq!(told(&*outcome.expect_err("it panics")), "task");
            assert_eq!(count.load(SeqCst), 20);
            let outcome = catch_unwind(AssertUnwindSafe(|| {
                executor.scope(|scope| {
                    scope.spawn(|| resume_unwind(Box::new("task")));
                    resume_unwind(Box::new("body"));
                });
            }));
            assert_eq!(told(&*outcome.expect_err("it panics")), "body");
        }
    });
}

#[test]
fn what_panics_when_it_is_dropped_hangs_nothing() {
    watched(|| {
        for workers in 0..3 {
            let executor = Executor::new(workers);
            // A result that nobody waits for, what a panic carries, and what a task has borrowed.
            drop(executor.spawn(|| PanicsWhenDropped).expect("it is open"));
            drop(
                executor.spawn(|| resume_unwind(Box::new(PanicsWhenDropped))).expect("it is open"),
            );
            let caught = PanicsWhenDropped;
            let task = executor.spawn(move || drop(caught)).expect("it is open");
            assert!(matches!(task.join(), Err(JoinError::Panicked(_))));
            let outcome = catch_unwind(AssertUnwindSafe(|| {
                executor.run(|| {
                    executor
                        .join(|| PanicsWhenDropped, || -> u32 { resume_unwind(Box::new("second")) })
                })
            }));
            let Err(payload) = outcome else { panic!("the second task panics") };
            assert_eq!(told(&*payload), "second");
            let outcome = catch_unwind(AssertUnwindSafe(|| {
                executor.scope(|scope| {
                    scope.spawn(|| resume_unwind(Box::new("task")));
                    PanicsWhenDropped
                })
            }));
            let Err(payload) = outcome else { panic!("the task panics") };
            assert_eq!(told(&*payload), "task");
            executor.shutdown(Shutdown::Drain);
        }
    });
}

#[test]
fn schedulers_can_be_used_where_a_panic_is_caught() {
    fn safe<T: UnwindSafe + RefUnwindSafe>() {}
    safe::<(Executor, Handle<Cell<u32>>, TaskQueue, Submitted<Cell<u32>>)>();
    safe::<(Deque<Box<u32>>, Stealer<Box<u32>>, Sleep, &Scope<'_, '_>)>();
}

#[test]
#[cfg(target_pointer_width = "64")]
#[should_panic(expected = "no system has so many threads")]
fn more_workers_than_memory_are_refused() {
    drop(Executor::new(1 << 55));
}

/// The borrowed value is freed while the worker may still be in the job. Only an interpreter that
/// knows the aliasing rules, such as Miri, sees a reference that outlives the release of the scope.
#[test]
fn the_borrows_of_a_task_end_before_its_scope() {
    watched(|| {
        let executor = Executor::new(1);
        for round in 0..100 {
            let mut value = Box::new(round);
            let borrowed = &mut *value;
            executor.scope(|scope| scope.spawn(move || *borrowed += 1));
            let borrowed = &mut *value;
            executor.join(|| (), move || *borrowed += 1);
            assert_eq!(*value, round + 2);
        }
    });
}
