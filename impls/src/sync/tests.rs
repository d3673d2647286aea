//! The waiting policy, as every primitive shows it: order, yields and zero timeouts.

use std::sync::mpsc;
use std::thread;
use std::time::Duration;

use super::watchdog::watched;
use super::{pauses, retry, spin_until};
use crate::channel::{Select, bounded};
use crate::lock::{Condvar, Mutex, Permits, RwLock, Semaphore, TicketLock, TokenLock, WaitGroup};

/// The number of later calls that try to overtake a waiter.
const LATER: usize = 100;

/// Counts the later calls that overtake a waiting thread.
///
/// A new thread makes the call `wait`, and is held at its first spin, yield or sleep, as if it had
/// lost its core there. Then `release` makes way for it, and `overtake` is tried `LATER` times.
fn overtakers(
    wait: impl FnOnce() + Send,
    release: impl FnOnce(),
    overtake: impl Fn() -> bool,
) -> usize {
    let ((has_paused, paused), (resume, resumed)) = (mpsc::channel(), mpsc::channel::<()>());
    thread::scope(|scope| {
        scope.spawn(move || {
            pauses::before_next(move || {
                has_paused.send(()).expect("the test waits");
                resumed.recv().expect_err("the test only drops its end");
            });
            wait();
        });
        paused.recv().expect("the call waits");
        release();
        let count = (0..LATER).filter(|_| overtake()).count();
        drop(resume);
        count
    })
}

#[test]
fn no_reader_overtakes_a_writer_from_its_first_pause() {
    watched(|| {
        let lock = RwLock::new(());
        let (write, read) = (|| drop(lock.write()), || lock.try_read().is_some());
        let reader = lock.read();
        assert_eq!(overtakers(write, || drop(reader), read), 0);
        let writer = lock.write();
        assert_eq!(overtakers(write, || drop(writer), read), 0);
    });
}

#[test]
fn no_request_overtakes_one_for_permits_from_its_first_pause() {
    watched(|| {
        let permits = Permits::new(3);
        let (large, small) = (|| drop(permits.acquire(3)), || permits.try_acquire(1).is_ok());
        let held = permits.acquire(1);
        assert_eq!(overtakers(large, || drop(held), small), 0);
    });
}

#[test]
fn no_thread_overtakes_at_a_ticket_lock_or_a_token_lock_from_the_first_pause() {
    watched(|| {
        let lock = TicketLock::new(());
        let held = lock.lock();
        assert_eq!(
            overtakers(|| drop(lock.lock()), || drop(held), || lock.try_lock().is_some()),
            0
        );
        let lock = TokenLock::new();
        let held = lock.wait();
        assert_eq!(overtakers(|| drop(lock.wait()), || drop(held), || lock.acquire().is_some()), 0);
    });
}

#[test]
fn no_call_overtakes_one_at_a_channel_from_its_first_pause() {
    watched(|| {
        let (sender, receiver) = bounded(1);
        let send = || sender.send(()).unwrap();
        let receive = || receiver.recv().unwrap();
        let select = || Select::new().recv(&receiver, Result::unwrap).wait();
        // An overtaker undoes its call, so that the waiter can still finish.
        let takes_the_value = || receiver.try_recv().map(|()| send()).is_ok();
        let takes_the_room = || sender.try_send(()).map(|()| receive()).is_ok();
        assert_eq!(overtakers(receive, send, takes_the_value), 0);
        assert_eq!(overtakers(select, send, takes_the_value), 0);
        send();
        assert_eq!(overtakers(send, receive, takes_the_room), 0);
    });
}

#[test]
fn no_later_waiter_takes_a_notification_from_the_first_pause() {
    watched(|| {
        let (mutex, condvar) = (Mutex::new(()), Condvar::new());
        let is_notified = || !condvar.wait_for(&mut mutex.lock(), Duration::ZERO).timed_out();
        let wait = || condvar.wait(&mut mutex.lock());
        assert_eq!(overtakers(wait, || assert!(condvar.notify_one()), is_notified), 0);
    });
}

/// These promise no order. The test shows that `overtakers` can count.
#[test]
fn every_later_call_may_overtake_at_a_mutex_or_a_semaphore() {
    watched(|| {
        let mutex = Mutex::new(());
        let (held, overtake) = (mutex.lock(), || mutex.try_lock().is_some());
        assert_eq!(overtakers(|| drop(mutex.lock()), || drop(held), overtake), LATER);
        let semaphore = Semaphore::new(0);
        let overtake = || semaphore.try_acquire() && semaphore.try_release();
        assert_eq!(overtakers(|| semaphore.acquire(), || semaphore.release(), overtake), LATER);
    });
}

#[test]
fn a_ticket_lock_serves_its_waiters_in_the_order_of_their_first_pauses() {
    watched(|| {
        let lock = &TicketLock::new(Vec::new());
        let held = lock.lock();
        thread::scope(|scope| {
            for number in 0..4 {
                let (has_paused, paused) = mpsc::channel();
                scope.spawn(move || {
                    pauses::before_next(move || has_paused.send(()).unwrap());
                    lock.lock().push(number);
                });
                paused.recv().unwrap();
            }
            drop(held);
        });
        assert_eq!(*lock.lock(), [0, 1, 2, 3]);
    });
}

