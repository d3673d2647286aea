//! Closures whose destructors wait for other timers and tasks while the executor shuts down.

use std::sync::atomic::Ordering::SeqCst;
use std::sync::{Arc, mpsc};
use std::thread;
use std::time::Duration;

use crate::scheduler::testing::{on_drop, slow_to_drop};
use crate::scheduler::timers::VISITS;
use crate::scheduler::{Executor, Handle, JoinError, Shutdown, Timer};
use crate::sync::watchdog::watched;

/// Starts a timer that never expires, and whose closure owns `value`.
fn owning(executor: &Executor, value: impl Send + 'static) -> Timer<()> {
    executor.spawn_after(Duration::MAX, move || drop(value)).expect("the executor accepts timers")
}

/// Starts a timer that owns `value`, and a second timer whose destructor passes the first one to
/// `last`. The second timer reuses the entry of a cancelled one, so a shutdown drops it first.
fn with_destructor(
    executor: &Executor,
    value: impl Send + 'static,
    last: impl FnOnce(Timer<()>) + Send + 'static,
) -> Timer<()> {
    let unrelated = owning(executor, ());
    let first = owning(executor, value);
    assert!(unrelated.cancel());
    owning(executor, on_drop(|| last(first)))
}

fn is_cancelled<R>(outcome: Result<R, JoinError>) -> bool {
    matches!(outcome, Err(JoinError::Cancelled))
}

#[test]
fn a_destructor_joins_another_timer_while_the_executor_is_dropped() {
    watched(|| {
        for (workers, cancels) in [(0, true), (1, true), (2, true), (1, false)] {
            let (executor, (sender, outcomes)) = (Executor::new(workers), mpsc::channel());
            let timer = with_destructor(&executor, (), move |other| {
                let was_pending = cancels && other.cancel();
                sender.send((was_pending, is_cancelled(other.join()))).unwrap();
            });
            drop(executor);
            assert_eq!(outcomes.try_recv(), Ok((false, true)));
            assert!(is_cancelled(timer.join()));
        }
    });
}

#[test]
fn a_cancel_drops_the_closure_during_a_shutdown_too() {
    watched(|| {
        let (executor, value, (sender, owners)) = (Executor::new(1), Arc::new(()), mpsc::channel());
        drop(with_destructor(&executor, Arc::clone(&value), move |other| {
            other.cancel();
            sender.send(Arc::strong_count(&value)).unwrap();
        }));
        executor.shutdown(Shutdown::Cancel);
        assert_eq!(owners.try_recv(), Ok(1));
    });
}

#[test]
fn a_destructor_waits_for_a_task_that_already_joins_another_timer() {
    watched(|| {
        let (executor, (sender, outcomes)) = (Executor::new(1), mpsc::channel());
        let unrelated = owning(&executor, ());
        let awaited = owning(&executor, ());
        let task = executor.spawn(move || is_cancelled(awaited.join())).unwrap();
        assert!(unrelated.cancel());
        drop(owning(&executor, on_drop(move || sender.send(task.join().ok()).unwrap())));
        // The task has time to fall asleep in its join.
        thread::sleep(Duration::from_millis(20));
        drop(executor);
        assert_eq!(outcomes.try_recv(), Ok(Some(true)));
    });
}

#[test]
fn a_shutdown_waits_for_a_closure_that_another_thread_is_dropping() {
    watched(|| {
        let (executor, (slow, begun, is_dropped)) = (Executor::new(1), slow_to_drop());
        drop(with_destructor(&executor, slow, move |other| {
            thread::spawn(|| other.join());
            begun.recv().unwrap();
        }));
        executor.shutdown(Shutdown::Drain);
        assert!(is_dropped.load(SeqCst));
    });
}

