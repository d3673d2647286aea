//! The condition variable on real threads: its results at the edges.

use std::panic::catch_unwind;
use std::sync::atomic::Ordering::Relaxed;
use std::thread::scope;
use std::time::{Duration, Instant};

use super::Condvar;
use crate::lock::Mutex;
use crate::sync::watchdog::{until, watched};

fn await_waiters(condvar: &Condvar, waiters: u64) {
    until(|| condvar.waiting.load(Relaxed) == waiters);
}

#[test]
fn a_notification_without_a_waiter_is_not_stored() {
    let (mutex, condvar) = (Mutex::new(()), Condvar::default());
    assert_eq!((condvar.notify_one(), condvar.notify_all()), (false, 0));
    let (began, timeout) = (Instant::now(), Duration::from_millis(5));
    assert!(condvar.wait_for(&mut mutex.lock(), timeout).timed_out());
    assert!(began.elapsed() >= timeout);
    let deadline = Instant::now() + timeout;
    assert!(condvar.wait_until(&mut mutex.lock(), deadline).timed_out());
    assert!(Instant::now() >= deadline);
    assert_eq!(format!("{condvar:?}"), "Condvar { waiting: 0 }");
}

#[test]
fn a_timeout_of_zero_returns_with_the_lock() {
    let (mutex, condvar, past) = (Mutex::new(0), Condvar::new(), Instant::now());
    let mut guard = mutex.lock();
    assert!(condvar.wait_for(&mut guard, Duration::ZERO).timed_out());
    assert!(condvar.wait_until(&mut guard, past).timed_out());
    assert!(condvar.wait_while_for(&mut guard, |_| true, Duration::ZERO).timed_out());
    assert!(condvar.wait_while_until(&mut guard, |_| true, past).timed_out());
    assert!(!condvar.wait_while_for(&mut guard, |_| false, Duration::ZERO).timed_out());
    let is_first_test = |tests: &mut u32| {
        *tests += 1;
        *tests == 1
    };
    assert!(!condvar.wait_while_for(&mut guard, is_first_test, Duration::ZERO).timed_out());
    assert!(mutex.try_lock().is_none() && condvar.queue.lock().is_empty());
}

#[test]
fn the_longest_timeouts_wait_for_the_notification() {
    watched(|| {
        for timeout in [Duration::MAX, Duration::from_secs(1 << 62)] {
            let (ready, condvar) = (Mutex::new(false), Condvar::new());
            scope(|scope| {
                let once = scope.spawn(|| condvar.wait_for(&mut ready.lock(), timeout));
                let looped =
                    scope.spawn(|| condvar.wait_while_for(&mut ready.lock(), |r| !*r, timeout));
                await_waiters(&condvar, 2);
                *ready.lock() = true;
                assert_eq!(condvar.notify_all(), 2);
                assert!(!once.join().unwrap().timed_out() && !looped.join().unwrap().timed_out());
            });
        }
    });
}

#[test]
fn waiters_with_different_mutexes_are_notified_in_order() {
    watched(|| {
        let (mutexes, condvar) = ([0, 1, 2].map(Mutex::new), &Condvar::new());
        scope(|scope| {
            let waiters = mutexes.iter().zip(1..).map(|(mutex, waiters)| {
                let waiter = scope.spawn(move || {
                    let mut guard = mutex.lock();
                    condvar.wait(&mut guard);
                    assert!(mutex.try_lock().is_none());
                    *guard
                });
                await_waiters(condvar, waiters);
                waiter
            });
            for (number, waiter) in waiters.collect::<Vec<_>>().into_iter().enumerate() {
                assert!(condvar.notify_one());
                assert_eq!(waiter.join().unwrap(), number);
            }
        });
    });
}

#[test]
fn a_panicking_predicate_frees_the_lock_and_leaves_the_queue() {
    watched(|| {
        let (ready, condvar) = (Mutex::new(false), Condvar::new());
        let fails = |ready: &mut bool| if *ready { panic!("in the predicate") } else { true };
        scope(|scope| {
            let panics = scope.spawn(|| condvar.wait_while(&mut ready.lock(), fails));
            await_waiters(&condvar, 1);
            let other = scope.spawn(|| condvar.wait(&mut ready.lock()));
            await_waiters(&condvar, 2);
            *ready.lock() = true;
            assert!(condvar.notify_one() && panics.join().is_err());
            assert_eq!(condvar.notify_all(), 1);
            other.join().unwrap();
        });
        assert!(catch_unwind(|| condvar.wait_while(&mut ready.lock(), fails)).is_err());
        assert!(ready.try_lock().is_some() && !condvar.notify_one());
    });
}

#[test]
fn a_panicking_holder_leaves_the_waiters_waiting() {
    watched(|| {
        let (ready, condvar) = (Mutex::new(false), Condvar::new());
        scope(|scope| {
            scope.spawn(|| condvar.wait_while(&mut ready.lock(), |ready| !*ready));
            await_waiters(&condvar, 1);
            let holder = catch_unwind(|| {
                let mut guard = ready.lock();
                *guard = true;
                panic!("before the notification");
            });
            assert!(holder.is_err() && condvar.notify_one());
        });
    });
}

#[test]
fn notifications_do_not_extend_a_timeout() {
    watched(|| {
        let (mutex, condvar) = (Mutex::new(()), Condvar::new());
        let timeout = Duration::from_millis(5);
        scope(|scope| {
            let waiter =
                scope.spawn(|| condvar.wait_while_for(&mut mutex.lock(), |()| true, timeout));
            while !waiter.is_finished() {
                condvar.notify_all();
            }
            assert!(waiter.join().unwrap().timed_out());
        });
    });
}

#[test]
fn each_notification_ends_one_wait_among_time_outs() {
    watched(|| {
        let (mutex, condvar) = (Mutex::new(()), Condvar::new());
        let is_notified = |micros: &u64| {
            !condvar.wait_for(&mut mutex.lock(), Duration::from_micros(micros % 20)).timed_out()
        };
        scope(|scope| {
            let waiters = [(); 3].map(|()| scope.spawn(|| (0..300).filter(is_notified).count()));
            let mut sent = 0;
            while !waiters.iter().all(|waiter| waiter.is_finished()) {
                sent += usize::from(condvar.notify_one());
            }
            assert_eq!(waiters.map(|waiter| waiter.join().unwrap()).iter().sum::<usize>(), sent);
        });
    });
}
