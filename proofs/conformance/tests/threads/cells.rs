//! `Once`, `OnceLock`, `LazyLock`, `Barrier`, scoped threads and thread-local values in a check.

use std::cell::{Cell, RefCell};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::sync::atomic::Ordering::SeqCst;

use bisim_conformance::Test;
use bisim_conformance::Verdict::{Holds, Violated};
use bisim_conformance::stand_ins::sync::atomic::{AtomicBool, AtomicU8};
use bisim_conformance::stand_ins::sync::{Barrier, LazyLock, Once, OnceLock};
use bisim_conformance::stand_ins::{thread, thread_local};

use super::{Gate, check, gate};
use crate::ends;

#[test]
fn an_initializer_may_be_preempted_and_runs_once() {
    let report = check(|(once, cell, runs): &(Once, OnceLock<u8>, AtomicU8)| {
        once.call_once(|| _ = runs.fetch_add(1, SeqCst));
        assert_eq!(*cell.get_or_init(|| runs.fetch_add(1, SeqCst)), 1);
        assert_eq!(runs.load(SeqCst), 2);
    });
    ends(&report, Holds, "cell");

    #[derive(Clone, Copy)]
    struct Slow;

    impl Default for Slow {
        fn default() -> Self {
            thread::yield_now();
            Self
        }
    }

    ends(&check(|lazy: &LazyLock<Slow>| _ = LazyLock::force(lazy)), Holds, "cell");
    let skips_the_wait = check(|(once, has_begun): &(Once, AtomicBool)| {
        if !has_begun.swap(true, SeqCst) {
            once.call_once(thread::yield_now);
        }
        assert!(once.is_completed(), "too early");
    });
    ends(&skips_the_wait, Violated, "too early");
}

#[test]
fn a_cell_that_is_set_is_read_without_a_step() {
    static TABLE: OnceLock<u8> = OnceLock::new();
    let report = check(|(): &()| {
        (0..40_000).for_each(|_| _ = TABLE.get_or_init(|| 1));
        thread::yield_now();
    });
    ends(&report, Holds, "calls");
}

#[test]
fn a_wait_for_a_cell_ends_when_it_is_set_or_poisoned() {
    let test = Test::new().cases(300);
    let waits = gate(test, |(once, cell): &(Once, OnceLock<()>), call| match call {
        Gate::Open => once.call_once(|| cell.set(()).unwrap()),
        Gate::Wait => {
            cell.wait();
            once.wait_force();
        }
    });
    ends(&waits, Holds, "calls");

    let poisoned = gate(test, |once: &Once, call| {
        let result = catch_unwind(AssertUnwindSafe(|| match call {
            Gate::Open => once.call_once(|| panic!("the initializer has failed")),
            Gate::Wait => once.wait(),
        }));
        assert!(result.is_err());
    });
    ends(&poisoned, Holds, "calls");
}

#[test]
fn scoped_threads_borrow_race_and_meet_at_a_barrier() {
    fn counts_to_two(add: fn(&AtomicU8)) {
        let (count, barrier, leaders) = (AtomicU8::new(0), Barrier::new(2), AtomicU8::new(0));
        thread::scope(|scope| {
            for _ in 0..2 {
                scope.spawn(|| {
                    add(&count);
                    leaders.fetch_add(barrier.wait().is_leader().into(), SeqCst);
                    assert!(count.load(SeqCst) == 2, "an update is lost");
                });
            }
        });
        assert_eq!(leaders.into_inner(), 1);
    }

    ends(&check(|(): &()| counts_to_two(|it| _ = it.fetch_add(1, SeqCst))), Holds, "spawn");
    let torn = check(|(): &()| counts_to_two(|it| it.store(it.load(SeqCst) + 1, SeqCst)));
    ends(&torn, Violated, "a scoped thread panicked");
}

#[test]
fn each_thread_has_its_own_local_value() {
    thread_local!(static IS_INSIDE: Cell<bool> = const { Cell::new(false) });
    let reentrancy_flag = check(|(): &()| {
        assert!(!IS_INSIDE.replace(true));
        thread::yield_now();
        IS_INSIDE.set(false);
    });
    ends(&reentrancy_flag, Holds, "calls");

    thread_local!(static CALLS: Cell<u8> = const { Cell::new(0) });
    let counts_all_calls = check(|calls: &AtomicU8| {
        assert!(CALLS.get() == calls.fetch_add(1, SeqCst), "a call is missing");
        CALLS.update(|calls| calls + 1);
    });
    ends(&counts_all_calls, Violated, "a call is missing");
}

#[test]
fn a_local_value_is_dropped_once_when_its_thread_ends() {
    struct Flush(Arc<AtomicU8>);

    impl Drop for Flush {
        fn drop(&mut self) {
            assert!(PENDING.try_with(|_| ()).is_err());
            self.0.fetch_add(1, SeqCst);
        }
    }

    thread_local!(static PENDING: RefCell<Flush> = panic!("`set` skips the initializer"));
    let report = check(|(): &()| {
        let flushes = Arc::<AtomicU8>::default();
        let flush = Flush(Arc::clone(&flushes));
        thread::spawn(|| PENDING.set(flush)).join().unwrap();
        assert_eq!(flushes.load(SeqCst), 1);
    });
    ends(&report, Holds, "calls");
}

#[test]
fn a_destructor_can_read_a_younger_local_value_that_has_none() {
    struct Reads;

    impl Drop for Reads {
        fn drop(&mut self) {
            assert_eq!(YOUNGER.get(), 1);
        }
    }

    thread_local!(static OLDER: Reads = const { Reads });
    thread_local!(static YOUNGER: Cell<u8> = const { Cell::new(0) });
    let report = check(|(): &()| {
        OLDER.with(|_| YOUNGER.set(1));
        thread::yield_now();
    });
    ends(&report, Holds, "calls");
    let joins = check(|(): &()| thread::spawn(|| OLDER.with(|_| YOUNGER.set(2))).join().unwrap());
    ends(&joins, Violated, "background thread 1 panicked");
}
