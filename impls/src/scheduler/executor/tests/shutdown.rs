//! How an executor ends.

use std::any::Any;
use std::cell::Cell;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering::SeqCst};

use crate::channel;
use crate::scheduler::testing::{PanicsWhenDropped, on_drop};
use crate::scheduler::{Executor, JoinError, Shutdown, SubmitError, TaskQueue};
use crate::sync::watchdog::{until, watched};

#[test]
fn a_drain_runs_what_was_spawned() {
    watched(|| {
        for workers in 0..3 {
            let executor = Executor::new(workers);
            let count = Arc::new(AtomicUsize::new(0));
            let handles: Vec<_> = (0..500)
                .map(|_| {
                    let count = Arc::clone(&count);
                    executor.spawn(move || count.fetch_add(1, SeqCst)).expect("it is open")
                })
                .collect();
            executor.shutdown(Shutdown::Drain);
            assert_eq!(count.load(SeqCst), 500);
            assert!(
                handles.into_iter().all(|handle| handle.is_finished() && handle.join().is_ok())
            );
        }
    });
}

#[test]
fn a_drop_drains() {
    watched(|| {
        for workers in 0..3 {
            let count = Arc::new(AtomicUsize::new(0));
            let executor = Executor::new(workers);
            for _ in 0..100 {
                let count = Arc::clone(&count);
                drop(executor.spawn(move || count.fetch_add(1, SeqCst)).expect("it is open"));
            }
            drop(executor);
            assert_eq!(count.load(SeqCst), 100);
            assert_eq!(Arc::strong_count(&count), 1, "each task was dropped");
        }
    });
}

#[test]
fn a_cancellation_gives_up_what_has_not_begun() {
    watched(|| {
        let executor = Executor::new(1);
        let (begun, begins) = channel::rendezvous();
        let (go, goes) = channel::rendezvous::<()>();
        let running = executor.spawn(move || {
            begun.send(()).expect("the test receives");
            goes.recv().expect("the test sends");
            "done"
        });
        begins.recv().expect("the task sends");
        let waiting: Vec<_> =
            (0..10).map(|_| executor.spawn(|| PanicsWhenDropped).expect("it is open")).collect();
        let caught = PanicsWhenDropped;
        let panics = executor.spawn(move || drop(caught)).expect("it is open");
        std::thread::scope(|scope| {
            scope.spawn(|| executor.shutdown(Shutdown::Drain));
            scope.spawn(|| executor.shutdown(Shutdown::Cancel));
            while executor.spawn(|| ()).is_ok() {}
            // A drain may have been first; then the cancellation comes on top of it.
            until(|| executor.pool.sleepers.is_cancelling());
            go.send(()).expect("the task receives");
        });
        assert_eq!(running.expect("it is open").join().expect("it has begun"), "done");
        for task in waiting {
            assert!(matches!(task.join(), Err(JoinError::Cancelled)));
        }
        assert!(matches!(panics.join(), Err(JoinError::Cancelled)));
    });
}

#[test]
fn without_workers_a_cancellation_gives_up_all() {
    watched(|| {
        let executor = Executor::new(0);
        let tasks: Vec<_> = (0..10).map(|_| executor.spawn(|| ()).expect("it is open")).collect();
        executor.shutdown(Shutdown::Cancel);
        assert!(tasks.into_iter().all(|task| matches!(task.join(), Err(JoinError::Cancelled))));
    });
}

#[test]
fn what_comes_too_late_comes_back_or_is_run_here() {
    watched(|| {
        for workers in 0..3 {
            let executor = Executor::new(workers);
            executor.shutdown(Shutdown::Drain);
            executor.shutdown(Shutdown::Cancel);
            let Err(SubmitError::Closed(task)) = executor.spawn(|| 5) else {
                panic!("it is closed")
            };
            assert_eq!(task(), 5);
            assert_eq!(executor.run(|| 6), 6);
            assert_eq!(executor.join(|| 7, || 8), (7, 8));
            let mut number = 0;
            executor.scope(|scope| scope.spawn(|| number = 9));
            assert_eq!(number, 9);
        }
    });
}

fn for_ever(executor: &Arc<Executor>, count: &Arc<AtomicUsize>) {
    count.fetch_add(1, SeqCst);
    let (theirs, their_count) = (Arc::clone(executor), Arc::clone(count));
    if let Ok(task) = executor.spawn(move || for_ever(&theirs, &their_count)) {
        drop(task);
    }
}

#[test]
fn tasks_that_spawn_for_ever_keep_nobody_waiting_and_end_with_a_shutdown() {
    watched(|| {
        for how in [Shutdown::Drain, Shutdown::Cancel] {
            for workers in 1..3 {
                let executor = Arc::new(Executor::new(workers));
                let count = Arc::new(AtomicUsize::new(0));
                for _ in 0..workers {
                    for_ever(&executor, &count);
                }
                let others = (0..100).map(|task| executor.spawn(move || task).expect("it is open"));
                for (number, task) in others.enumerate() {
                    assert_eq!(task.join().expect("it has its turn"), number);
                }
                while count.load(SeqCst) < 10_000 {
                    std::thread::yield_now();
                }
                executor.shutdown(how);
                assert!(executor.spawn(|| ()).is_err());
            }
        }
    });
}