/// The name of a call with a timeout, and a function that returns whether the call has succeeded.
type TimedCall<'a> = (&'static str, &'a (dyn Fn(Duration) -> bool + Sync));

/// Passes each kind of timed call to `test`, with a function that lets all of them succeed. Until
/// then, none can.
fn with_blocked_calls(test: impl FnOnce(&[TimedCall<'_>], Box<dyn FnOnce() + '_>)) {
    let (mutex, rw_lock, token) = (Mutex::new(()), RwLock::new(()), TokenLock::new());
    let (semaphore, permits, group) = (Semaphore::new(0), Permits::new(1), WaitGroup::new());
    let (ready, condvar) = (Mutex::new(false), Condvar::new());
    let ((to_empty, empty), (full, from_full)) = (bounded(2), bounded(0));
    let calls: [TimedCall<'_>; 11] = [
        ("mutex", &|timeout| mutex.try_lock_for(timeout).is_some()),
        ("read", &|timeout| rw_lock.try_read_for(timeout).is_some()),
        ("write", &|timeout| rw_lock.try_write_for(timeout).is_some()),
        ("token", &|timeout| token.wait_for(timeout).is_some()),
        ("semaphore", &|timeout| semaphore.acquire_for(timeout)),
        ("permits", &|timeout| permits.acquire_for(1, timeout).is_ok()),
        ("wait group", &|timeout| group.wait_for(timeout)),
        ("condvar", &|timeout| {
            !condvar.wait_while_for(&mut ready.lock(), |ready| !*ready, timeout).timed_out()
        }),
        ("send", &|timeout| full.send_timeout((), timeout).is_ok()),
        ("recv", &|timeout| empty.recv_timeout(timeout).is_ok()),
        ("select", &|timeout| Select::new().recv(&empty, drop).wait_timeout(timeout).is_some()),
    ];
    let held = (mutex.lock(), rw_lock.write(), token.wait(), permits.acquire(1), group.enter());
    let release = || {
        drop(held);
        semaphore.release();
        *ready.lock() = true;
        condvar.notify_all();
        (0..2).for_each(|_| to_empty.send(()).expect("there is a receiver"));
        from_full.recv().expect("there is a value");
    };
    test(&calls, Box::new(release));
}

#[test]
fn a_zero_timeout_neither_spins_nor_sleeps() {
    watched(|| {
        with_blocked_calls(|calls, _release| {
            for &(name, call) in calls {
                pauses::before_next(move || panic!("{name} pauses"));
                assert!(!call(Duration::ZERO), "{name}");
            }
        });
    });
}

#[test]
fn no_thread_yields_before_it_sleeps() {
    // `Duration::MAX` is the same as no timeout.
    for timeout in [Duration::MAX, Duration::from_hours(1)] {
        watched(move || {
            with_blocked_calls(|calls, release| {
                let (has_paused, paused) = mpsc::channel();
                thread::scope(|scope| {
                    for &(name, call) in calls {
                        let has_paused = has_paused.clone();
                        scope.spawn(move || {
                            pauses::before_next(move || has_paused.send(()).unwrap());
                            assert_eq!((call(timeout), pauses::take_yields()), (true, 0), "{name}");
                        });
                    }
                    calls.iter().for_each(|_| paused.recv().unwrap());
                    // The threads get time to finish their spins. Nothing fails if they do not.
                    thread::sleep(Duration::from_millis(20));
                    release();
                });
            });
        });
    }
}

#[test]
fn a_spin_is_bounded_and_a_failed_one_makes_the_thread_skip_the_next_few() {
    // A new thread has no failed spin behind it.
    watched(|| {
        let mut results = [None, None, Some(7)].into_iter();
        assert_eq!(retry(|| results.next().unwrap()), Some(7));
        let polls_of_a_failed_spin = |_| {
            let mut polls = 0;
            assert!(!spin_until(|| {
                polls += 1;
                false
            }));
            polls
        };
        let polls: Vec<_> = (0..11).map(polls_of_a_failed_spin).collect();
        assert_eq!(polls, [32, 0, 0, 0, 0, 0, 0, 0, 0, 32, 0]);
    });
}

#[test]
fn a_spin_lasts_the_same_time_on_any_processor_and_ends_if_the_clock_stands_still() {
    // Returns the length of a spin in µs, if a hint and a reading of the clock take `step_ns`.
    let spin_micros = |step_ns| {
        let start = std::time::Instant::now();
        let (mut pacer, mut now) = (super::waiting::Pacer::new(start), start);
        for _ in 0..32 {
            pacer.pause(|| {
                now += Duration::from_nanos(step_ns);
                now
            });
        }
        (now - start).as_nanos().div_ceil(1_000)
    };
    assert_eq!([20, 45, 100, 1_000, 0].map(spin_micros), [13, 13, 13, 13, 0]);
}

#[test]
fn frequent_failures_double_the_skips_and_rare_ones_halve_them_within_limits() {
    let after = |interval| [8, 16, 32, 64].map(|skips| super::waiting::next_skips(skips, interval));
    assert_eq!(after(Duration::from_micros(200)), [16, 32, 64, 64]);
    assert_eq!(after(Duration::from_millis(2)), [8, 8, 16, 32]);
}
