//! Poison, and `thread::panicking`, in code that catches its panics.

use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};

use bisim_conformance::Test;
use bisim_conformance::Verdict::{Holds, Violated};
use bisim_conformance::stand_ins::sync::{Mutex, RwLock};
use bisim_conformance::stand_ins::thread;

use super::{check, check_with};
use crate::ends;

/// Runs a callback that panics while the result of `lock` is held, and catches that panic.
pub(super) fn fails_under<G>(lock: impl FnOnce() -> G) {
    let result = catch_unwind(AssertUnwindSafe(|| {
        let _guard = lock();
        panic!("the callback has failed");
    }));
    assert!(result.is_err());
}

/// A guard that takes a lock while its thread unwinds, and so lets other threads run.
struct Tidies<'a>(&'a Mutex<()>);

impl Drop for Tidies<'_> {
    fn drop(&mut self) {
        drop(self.0.lock());
    }
}

#[test]
fn a_caught_panic_poisons_the_locks_that_its_thread_held_exclusively() {
    let unwraps = check(|mutex: &Mutex<()>| {
        drop(mutex.lock().unwrap());
        fails_under(|| mutex.lock());
    });
    ends(&unwraps, Violated, "PoisonError");

    let expects_poison = check(|(): &()| {
        let lock = RwLock::new(());
        fails_under(|| lock.read());
        assert!(!lock.is_poisoned());
        fails_under(|| lock.write());
        assert!(lock.is_poisoned() && lock.read().is_err() && lock.try_write().is_err());
        lock.clear_poison();
        assert!(lock.into_inner().is_ok());
    });
    ends(&expects_poison, Holds, "calls");
}

#[test]
fn the_panic_of_another_thread_poisons_nothing_and_is_not_ones_own() {
    let report = check_with(Test::new().cases(1_000), |mutex: &Mutex<()>| {
        let guard = mutex.lock().unwrap();
        thread::yield_now();
        assert!(!thread::panicking());
        drop(guard);
        thread::yield_now();
        fails_under(|| Tidies(mutex));
    });
    ends(&report, Holds, "calls");
}

#[test]
fn a_panic_that_is_caught_under_a_lock_poisons_nothing_while_another_thread_unwinds() {
    let report = check_with(Test::new().cases(1_000), |mutex: &Mutex<()>| {
        let guard = mutex.lock().unwrap();
        thread::yield_now();
        fails_under(|| ());
        drop(guard);
        thread::yield_now();
        fails_under(|| Tidies(mutex));
    });
    ends(&report, Holds, "calls");
}

#[test]
fn a_resumed_panic_is_ones_own_and_poisons_no_lock_that_outlives_it() {
    struct MustUnwind;

    impl Drop for MustUnwind {
        fn drop(&mut self) {
            assert!(thread::panicking());
        }
    }

    let report = check_with(Test::new().cases(1_000), |(mutex, outer): &(Mutex<()>, Mutex<()>)| {
        let guard = mutex.lock();
        thread::yield_now();
        drop(guard);
        let _outer = outer.try_lock().inspect_err(|_| assert!(!outer.is_poisoned()));
        _ = catch_unwind(AssertUnwindSafe(|| {
            let _guards = (MustUnwind, Tidies(mutex));
            resume_unwind(Box::new(()));
        }));
    });
    ends(&report, Holds, "calls");
}

#[test]
fn a_panic_keeps_its_message_while_another_thread_still_unwinds() {
    let report = check(|mutex: &Mutex<()>| {
        let Ok(guard) = mutex.try_lock() else { return fails_under(|| Tidies(mutex)) };
        std::mem::forget(guard);
        (0..9).for_each(|_| thread::yield_now());
        panic!("the holder has failed");
    });
    ends(&report, Violated, "the holder has failed");
    assert!(!report.to_string().contains("never returns"), "{report}");
}

#[test]
fn a_thread_that_joins_itself_panics() {
    let report = check(|(): &()| {
        let (sender, receiver) = bisim_conformance::stand_ins::sync::mpsc::channel();
        let worker = thread::spawn(move || {
            let own: thread::JoinHandle<()> = receiver.recv().unwrap();
            _ = own.join();
        });
        sender.send(worker).unwrap();
    });
    ends(&report, Violated, "a thread cannot join itself");
}

#[test]
fn a_panic_after_many_steps_poisons_its_lock_while_other_threads_panic_too() {
    let report = check_with(Test::new().cases(300), |(): &()| {
        let mutex = Mutex::new(());
        (0..110).for_each(|_| drop(mutex.lock()));
        fails_under(|| mutex.lock());
        assert!(mutex.is_poisoned());
    });
    ends(&report, Holds, "calls");
}