#[test]
fn a_task_shuts_its_own_executor_down_or_drops_it_last() {
    watched(|| {
        for how in [Shutdown::Drain, Shutdown::Cancel] {
            let executor = Arc::new(Executor::new(2));
            let theirs = Arc::clone(&executor);
            let task = executor.spawn(move || theirs.shutdown(how)).expect("it is open");
            assert!(task.join().is_ok());
            executor.shutdown(Shutdown::Drain);
        }
        let (sender, receiver) = channel::bounded(1);
        let executor = Arc::new(Executor::new(2));
        let theirs = Arc::clone(&executor);
        let task = executor.spawn(move || {
            while Arc::strong_count(&theirs) > 1 {
                std::thread::yield_now();
            }
            drop(theirs);
            sender.send("dropped").expect("the test receives");
        });
        drop(executor);
        assert_eq!(receiver.recv(), Ok("dropped"));
        assert!(task.expect("it is open").join().is_ok());
    });
}

#[test]
fn a_shutdown_waits_for_joins_and_scopes_that_have_begun() {
    watched(|| {
        for how in [Shutdown::Drain, Shutdown::Cancel] {
            let executor = Arc::new(Executor::new(2));
            let theirs = Arc::clone(&executor);
            let (begun, begins) = channel::bounded(1);
            let task = executor.spawn(move || {
                begun.send(()).expect("the test receives");
                let count = AtomicUsize::new(0);
                for _ in 0..1000 {
                    theirs.join(|| count.fetch_add(1, SeqCst), || count.fetch_add(1, SeqCst));
                    theirs.scope(|scope| scope.spawn(|| _ = count.fetch_add(1, SeqCst)));
                }
                count.into_inner()
            });
            begins.recv().expect("the task sends");
            executor.shutdown(how);
            let task = task.expect("it is open");
            assert!(task.is_finished());
            assert_eq!(task.join().expect("it has begun"), 3000);
        }
    });
}

#[test]
fn a_drain_leaves_workers_to_a_task_that_goes_on() {
    watched(|| {
        let executor = Arc::new(Executor::new(2));
        let theirs = Arc::clone(&executor);
        let task = executor.spawn(move || {
            while theirs.spawn(|| ()).is_ok() {}
            // The other worker has time to end, if it were to do so.
            std::thread::sleep(std::time::Duration::from_millis(20));
            let (sender, receiver) = channel::bounded(1);
            theirs.scope(|scope| {
                scope.spawn(move || sender.send("done").expect("the body receives"));
                receiver.recv()
            })
        });
        executor.shutdown(Shutdown::Drain);
        assert_eq!(task.expect("it is open").join().expect("it returns"), Ok("done"));
    });
}

#[test]
fn without_workers_a_task_that_shuts_down_leaves_the_others_to_who_runs_it() {
    watched(|| {
        let executor = Arc::new(Executor::new(0));
        let theirs = Arc::clone(&executor);
        let ends = executor.spawn(move || theirs.shutdown(Shutdown::Drain)).expect("it is open");
        let waits = executor.spawn(move || ends.join().is_ok()).expect("it is open");
        executor.shutdown(Shutdown::Drain);
        assert!(waits.is_finished() && waits.join().expect("it returns"));
    });
}

/// Calls a closure from the destructor of a thread-local value of this thread.
fn at_thread_exit(last: impl FnOnce() + 'static) {
    thread_local! {
        static LAST: Cell<Option<Box<dyn Any>>> = const { Cell::new(None) };
    }
    LAST.set(Some(Box::new(on_drop(last))));
}

/// A task that shuts down the pool that it receives, and leaves it to a thread-local value.
fn last_owner<P>(
    pools: channel::Receiver<Arc<P>>,
    shut_down: fn(&P, Shutdown),
    dropped: channel::Sender<bool>,
) -> impl FnOnce() + Send
where
    P: Send + Sync + 'static,
{
    move || {
        let pool = pools.recv().expect("the test sends it");
        shut_down(&pool, Shutdown::Drain);
        at_thread_exit(move || {
            let was_last = Arc::into_inner(pool).is_some();
            dropped.send(was_last).expect("the test waits");
        });
    }
}

#[test]
fn the_last_owner_may_be_a_thread_local_of_a_worker() {
    watched(|| {
        for workers in 1..3 {
            let (dropped, was_last) = channel::bounded(2);
            let (executor, (sender, pools)) = (Executor::new(workers), channel::bounded(1));
            drop(executor.spawn(last_owner(pools, Executor::shutdown, dropped.clone())));
            assert!(sender.send(Arc::new(executor)).is_ok());
            let (queue, (sender, pools)) = (TaskQueue::new(workers, 1), channel::bounded(1));
            drop(queue.submit(last_owner(pools, TaskQueue::shutdown, dropped)));
            assert!(sender.send(Arc::new(queue)).is_ok());
            assert_eq!(was_last.iter().collect::<Vec<_>>(), [true, true]);
        }
    });
}

#[test]
fn a_thread_local_of_a_worker_may_shut_down_while_another_thread_does() {
    watched(|| {
        let executor = Arc::new(Executor::new(1));
        let (theirs, calls) = (Arc::clone(&executor), Arc::new(AtomicUsize::new(0)));
        let counted = Arc::clone(&calls);
        executor.run(|| {
            at_thread_exit(move || {
                theirs.shutdown(Shutdown::Drain);
                counted.fetch_add(1, SeqCst);
            });
        });
        executor.shutdown(Shutdown::Drain);
        assert_eq!(calls.load(SeqCst), 1);
    });
}
