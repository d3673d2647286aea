//! The timed calls of the locks, on the real clock.

use std::sync::Arc;
use std::time::{Duration, Instant};

use bisim::lock::{Condvar, Mutex, Permits, RwLock, Semaphore, WaitGroup};

use crate::shared::real_threads::{HOUR, RealThreads, Timed};

pub(super) const MUTEX: RealThreads = RealThreads {
    target: "mutex",
    scope: Timed::SCOPE,
    case: |number, _| {
        let lock = Arc::new(Mutex::new(()));
        let guard = lock.lock();
        let call = |lock: &Mutex<()>, timeout| lock.try_lock_for(timeout).is_some();
        Timed::case(number, 1).check("try_lock_for", &lock, call, || drop(guard))
    },
};

pub(super) const RW_LOCK: RealThreads = RealThreads {
    target: "rw-lock",
    scope: Timed::SCOPE,
    case: |number, _| {
        let (case, lock) = (Timed::case(number, 2), Arc::new(RwLock::new(())));
        if case.call == 0 {
            let writer = lock.write();
            let call = |lock: &RwLock<()>, timeout| lock.try_read_for(timeout).is_some();
            return case.check("try_read_for", &lock, call, || drop(writer));
        }
        let reader = lock.read();
        let call = |lock: &RwLock<()>, timeout| lock.try_write_for(timeout).is_some();
        case.check("try_write_for", &lock, call, || drop(reader))
    },
};

pub(super) const SEMAPHORE: RealThreads = RealThreads {
    target: "semaphore",
    scope: Timed::SCOPE,
    case: |number, _| {
        let (case, semaphore) = (Timed::case(number, 1), Arc::new(Semaphore::new(0)));
        case.check("acquire_for", &semaphore, Semaphore::acquire_for, || semaphore.release())
    },
};

pub(super) const PERMITS: RealThreads = RealThreads {
    target: "permits",
    scope: Timed::SCOPE,
    case: |number, _| {
        let (case, permits) = (Timed::case(number, 2), Arc::new(Arc::new(Permits::new(2))));
        let guard = permits.acquire(1);
        let call = move |permits: &Arc<Permits>, timeout| match case.call {
            0 => permits.acquire_for(2, timeout).is_ok(),
            _ => permits.acquire_owned_for(2, timeout).is_ok(),
        };
        case.check(["acquire_for", "acquire_owned_for"][case.call], &permits, call, || drop(guard))
    },
};

pub(super) const WAIT_GROUP: RealThreads = RealThreads {
    target: "wait-group",
    scope: Timed::SCOPE,
    case: |number, _| {
        let group = Arc::new(WaitGroup::new());
        let working = group.enter();
        Timed::case(number, 1).check("wait_for", &group, WaitGroup::wait_for, || drop(working))
    },
};

/// Checks the timed waits. The first notification leaves the flag set, so the wait must continue.
pub(super) const CONDVAR: RealThreads = RealThreads {
    target: "condvar",
    scope: Timed::SCOPE,
    case: |number, _| {
        let case = Timed::case(number, WAITS.len());
        let monitor = Arc::new((Mutex::new(true), Condvar::new()));
        let allow = || {
            monitor.1.notify_all();
            Timed::pause();
            *monitor.0.lock() = false;
            monitor.1.notify_all();
        };
        let call = move |monitor: &_, timeout| wait(monitor, case.call, timeout);
        case.check(WAITS[case.call], &monitor, call, allow)
    },
};

const WAITS: [&str; 4] = ["wait_while_for", "wait_while_until", "wait_for", "wait_until"];

/// Waits with one of [`WAITS`] while a flag is set. Returns whether the flag was cleared in time.
fn wait((flag, changed): &(Mutex<bool>, Condvar), call: usize, timeout: Duration) -> bool {
    let (mut is_set, deadline) = (flag.lock(), Instant::now() + timeout.min(HOUR));
    if call < 2 {
        // These calls must test the flag and repeat the wait themselves.
        let result = match call {
            0 => changed.wait_while_for(&mut is_set, |is_set| *is_set, timeout),
            _ => changed.wait_while_until(&mut is_set, |is_set| *is_set, deadline),
        };
        return !result.timed_out() && !*is_set;
    }
    // The flag may be clear already, if this thread has started late.
    while *is_set {
        let result = match call {
            2 => changed.wait_for(&mut is_set, timeout),
            _ => changed.wait_until(&mut is_set, deadline),
        };
        if result.timed_out() {
            return false;
        }
    }
    true
}
