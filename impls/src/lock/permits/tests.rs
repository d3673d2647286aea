//! The permits on real threads, at the values that no explorer reaches.

use std::panic::{RefUnwindSafe, UnwindSafe, catch_unwind};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use super::AcquireError::{self, AboveTotal, Timeout, Unavailable};
use super::{OwnedPermitGuard, PermitGuard, Permits};
use crate::sync::watchdog::{until, watched};

type Request = JoinHandle<Result<OwnedPermitGuard, AcquireError>>;

fn waiters(permits: &Permits) -> usize {
    permits.raw.queue.lock().len()
}

/// Starts a thread with a request, and waits until that is in the queue or has ended.
fn request(permits: &Arc<Permits>, count: u64, timeout: Duration) -> Request {
    let (before, shared) = (waiters(permits), Arc::clone(permits));
    let thread = thread::spawn(move || shared.acquire_owned_for(count, timeout));
    until(|| waiters(permits) > before || thread.is_finished());
    thread
}

fn served(request: Request) -> OwnedPermitGuard {
    request.join().expect("no request panics").expect("the request is served")
}

#[test]
fn waiters_are_served_in_order_and_no_request_overtakes_them() {
    watched(|| {
        let permits = Arc::new(Permits::new(4));
        let held = permits.try_acquire_owned(1).unwrap();
        let [large, first, second, last] =
            [4, 1, 2, 2].map(|n| request(&permits, n, Duration::MAX));
        assert_eq!((permits.available(), permits.try_acquire(1).err()), (3, Some(Unavailable)));
        drop(held);
        let large = served(large);
        assert_eq!((large.count(), waiters(&permits)), (4, 3));
        drop(large);
        let (first, second) = (served(first), served(second));
        assert_eq!((permits.available(), waiters(&permits)), (1, 1));
        drop(first);
        drop((second, served(last)));
        assert_eq!(format!("{permits:?}"), "Permits { total: 4, available: 4 }");
    });
}

#[test]
fn a_first_waiter_that_times_out_lets_those_behind_it_go_on() {
    watched(|| {
        let permits = Arc::new(Permits::new(3));
        let _held = permits.acquire(1).unwrap();
        // If the time-out passes before the others wait, a longer one is tried.
        for timeout in (0..).map(|round| Duration::from_millis(20 << round)) {
            let begun = Instant::now();
            let large = request(&permits, 3, timeout);
            let small = [1, 1].map(|count| request(&permits, count, Duration::MAX));
            let all_waited = waiters(&permits) == 3;
            assert_eq!(large.join().unwrap().err(), Some(Timeout));
            assert!(begun.elapsed() >= timeout);
            let _small = small.map(served);
            assert_eq!(permits.available(), 0);
            if all_waited {
                break;
            }
        }
    });
}

#[test]
fn a_request_for_no_permits_never_waits() {
    watched(|| {
        let permits = Arc::new(Permits::new(1));
        let held = permits.acquire(1).unwrap();
        let waiter = request(&permits, 1, Duration::MAX);
        for permits in [&permits, &Arc::new(Permits::new(0))] {
            assert_eq!(permits.acquire(0).unwrap().count(), 0);
            assert_eq!(permits.try_acquire_owned(0).unwrap().count(), 0);
            assert_eq!(permits.acquire_for(0, Duration::ZERO).unwrap().count(), 0);
            assert_eq!(permits.available(), 0);
        }
        drop(held);
        assert_eq!(served(waiter).count(), 1);
    });
}

#[test]
fn a_request_above_the_total_is_refused_at_once() {
    for (total, requested) in [(0, 1), (5, 6), (5, (1 << 32) + 1), (u64::MAX - 1, u64::MAX)] {
        let permits = Arc::new(Permits::new(total));
        let errors = [
            permits.acquire(requested).err(),
            permits.try_acquire(requested).err(),
            permits.acquire_for(requested, Duration::MAX).err(),
            permits.acquire_owned(requested).err(),
            permits.try_acquire_owned(requested).err(),
            permits.acquire_owned_for(requested, Duration::MAX).err(),
        ];
        assert_eq!(errors, [Some(AboveTotal { requested, total }); 6]);
        assert_eq!(permits.try_acquire(total).unwrap().count(), permits.total());
    }
}

#[test]
fn the_largest_total_does_not_overflow() {
    watched(|| {
        let permits = Arc::new(Permits::new(u64::MAX));
        let held = permits.acquire(1).unwrap();
        let [first, second] = [u64::MAX; 2].map(|count| request(&permits, count, Duration::MAX));
        assert_eq!(permits.available(), u64::MAX - 1);
        drop(held);
        let first = served(first);
        assert_eq!((first.count(), permits.available(), waiters(&permits)), (u64::MAX, 0, 1));
        drop(first);
        drop(served(second));
        assert_eq!(permits.available(), u64::MAX);
    });
}

#[test]
fn a_time_out_of_zero_takes_free_permits_and_leaves_no_waiter() {
    let permits = Permits::new(3);
    let _held = permits.acquire_for(2, Duration::ZERO).unwrap();
    assert_eq!(permits.acquire_for(2, Duration::ZERO).err(), Some(Timeout));
    assert_eq!(permits.try_acquire(1).unwrap().count(), 1);
}

#[test]
fn a_panic_returns_the_permits() {
    watched(|| {
        let permits = Arc::new(Permits::new(2));
        let guard = permits.acquire_owned(2).unwrap();
        let waiter = request(&permits, 2, Duration::MAX);
        let holder = thread::spawn(move || panic!("while it holds {guard:?}"));
        assert!(holder.join().is_err());
        drop(served(waiter));
        assert!(catch_unwind(|| panic!("while it holds {:?}", permits.acquire(1))).is_err());
        assert_eq!(permits.available(), 2);
    });
}

#[test]
fn threads_never_hold_more_than_the_total() {
    watched(|| {
        let (permits, held) = (&Permits::new(5), &AtomicU64::new(0));
        let timeouts = [Duration::MAX, Duration::from_micros(20), Duration::ZERO];
        thread::scope(|scope| {
            for (first, timeout) in (0..6).zip(timeouts.into_iter().cycle()) {
                scope.spawn(move || {
                    for count in (first..first + 100).map(|round| round % 6) {
                        let Ok(_guard) = permits.acquire_for(count, timeout) else { continue };
                        assert!(held.fetch_add(count, Relaxed) + count <= 5);
                        thread::sleep(Duration::from_micros(1));
                        held.fetch_sub(count, Relaxed);
                    }
                });
            }
        });
        assert_eq!((permits.available(), waiters(permits)), (5, 0));
    });
}

#[test]
fn guards_can_be_sent_and_shared() {
    fn safe<T: Send + Sync + UnwindSafe + RefUnwindSafe>() {}
    safe::<(Permits, PermitGuard<'_>, OwnedPermitGuard, AcquireError)>();
}
