//! Tasks in the middle of others: no depth of them overflows a stack.

use std::hint::black_box;
use std::sync::Arc;

use crate::scheduler::{Executor, Handle, Scope, Shutdown, TaskQueue};
use crate::sync::watchdog::{progress, watched};

const MANY: usize = 50_000;

/// Spawns tasks, each of which waits for the one before.
fn chain(executor: &Executor) -> Handle<usize> {
    let first = executor.spawn(|| 0).expect("it is open");
    (0..MANY).fold(first, |before, _| {
        let next = move || before.join().expect("it returns") + 1;
        executor.spawn(next).expect("it is open")
    })
}

#[test]
fn a_long_chain_of_tasks_that_wait_for_each_other_ends() {
    watched(|| {
        for workers in 0..3 {
            let executor = Arc::new(Executor::new(workers));
            assert_eq!(chain(&executor).join().expect("it returns"), MANY);
            let theirs = Arc::clone(&executor);
            let last = executor.run(move || chain(&theirs).join().expect("it returns"));
            assert_eq!(last, MANY);
        }
    });
}

#[test]
fn a_long_chain_ends_in_a_queue_and_on_small_stacks() {
    watched(|| {
        let queue = TaskQueue::with_stack_size(2, 16, 0);
        let first = queue.submit(|| 0).expect("it is open");
        let last = (0..MANY).fold(first, |before, _| {
            let next = move || before.join().expect("it returns") + 1;
            queue.submit(next).expect("it is open")
        });
        assert_eq!(last.join().expect("it returns"), MANY);
        let executor = Executor::with_stack_size(1, 256 << 10);
        assert_eq!(executor.run(|| chain(&executor).join().expect("it returns")), MANY);
    });
}

/// Calls itself in the second half of a join.
fn join(executor: &Executor, left: usize) -> usize {
    // A recursion wakes no thread, and under a sanitizer it outlasts the watchdog's patience.
    progress();
    if left == 0 { 0 } else { executor.join(|| 1, || join(executor, left - 1)).1 + 1 }
}

/// Calls itself in `run`.
fn run(executor: &Executor, left: usize) -> usize {
    progress();
    if left == 0 { 0 } else { executor.run(|| run(executor, left - 1)) + 1 }
}

/// Spawns a task in the scope, each in the middle of another if no worker is there for it.
fn spawn<'scope>(scope: &'scope Scope<'scope, '_>, left: usize) {
    progress();
    if left > 0 {
        scope.spawn(move || spawn(scope, left - 1));
    }
}

#[test]
fn a_recursion_through_the_executor_is_as_deep_as_it_likes() {
    watched(|| {
        for workers in 0..3 {
            let executor = Executor::new(workers);
            assert_eq!(executor.run(|| join(&executor, MANY)), MANY);
            assert_eq!(join(&executor, MANY), MANY);
            assert_eq!(run(&executor, MANY), MANY);
            executor.scope(|scope| spawn(scope, MANY));
            executor.shutdown(Shutdown::Drain);
            executor.scope(|scope| spawn(scope, MANY));
            assert_eq!((run(&executor, MANY), join(&executor, MANY)), (MANY, MANY));
        }
    });
}

#[test]
fn a_task_that_needs_a_large_stack_gets_one() {
    watched(|| {
        let task = || black_box([1_u8; 4 << 20]).iter().filter(|one| **one == 1).count();
        let executor = Executor::with_stack_size(1, 64 << 20);
        assert_eq!(executor.run(task), 4 << 20);
        let queue = TaskQueue::with_stack_size(1, 1, 64 << 20);
        assert_eq!(queue.submit(task).expect("it is open").join().expect("it returns"), 4 << 20);
    });
}

#[test]
fn a_task_on_another_stack_can_shut_the_executor_down() {
    watched(|| {
        let executor = Arc::new(Executor::new(0));
        let last = chain(&executor);
        let theirs = Arc::clone(&executor);
        // It ends although the tasks that it would wait for wait for it.
        let ends = executor.spawn(move || theirs.shutdown(Shutdown::Drain)).expect("it is open");
        let waits = executor.spawn(move || ends.join().is_ok()).expect("it is open");
        executor.shutdown(Shutdown::Drain);
        assert!(waits.join().expect("it returns"));
        assert_eq!(last.join().expect("it returns"), MANY);
    });
}

#[test]
fn a_recursion_is_as_deep_from_a_thread_with_a_small_stack() {
    watched(|| {
        // The executor needs 64 KiB of free stack, and Windows keeps a part for itself.
        let least = if cfg!(windows) { 96 << 10 } else { 64 << 10 };
        for size in [least, 128 << 10] {
            let body = || {
                let (idle, ended) = (Executor::new(0), Executor::new(1));
                ended.shutdown(Shutdown::Drain);
                for executor in [&idle, &ended] {
                    assert_eq!((join(executor, MANY), run(executor, MANY)), (MANY, MANY));
                    executor.scope(|scope| spawn(scope, MANY));
                }
                assert_eq!(chain(&idle).join().expect("it returns"), MANY);
            };
            let thread = std::thread::Builder::new().stack_size(size).spawn(body);
            thread.expect("there is a thread").join().expect("it returns");
        }
    });
}
