//! loom runs the real [`Idlers`], and reports a lost wake-up as a deadlock.
//!
//! A counter stands for the queues. Its accesses are relaxed, so only the fences of `Idlers` order
//! them. There is no shutdown, which would wake a worker that has been forgotten.

use std::sync::Arc;

use super::Idlers;
use crate::sync::AtomicU64;
use crate::sync::Ordering::Relaxed;

/// The way in which a worker goes to sleep, given its last search.
type SleepIf = fn(&Idlers, &dyn Fn() -> bool);

const SHIPPED: SleepIf = |idlers, finds_nothing| idlers.sleep_if(|_| finds_nothing());

/// Explores the runs in which one thread pushes two jobs, and each worker must take an equal share.
/// A worker then stops, as if its last job ran for ever.
fn explore(workers: u64, preemptions: usize, sleep_if: SleepIf) {
    const JOBS: u64 = 2;
    let mut explorer = loom::model::Builder::new();
    explorer.preemption_bound = Some(preemptions);
    explorer.check(move || {
        let (idlers, queued) = (Arc::new(Idlers::new()), Arc::new(AtomicU64::new(0)));
        for _ in 0..workers {
            let (idlers, queued) = (Arc::clone(&idlers), Arc::clone(&queued));
            loom::thread::spawn(move || {
                for _ in 0..JOBS / workers {
                    while !take_job(&queued) {
                        sleep_if(&idlers, &|| queued.load(Relaxed) == 0);
                    }
                }
            });
        }
        for _ in 0..JOBS {
            queued.fetch_add(1, Relaxed);
            idlers.notify_one();
        }
    });
}

fn take_job(queued: &AtomicU64) -> bool {
    let jobs = queued.fetch_add(0, Relaxed);
    jobs > 0 && queued.compare_exchange(jobs, jobs - 1, Relaxed, Relaxed).is_ok()
}

#[test]
fn no_wake_up_is_lost() {
    explore(1, 5, SHIPPED);
    explore(2, 3, SHIPPED);
}

#[test]
#[should_panic(expected = "deadlock")]
fn a_request_before_the_announcement_loses_a_wake_up() {
    explore(1, 5, |idlers, finds_nothing| {
        idlers.request();
        let epoch = idlers.sleep.announce();
        if finds_nothing() {
            idlers.sleep.sleep(epoch);
        }
        idlers.sleep.retire();
    });
}

#[test]
#[should_panic(expected = "deadlock")]
fn a_request_after_the_last_search_loses_a_wake_up() {
    explore(1, 5, |idlers, finds_nothing| {
        let epoch = idlers.sleep.announce();
        if finds_nothing() {
            idlers.request();
            idlers.sleep.sleep(epoch);
        }
        idlers.sleep.retire();
    });
}

#[test]
fn an_idle_worker_is_notified_only_once() {
    loom::model(|| {
        let idlers = Idlers::new();
        idlers.sleep_if(|_| {
            assert!(idlers.notify_one());
            assert!(!idlers.hint_one());
            assert!(idlers.notify_one(), "a pusher can rely on this worker, and wakes no other");
            true
        });
        assert!(!idlers.notify_one());
    });
}
