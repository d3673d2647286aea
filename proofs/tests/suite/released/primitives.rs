//! A user of the condition variable, the permits and the timers, which a4f660c added.

use std::sync::{Arc, mpsc};
use std::thread;
use std::time::{Duration, Instant};

use bisim::channel::BlockingQueue;
use bisim::lock::{
    AcquireError, Condvar, Mutex, OwnedPermitGuard, PermitGuard, Permits, WaitTimeoutResult,
};
use bisim::scheduler::{Executor, Timer, TimerKey, TimingWheel};

use super::is_send_and_sync;

const BRIEF: Duration = Duration::from_millis(1);
const DAY: Duration = Duration::from_secs(86_400);

#[test]
fn a_condition_variable_waits_for_its_condition() {
    is_send_and_sync::<Condvar>();
    let (ready, changed) = (Mutex::new(false), Condvar::new());
    assert_eq!((changed.notify_one(), changed.notify_all()), (false, 0));
    let mut guard = ready.lock();
    let results: [WaitTimeoutResult; 4] = [
        changed.wait_for(&mut guard, BRIEF),
        changed.wait_until(&mut guard, Instant::now()),
        changed.wait_while_for(&mut guard, |ready| !*ready, BRIEF),
        changed.wait_while_until(&mut guard, |ready| *ready, Instant::now()),
    ];
    assert_eq!(results.map(WaitTimeoutResult::timed_out), [true, true, true, false]);
    thread::scope(|scope| {
        scope.spawn(|| {
            *ready.lock() = true;
            changed.notify_one();
        });
        changed.wait(&mut guard);
        changed.wait_while(&mut guard, |ready| !*ready);
    });
    assert!(*guard);
}

#[test]
fn a_blocking_queue_keeps_the_order() {
    let queue = BlockingQueue::new(1);
    thread::scope(|scope| {
        scope.spawn(|| (1..=3).for_each(|value| queue.put(value)));
        assert_eq!([queue.get(), queue.get(), queue.get()], [1, 2, 3]);
    });
}

#[test]
fn permits_return_with_their_guards() {
    is_send_and_sync::<OwnedPermitGuard>();
    let permits = Arc::new(Permits::new(6));
    let borrowed: [PermitGuard<'_>; 3] =
        [permits.acquire(1), permits.try_acquire(1), permits.acquire_for(1, DAY)]
            .map(Result::unwrap);
    let owned: [OwnedPermitGuard; 3] =
        [permits.acquire_owned(1), permits.try_acquire_owned(1), permits.acquire_owned_for(1, DAY)]
            .map(Result::unwrap);
    assert_eq!((borrowed[0].count(), owned[0].count(), permits.available()), (1, 1, 0));
    assert_eq!(permits.try_acquire(1).err(), Some(AcquireError::Unavailable));
    assert_eq!(permits.acquire_for(1, BRIEF).err(), Some(AcquireError::Timeout));
    assert_eq!(permits.acquire_for(1, Duration::ZERO).err(), Some(AcquireError::Timeout));
    let above = AcquireError::AboveTotal { requested: 7, total: 6 };
    assert_eq!(permits.acquire(7).err(), Some(above));
    drop((borrowed, owned));
    assert_eq!(permits.available(), permits.total());
}

#[test]
fn a_timing_wheel_returns_what_is_due() {
    let mut wheel = const { TimingWheel::new() };
    let keys: [TimerKey; 2] = [wheel.insert(5, "early"), wheel.insert(9, "late")];
    assert_eq!((wheel.len(), wheel.cancel(keys[1])), (2, Some("late")));
    assert!(wheel.next_event().is_some_and(|time| time <= 5));
    assert_eq!([wheel.pop(4), wheel.pop(5), wheel.pop(9)], [None, Some("early"), None]);
    assert_eq!((wheel.now(), wheel.is_empty()), (9, true));
}

#[test]
fn an_executor_runs_delayed_and_periodic_tasks() {
    let executor = Executor::new(1);
    let delayed: Timer<u8> = executor.spawn_after(BRIEF, || 7).unwrap();
    assert_eq!(delayed.join().unwrap(), 7);
    let distant = executor.spawn_after(DAY, || ()).unwrap();
    assert!(!distant.is_finished() && distant.cancel() && distant.join().is_err());
    let (tick, ticks) = mpsc::channel();
    let periodic: Timer<()> = executor.spawn_every(BRIEF, move || _ = tick.send(())).unwrap();
    assert_eq!(ticks.iter().take(3).count(), 3);
    assert!(periodic.cancel());
}