#[test]
fn the_destructor_of_a_cancelled_task_joins_a_later_task_and_a_timer() {
    watched(|| {
        let (executor, (sender, outcomes)) = (Executor::new(0), mpsc::channel());
        let (give, later) = mpsc::channel::<Handle<()>>();
        let timer = owning(&executor, ());
        let joins = on_drop(move || {
            let outcomes = [later.recv().unwrap().join(), timer.join()];
            sender.send(outcomes.map(is_cancelled)).unwrap();
        });
        drop(executor.spawn(move || drop(joins)).unwrap());
        give.send(executor.spawn(|| ()).unwrap()).unwrap();
        executor.shutdown(Shutdown::Cancel);
        assert_eq!(outcomes.try_recv(), Ok([true, true]));
    });
}

#[test]
fn a_second_shutdown_waits_until_the_closures_are_dropped() {
    watched(|| {
        for workers in 0..2 {
            let executor = Arc::new(Executor::new(workers));
            let ((slow, begun, is_dropped), own) = (slow_to_drop(), Arc::clone(&executor));
            // The destructor's own call must not wait for the destructor.
            drop(owning(&executor, (slow, on_drop(move || own.shutdown(Shutdown::Drain)))));
            thread::scope(|scope| {
                scope.spawn(|| executor.shutdown(Shutdown::Drain));
                begun.recv().unwrap();
                executor.shutdown(Shutdown::Drain);
                assert!(is_dropped.load(SeqCst));
            });
        }
    });
}

/// A session's destructor stops the session's heartbeat, and another timer owns the session.
#[test]
fn a_timer_ends_the_executor_although_a_destructor_joins_that_timer() {
    watched(|| {
        for (workers, is_last_owner) in [(0, false), (0, true), (1, false), (1, true), (2, true)] {
            let executor = Arc::new(Executor::new(workers));
            let ((give, given), (sender, outcomes)) = (mpsc::channel(), mpsc::channel());
            let heartbeat = executor.spawn_every(Duration::ZERO, move || {
                let executor: Arc<Executor> = given.recv().unwrap();
                if !is_last_owner {
                    executor.shutdown(Shutdown::Drain);
                }
            });
            let heartbeat = heartbeat.unwrap();
            let session = on_drop(move || {
                heartbeat.cancel();
                sender.send(is_cancelled(heartbeat.join())).unwrap();
            });
            drop(owning(&executor, session));
            let _other_owner = (!is_last_owner).then(|| Arc::clone(&executor));
            give.send(executor).unwrap();
            assert_eq!(outcomes.recv(), Ok(true));
        }
    });
}

#[test]
fn a_timer_ends_the_executor_and_drains_a_channel_whose_sender_another_timer_owns() {
    watched(|| {
        for workers in 0..3 {
            for how in [Some(Shutdown::Drain), Some(Shutdown::Cancel), None] {
                let executor = Executor::new(workers);
                let ((give, given), (sender, items)) = (mpsc::channel(), mpsc::channel());
                sender.send(7).unwrap();
                drop(owning(&executor, sender));
                let consumer = executor.spawn_after(Duration::ZERO, move || {
                    let executor: Executor = given.recv().unwrap();
                    match how {
                        Some(how) => executor.shutdown(how),
                        None => drop(executor),
                    }
                    Vec::from_iter(items)
                });
                give.send(executor).unwrap();
                assert_eq!(consumer.unwrap().join().unwrap(), [7]);
            }
        }
    });
}

#[test]
fn repeated_shutdowns_do_not_list_the_timers_again() {
    const TIMERS: usize = 1_000;
    watched(|| {
        let executor = Arc::new(Executor::new(1));
        for own in vec![Arc::clone(&executor); TIMERS] {
            drop(owning(&executor, on_drop(move || own.shutdown(Shutdown::Drain))));
        }
        (0..TIMERS).for_each(|_| executor.shutdown(Shutdown::Drain));
        assert_eq!(Arc::strong_count(&executor), 1);
        assert!((TIMERS..=2 * TIMERS).contains(&VISITS.get()), "{} visits", VISITS.get());
    });
}
