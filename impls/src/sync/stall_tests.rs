//! Timed calls whose thread is stalled, as by a preemption, until their deadline has passed.

use std::sync::mpsc;
use std::thread;
use std::time::Duration;

use super::pauses;
use super::watchdog::{until, watched};
use crate::channel::{Select, bounded};
use crate::lock::{Permits, RwLock, Semaphore, TokenLock, WaitGroup};

/// Makes a timed `call`, and stalls its thread at the first spin or sleep. Then runs `event`, waits
/// until the deadline has passed, and returns the result of the call.
fn stalled(call: impl Fn(Duration) -> bool + Sync, event: impl FnOnce()) -> bool {
    let mut timeout = Duration::from_millis(2);
    thread::scope(|scope| {
        loop {
            let ((has_paused, paused), (resume, resumed)) =
                (mpsc::channel(), mpsc::channel::<()>());
            let call = &call;
            let waiter = scope.spawn(move || {
                pauses::before_next(move || _ = (has_paused.send(()), resumed.recv()));
                call(timeout)
            });
            if paused.recv().is_ok() {
                event();
                thread::sleep(timeout);
                drop(resume);
                return waiter.join().expect("the call returns");
            }
            // On a busy machine the deadline can pass before the first pause.
            timeout *= 2;
        }
    })
}

#[test]
fn a_stalled_wait_sees_that_the_work_is_done() {
    watched(|| {
        let group = WaitGroup::new();
        let working = group.enter();
        assert!(!stalled(|timeout| group.wait_for(timeout), || ()));
        assert!(stalled(|timeout| group.wait_for(timeout), || drop(working)));
    });
}

#[test]
fn a_stalled_wait_takes_a_released_permit() {
    watched(|| {
        let semaphore = Semaphore::new(0);
        assert!(!stalled(|timeout| semaphore.acquire_for(timeout), || ()));
        assert!(stalled(|timeout| semaphore.acquire_for(timeout), || semaphore.release()));
        assert!(!semaphore.try_acquire());
    });
}

#[test]
fn a_stalled_reader_enters_unless_a_writer_waits() {
    watched(|| {
        let lock = RwLock::new(());
        let (writer, read) = (lock.write(), |timeout| lock.try_read_for(timeout).is_some());
        assert!(stalled(read, || drop(writer)));

        let writer = lock.write();
        thread::scope(|scope| {
            let mut reader = None;
            let another_writer_waits = || {
                reader = Some(writer.downgrade());
                scope.spawn(|| drop(lock.write()));
                until(|| lock.try_read().is_none());
            };
            assert!(!stalled(read, another_writer_waits));
        });
    });
}

#[test]
fn a_stalled_writer_enters_before_the_readers_behind_it() {
    watched(|| {
        let lock = RwLock::new(0);
        let (first, (has_paused, paused)) = (lock.read(), mpsc::channel());
        let write = |timeout| lock.try_write_for(timeout).map(|mut value| *value = 1).is_some();
        thread::scope(|scope| {
            let a_reader_queues = || {
                scope.spawn(|| {
                    pauses::before_next(move || has_paused.send(()).unwrap());
                    assert_eq!(*lock.read(), 1);
                });
                paused.recv().unwrap();
                drop(first);
            };
            assert!(stalled(write, a_reader_queues));
        });
    });
}

/// Another thread hands the lock, the permits or the value to these waiters.
#[test]
fn a_stalled_call_keeps_what_it_was_handed() {
    watched(|| {
        let (token, permits, (sender, receiver)) = (TokenLock::new(), Permits::new(1), bounded(0));
        let (held, permit, send) = (token.wait(), permits.acquire(1), || sender.send(()).unwrap());
        assert!(stalled(|timeout| token.wait_for(timeout).is_some(), || drop(held)));
        assert!(stalled(|timeout| permits.acquire_for(1, timeout).is_ok(), || drop(permit)));
        assert!(stalled(|timeout| receiver.recv_timeout(timeout).is_ok(), send));
        let select = |timeout| Select::new().recv(&receiver, drop).wait_timeout(timeout).is_some();
        assert!(stalled(select, send));
    });
}
