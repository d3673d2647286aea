//! What each counter promises, on real threads.

use std::panic::{RefUnwindSafe, UnwindSafe};
use std::thread;

use super::{
    ActorCounter, AtomicCounter, BoundedCounter, Handle, LockedCounter, Refused, RwLockedCounter,
    Stopped, StripedCounter,
};
use crate::lock::WaitGroup;
use crate::sync::watchdog::watched;

const THREADS: u64 = 8;
const EACH: u64 = 1_000;

fn from_many_threads(add: impl Fn() + Sync) {
    thread::scope(|scope| {
        for _ in 0..THREADS {
            scope.spawn(|| (0..EACH).for_each(|_| add()));
        }
    });
}

#[test]
fn no_increment_is_lost() {
    let (atomic, locked, rw_locked) =
        (AtomicCounter::new(), LockedCounter::new(), RwLockedCounter::new());
    let striped = StripedCounter::new();
    from_many_threads(|| {
        atomic.add(1);
        locked.add(1);
        rw_locked.add(1);
        striped.add(1);
    });
    assert_eq!([atomic.get(), locked.get(), rw_locked.get(), striped.sum()], [THREADS * EACH; 4]);
}

/// The usual second program: ten threads with a hundred increments each.
#[test]
fn go_prints_a_thousand() {
    watched(|| {
        let (counter, group) = (RwLockedCounter::new(), WaitGroup::new());
        thread::scope(|scope| {
            for _ in 0..10 {
                let working = group.enter();
                let counter = &counter;
                scope.spawn(move || {
                    (0..100).for_each(|_| {
                        counter.add(1);
                    });
                    drop(working);
                });
            }
            group.wait();
            assert_eq!(counter.get(), 1_000);
        });
    });
}

#[test]
fn a_bound_is_never_passed() {
    let counter = BoundedCounter::new(THREADS * EACH / 2);
    let refused = AtomicCounter::new();
    from_many_threads(|| match counter.add(1) {
        Ok(sum) => assert!(sum <= counter.bound()),
        Err(Refused { value }) => {
            assert_eq!(value, counter.bound());
            refused.add(1);
        }
    });
    assert_eq!(counter.get() + refused.get(), THREADS * EACH);
    assert_eq!(counter.get(), counter.bound());
    assert_eq!(counter.add(u64::MAX), Err(Refused { value: counter.bound() }));
    assert_eq!(counter.subtract(counter.bound()), Ok(0));
    assert_eq!(counter.subtract(1), Err(Refused { value: 0 }));
}

#[test]
fn a_striped_sum_counts_what_was_before_it() {
    watched(|| {
        let counter = StripedCounter::new();
        thread::scope(|scope| {
            let mut own = Vec::new();
            for _ in 0..4 {
                own.push(scope.spawn(|| {
                    for added in 1..=EACH {
                        counter.add(1);
                        let sum = counter.sum();
                        assert!(
                            (added..=4 * EACH).contains(&sum),
                            "{sum} after {added} of its own"
                        );
                    }
                }));
            }
        });
        assert_eq!(counter.sum(), 4 * EACH);
    });
}

#[test]
fn an_actor_refuses_and_says_what_there_is() {
    watched(|| {
        let counter = ActorCounter::start();
        let handle = counter.handle();
        assert_eq!(handle.add(5), Ok(Ok(5)));
        assert_eq!(handle.update(|value| value.checked_sub(6)), Ok(Err(5)));
        assert_eq!(handle.update(|_| panic!("in an update")), Ok(Err(5)));
        assert_eq!(handle.add(u64::MAX), Ok(Err(5)));
        assert_eq!(handle.get(), Ok(5));
        let slow = thread::spawn({
            let handle = counter.handle();
            move || handle.add(1)
        });
        let count = counter.stop();
        assert_eq!(slow.join().unwrap(), if count == 6 { Ok(Ok(6)) } else { Err(Stopped) });
        assert_eq!((handle.add(1), handle.get()), (Err(Stopped), Err(Stopped)));
    });
}

#[test]
fn an_actor_frees_the_payload_of_a_panic() {
    watched(|| {
        let counter = ActorCounter::start();
        let payload = std::sync::Arc::new(());
        let thrown = payload.clone();
        assert_eq!(counter.handle().update(|_| std::panic::panic_any(thrown)), Ok(Err(0)));
        assert_eq!(std::sync::Arc::strong_count(&payload), 1);
    });
}

#[test]
fn an_actor_survives_updates_that_ask_it_and_panics_that_panic_again() {
    watched(|| {
        struct Again;
        impl Drop for Again {
            fn drop(&mut self) {
                panic!("while a panic's payload is dropped");
            }
        }
        let counter = ActorCounter::start();
        let (handle, inner) = (counter.handle(), counter.handle());
        assert_eq!(handle.update(move |_| inner.get().ok()), Ok(Err(0)));
        assert_eq!(handle.update(|_| std::panic::panic_any(Again)), Ok(Err(0)));
        assert_eq!(handle.add(1), Ok(Ok(1)));
        assert_eq!(
            handle.update(move |_| Some(counter.stop())),
            Ok(Err(1)),
            "it would join itself"
        );
        assert_eq!(handle.add(1), Ok(Ok(2)));
    });
}

#[test]
fn an_actor_counts_for_many_threads_and_survives_those_that_go() {
    watched(|| {
        let counter = ActorCounter::start();
        thread::scope(|scope| {
            for _ in 0..4 {
                let handle = counter.handle();
                scope.spawn(move || (0..50).for_each(|_| assert!(handle.add(1).is_ok())));
            }
        });
        assert_eq!(counter.stop(), 200);
    });
}

#[test]
fn counters_can_be_used_where_a_panic_is_caught() {
    fn safe<T: UnwindSafe + RefUnwindSafe>() {}
    safe::<(AtomicCounter, LockedCounter, RwLockedCounter)>();
    safe::<(BoundedCounter, StripedCounter, ActorCounter, Handle)>();
}
