//! The timer queue on a virtual clock, and the report of a task's panic, under loom.

use std::cell::Cell;
use std::panic::catch_unwind;
use std::sync::Arc;
use std::time::Duration;

use loom::thread;

use super::block_on;
use super::timer_queue::{Clock, TimerQueue};
use crate::lock::{Condvar, MutexGuard, WaitGroup};
use crate::sync::probe;

/// Two deadlines within a tick each, and one that the clock never reaches.
const FIRST: Duration = Duration::from_micros(1_001);
const SECOND: Duration = Duration::from_micros(4_999);
const NEVER: Duration = Duration::from_hours(1);

/// A clock that advances only when a wait times out. A wait beyond one second never does, so loom
/// reports a lost wake-up as a deadlock.
struct VirtualClock(Cell<Duration>);

impl Clock for VirtualClock {
    fn now(&self) -> Duration {
        self.0.get()
    }

    fn wait_until<T>(&self, condvar: &Condvar, guard: &mut MutexGuard<'_, T>, deadline: Duration) {
        if deadline > Duration::from_secs(1) {
            return condvar.wait(guard);
        }
        // These are the ticks of `FIRST` and `SECOND`.
        assert!([2, 5].map(Duration::from_millis).contains(&deadline), "a needless wake-up");
        if condvar.wait_for(guard, deadline).timed_out() {
            self.0.set(deadline);
        }
    }
}

/// Runs each execution of `program` that has at most the given number of `preemptions`.
fn explore(preemptions: usize, program: impl Fn() + Send + Sync + 'static) {
    let mut search = loom::model::Builder::new();
    search.preemption_bound = Some(preemptions);
    probe::mark_loads(true);
    search.check(program);
    probe::mark_loads(false);
}

/// Waits until the timer `last` has expired. Returns the deadlines of all that have.
fn expire_until(queue: &TimerQueue<Duration>, last: Duration) -> Vec<Duration> {
    // The clock starts just before the first deadline, and within its tick.
    let (clock, mut all) = (VirtualClock(Cell::new(Duration::from_millis(1))), Vec::new());
    while !all.contains(&last) {
        let mut batch = Vec::new();
        queue.wait_for_expired(&clock, &mut batch);
        assert!(batch.iter().all(|deadline| *deadline <= clock.now()), "a timer is early");
        assert_eq!(queue.has_reached(SECOND), SECOND <= clock.now());
        all.append(&mut batch);
    }
    all
}

#[test]
fn a_new_timer_wakes_the_thread_that_would_sleep_beyond_it() {
    for deadlines in [[NEVER, FIRST], [FIRST, NEVER], [SECOND, FIRST], [FIRST, SECOND]] {
        explore(3, move || {
            let queue = Arc::new(TimerQueue::new());
            let shared = Arc::clone(&queue);
            let adder = thread::spawn(move || deadlines.map(|it| shared.insert(it, it)));
            let last = *deadlines.iter().rfind(|it| **it != NEVER).unwrap();
            let expired = expire_until(&queue, last);
            // Each timer has either expired once, or is still pending.
            let pending = adder.join().unwrap().map(|key| queue.cancel(key));
            assert_eq!(expired.len() + pending.iter().flatten().count(), 2);
        });
    }
}

#[test]
fn a_timer_expires_unless_it_is_cancelled_while_another_is_added() {
    explore(2, || {
        let queue = Arc::new(TimerQueue::new());
        let (key, adder, canceller) = (queue.insert(FIRST, FIRST), queue.clone(), queue.clone());
        thread::spawn(move || adder.insert(SECOND, SECOND));
        let cancelled = thread::spawn(move || canceller.cancel(key));
        let has_expired = expire_until(&queue, SECOND).contains(&FIRST);
        assert_eq!(cancelled.join().unwrap(), (!has_expired).then_some(FIRST));
    });
}

#[test]
fn each_wait_sees_the_panic_of_a_task_in_its_group() {
    for wait in [WaitGroup::wait, |group: &WaitGroup| block_on(group.wait_async())] {
        explore(3, move || {
            let group = Arc::new(WaitGroup::new());
            let working = group.enter_owned();
            let task = thread::spawn(move || working.record_panic());
            assert!(catch_unwind(|| wait(&group)).is_err());
            task.join().unwrap();
        });
    }
}
