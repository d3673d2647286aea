//! `Condvar`.

use std::time::Duration;
use std::{fmt, sync};

use super::MutexGuard;
use crate::panics::lock;
use crate::scheduler::{self, Id, Object, Wake, What, is_checking, tell, with};
use crate::stand_ins::time::Instant;

/// The stand-in for `parking_lot::Condvar`.
pub struct Condvar {
    id: Id,
    /// The mutex of the latest wait in a check.
    mutex: sync::Mutex<Option<Object>>,
    inner: parking_lot::Condvar,
}

/// The stand-in for `parking_lot::WaitTimeoutResult`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct WaitTimeoutResult(bool);

impl WaitTimeoutResult {
    /// Returns whether the wait has timed out.
    pub const fn timed_out(self) -> bool {
        self.0
    }
}

#[expect(missing_docs, reason = "the methods are parking_lot's")]
impl Condvar {
    #[track_caller]
    pub const fn new() -> Self {
        Self { id: Id::new(), mutex: sync::Mutex::new(None), inner: parking_lot::Condvar::new() }
    }

    #[track_caller]
    pub fn wait<T: ?Sized>(&self, guard: &mut MutexGuard<'_, T>) {
        self.wait_for(guard, Duration::MAX);
    }

    #[track_caller]
    pub fn wait_for<T: ?Sized>(
        &self,
        guard: &mut MutexGuard<'_, T>,
        timeout: Duration,
    ) -> WaitTimeoutResult {
        if !is_checking() {
            return WaitTimeoutResult(self.inner.wait_for(guard.inner(), timeout).timed_out());
        }
        let (own, mutex) = (self.object(), Some(guard.lock.object()));
        let is_in_use = with(|world| world.sleepers(own).next().is_some()) == Some(true);
        assert!(
            !is_in_use || *lock(&self.mutex) == mutex,
            "attempted to use a condition variable with more than one mutex"
        );
        *lock(&self.mutex) = mutex;

        let (inner, mut hold) = guard.take();
        drop(inner);
        hold.release();
        tell(What::Waits("sleeps on", own));
        scheduler::sleep(own, Some(timeout), false);
        // The time may also pass after a notification, which parking_lot does not report.
        let wake = with(|world| world.running().wake).unwrap_or(Wake::Notified);
        tell(What::Wakes(wake));
        *guard = guard.lock.lock();
        WaitTimeoutResult(wake == Wake::TimedOut)
    }

    #[track_caller]
    pub fn wait_until<T: ?Sized>(
        &self,
        guard: &mut MutexGuard<'_, T>,
        deadline: Instant,
    ) -> WaitTimeoutResult {
        self.wait_for(guard, deadline - Instant::now())
    }

    #[track_caller]
    pub fn wait_while<T: ?Sized, F: FnMut(&mut T) -> bool>(
        &self,
        guard: &mut MutexGuard<'_, T>,
        mut condition: F,
    ) {
        while condition(guard) {
            self.wait(guard);
        }
    }

    #[track_caller]
    pub fn wait_while_until<T: ?Sized, F: FnMut(&mut T) -> bool>(
        &self,
        guard: &mut MutexGuard<'_, T>,
        mut condition: F,
        deadline: Instant,
    ) -> WaitTimeoutResult {
        let mut result = WaitTimeoutResult(false);
        while condition(guard) {
            if result.timed_out() {
                return result;
            }
            result = self.wait_until(guard, deadline);
        }
        WaitTimeoutResult(false)
    }

    #[track_caller]
    pub fn wait_while_for<T: ?Sized, F: FnMut(&mut T) -> bool>(
        &self,
        guard: &mut MutexGuard<'_, T>,
        condition: F,
        timeout: Duration,
    ) -> WaitTimeoutResult {
        let Some(deadline) = Instant::now().checked_add(timeout) else {
            self.wait_while(guard, condition);
            return WaitTimeoutResult(false);
        };
        self.wait_while_until(guard, condition, deadline)
    }

    #[track_caller]
    pub fn notify_one(&self) -> bool {
        scheduler::switch();
        let Some(woken) = with(|world| world.notify_first(self.object())) else {
            scheduler::notify_from_outside(self.object());
            return self.inner.notify_one();
        };
        tell(What::Notifies(self.object(), Vec::from_iter(woken)));
        woken.is_some()
    }

    #[track_caller]
    pub fn notify_all(&self) -> usize {
        scheduler::switch();
        let Some(woken) = with(|world| world.notify(self.object(), true)) else {
            scheduler::notify_from_outside(self.object());
            return self.inner.notify_all();
        };
        let count = woken.len();
        tell(What::Notifies(self.object(), woken));
        count
    }

    fn object(&self) -> Object {
        self.id.object("condvar")
    }
}

impl Default for Condvar {
    #[track_caller]
    fn default() -> Self {
        Self::new()
    }
}

impl fmt::Debug for Condvar {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.inner.fmt(f)
    }
}
