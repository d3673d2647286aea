//! `Test::lock`: each promise, and the sentences of their reports.

use std::future::poll_fn;
use std::task::Poll;
use std::time::Duration;

use bisim_conformance::Test;
use bisim_conformance::Verdict::{Holds, Vacuous, Violated};
use bisim_conformance::ready::Lock;
use bisim_conformance::stand_ins::{parking_lot, thread};
use tokio::sync::{Mutex, RwLock, Semaphore};

use super::{breaks, few_cases, work};
use crate::ends;

fn mutex() -> Lock<Mutex<()>> {
    Lock::new(|| Mutex::new(()))
}

#[test]
fn fair_locks_hold() {
    let lock = Lock::new(|| RwLock::new(())).read(|it| it.read()).write(|it| it.write());
    let lock = lock.try_read(|it| it.try_read().ok()).try_write(|it| it.try_write().ok());
    ends(&few_cases().lock(lock.first_come()), Holds, "try_write");

    let semaphore = Lock::with_permits(Semaphore::new)
        .acquire_many(|it, count| it.acquire_many(count as u32))
        .try_acquire(|it| it.try_acquire().ok());
    ends(&few_cases().lock(semaphore.first_come()), Holds, "acquire_many");
}

#[test]
fn a_blocking_lock_that_lets_newcomers_in_breaks_only_the_order_of_arrival() {
    let barging = || Lock::new(parking_lot::Mutex::<()>::default).lock(async |it| it.lock());
    ends(&few_cases().lock(barging()), Holds, "the code uses: mutex");
    let report = Test::new().lock(barging().first_come());
    breaks(&report, "without `first_come`", "has overtaken lock() of thread");
}

#[test]
fn no_more_may_be_held_than_exists() {
    let generous = Lock::with_permits(|it| Semaphore::new(it + 1)).acquire(|it| it.acquire());
    breaks(&Test::new().lock(generous), "with 1 permit", "holds 1 permit, of 1 in all");
    let writer_reads = Lock::new(|| RwLock::new(())).read(|it| it.read()).write(|it| it.read());
    breaks(&Test::new().lock(writer_reads), "calls write()", "more is held than exists");
}

#[test]
fn a_dropped_future_must_give_back_what_it_has_taken() {
    let leaks = async |it: &'static Mutex<()>| {
        let guard = std::mem::ManuallyDrop::new(it.lock().await);
        work().await;
        std::mem::ManuallyDrop::into_inner(guard)
    };
    let report = Test::new().lock(mutex().lock(leaks));
    breaks(&report, "(as when it loses a `select!`)", "could be served: the lock is free");
}

#[test]
fn a_try_may_fail_only_beside_another_call() {
    let report = Test::new().lock(mutex().lock(|it| it.lock()).try_lock(|_| None::<()>));
    breaks(&report, "calls try_lock(), and fails", "no other call is in progress");
}

#[test]
fn a_finished_future_that_is_kept_must_hold_nothing() {
    fn keeps_a_permit(it: &'static Semaphore) -> impl Future {
        let (mut acquire, mut kept) = (Box::pin(it.acquire_many(2)), None);
        poll_fn(move |context| {
            let mut both = std::task::ready!(acquire.as_mut().poll(context)).unwrap();
            kept.insert(both.split(1)).is_some().then_some(both).map_or(Poll::Pending, Poll::Ready)
        })
    }

    let lock = || Lock::new(|| Semaphore::new(2));
    let report = Test::new().lock(lock().lock(keeps_a_permit));
    breaks(&report, "keeps its finished future", "waits for ever");
    ends(&few_cases().lock(lock().lock(async |it| keeps_a_permit(it).await)), Holds, "calls");
}

#[test]
fn a_future_may_spin_only_on_request() {
    let spins = |pause: fn()| {
        mutex().lock(move |it| async move {
            loop {
                if let Ok(guard) = it.try_lock() {
                    return guard;
                }
                pause();
                work().await;
            }
        })
    };
    let sleeps = || thread::sleep(Duration::from_micros(1));
    breaks(&Test::new().lock(spins(|| ())), "call `Test::allow_polling`", "polled without end");
    ends(&Test::new().lock(spins(sleeps)), Violated, "polled without end");
    ends(&few_cases().allow_polling().lock(spins(|| ())), Holds, "calls");
}

#[test]
fn a_description_without_methods_or_without_permits_is_refused() {
    ends(&Test::new().lock(mutex()), Vacuous, "the lock has no method");
    let no_permits = Lock::new(|| Semaphore::new(1)).acquire(|it| it.acquire());
    ends(&Test::new().lock(no_permits), Vacuous, "`Lock::with_permits`");
    let twice = mutex().lock(async |_| ()).lock(|it| it.lock());
    ends(&Test::new().lock(twice), Vacuous, "a method is named twice");
}

#[test]
fn a_future_may_be_dropped_before_its_first_poll() {
    let takes_its_turn_early = |it: &'static Mutex<()>| {
        let early = it.try_lock().map(std::mem::ManuallyDrop::new);
        async move {
            match early {
                Ok(guard) => std::mem::ManuallyDrop::into_inner(guard),
                Err(_) => it.lock().await,
            }
        }
    };
    let report = Test::new().lock(mutex().lock(takes_its_turn_early));
    breaks(&report, "drops its future unpolled", "could be served: the lock is free");
}

#[test]
fn the_report_says_that_any_output_counts_as_a_guard() {
    let sheds_load = mutex().lock(async |it| it.try_lock().map_err(|_| "overloaded"));
    breaks(&Test::new().lock(sheds_load), "any output counts as a guard", "more is held");
    let lacks_await = mutex().lock(|it| std::future::ready(it.lock()));
    breaks(&Test::new().lock(lacks_await), "any output counts as a guard", "more is held");
}
