//! Tasks that wait in all ways at once, one within the other.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};

use crate::scheduler::{Executor, Handle};
use crate::sync::random_below;
use crate::sync::watchdog::watched;

#[test]
fn joins_scopes_and_outside_calls_go_together() {
    watched(|| {
        let executor = Executor::new(2);
        let count = AtomicUsize::new(0);
        std::thread::scope(|threads| {
            for _ in 0..3 {
                threads.spawn(|| {
                    for _ in 0..200 {
                        executor.scope(|scope| {
                            for _ in 0..5 {
                                scope.spawn(|| {
                                    let one = || count.fetch_add(1, Relaxed);
                                    executor.join(|| executor.join(one, one), one);
                                });
                            }
                        });
                    }
                });
            }
        });
        assert_eq!(count.into_inner(), 3 * 200 * 5 * 3);
    });
}

/// Waits for tasks in all the ways that there are, one within the other. Returns their sum.
fn sum(executor: &Executor, mut tasks: Vec<Handle<usize>>) -> usize {
    let rest = tasks.split_off(tasks.len() / 2);
    // Now and then others have their turn, and steal.
    (0..random_below(4) * random_below(4)).for_each(|_| std::thread::yield_now());
    if tasks.is_empty() {
        return rest.into_iter().map(|task| task.join().expect("it returns")).sum();
    }
    if random_below(2) == 0 {
        let (left, right) = executor.join(|| sum(executor, tasks), || sum(executor, rest));
        return left + right;
    }
    let right = AtomicUsize::new(0);
    let left = executor.scope(|scope| {
        scope.spawn(|| _ = right.fetch_add(sum(executor, rest), Relaxed));
        sum(executor, tasks)
    });
    left + right.into_inner()
}

#[test]
fn tasks_that_wait_for_each_other_and_not_in_a_circle_all_end() {
    watched(|| {
        const TASKS: usize = 300;
        for workers in [1, 2, 3, 4].repeat(10) {
            let executor = Arc::new(Executor::new(workers));
            let mut tasks = Vec::new();
            for _ in 0..TASKS {
                let joined = tasks.split_off(tasks.len() - random_below(tasks.len().min(5) + 1));
                let theirs = Arc::clone(&executor);
                let task = executor.spawn(move || 1 + sum(&theirs, joined)).expect("it is open");
                let place = random_below(tasks.len() + 1);
                tasks.insert(place, task);
            }
            assert_eq!(sum(&executor, tasks), TASKS);
        }
    });
}
