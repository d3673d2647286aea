//! Mutexes and condition variables, which report their steps.

use std::ops::{Deref, DerefMut};
use std::sync::{LockResult, OnceLock, PoisonError, TryLockError, TryLockResult};
use std::time::Duration;

use super::atomic::Word;
use super::sleepers::Sleepers;
use super::spin;
use crate::schedule::{self, begin_operation, is_spurious};
use crate::step::{Step, report};

/// The stand-in for `Mutex`. Locking it after a panic has poisoned it fails the run.
#[derive(Debug, Default)]
pub struct Mutex<T> {
    /// The lock that loom sees. loom cannot create one in a `const fn`, so the first call does.
    lock: OnceLock<loom::sync::Mutex<()>>,
    /// Only the holder of `lock` locks this, so it never blocks.
    value: std::sync::Mutex<T>,
}

impl<T> Mutex<T> {
    /// The stand-in for `new`.
    pub const fn new(value: T) -> Self {
        Self { lock: OnceLock::new(), value: std::sync::Mutex::new(value) }
    }

    /// The stand-in for `lock`.
    pub fn lock(&self) -> LockResult<MutexGuard<'_, T>> {
        begin_operation();
        let lock = self.lock.get_or_init(Default::default).lock();
        Ok(self.guard(lock.unwrap_or_else(PoisonError::into_inner)))
    }

    /// The stand-in for `try_lock`.
    pub fn try_lock(&self) -> TryLockResult<MutexGuard<'_, T>> {
        spin::note_step(schedule::current());
        let lock = self.lock.get_or_init(Default::default).try_lock();
        lock.map(|lock| self.guard(lock)).map_err(|_| TryLockError::WouldBlock)
    }

    fn guard<'a>(&'a self, lock: loom::sync::MutexGuard<'a, ()>) -> MutexGuard<'a, T> {
        let inner = self.value.lock().unwrap_or_else(PoisonError::into_inner);
        MutexGuard { mutex: self, inner, _lock: lock }
    }
}

/// The stand-in for `MutexGuard`.
#[derive(Debug)]
pub struct MutexGuard<'a, T> {
    mutex: &'a Mutex<T>,
    inner: std::sync::MutexGuard<'a, T>,
    _lock: loom::sync::MutexGuard<'a, ()>,
}

impl<T> Deref for MutexGuard<'_, T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.inner
    }
}

impl<T> DerefMut for MutexGuard<'_, T> {
    fn deref_mut(&mut self) -> &mut T {
        &mut self.inner
    }
}

impl<T> Drop for MutexGuard<'_, T> {
    fn drop(&mut self) {
        report(Step::Unlock);
    }
}

/// The stand-in for `Condvar`.
#[derive(Debug, Default)]
pub struct Condvar {
    /// Each operation accesses this word, so that loom tries the operations in every order.
    operations: Word,
    sleepers: Sleepers,
}

impl Condvar {
    /// The stand-in for `new`.
    pub const fn new() -> Self {
        Self { operations: Word::new(0), sleepers: Sleepers::new() }
    }

    /// The stand-in for `wait`, which can return spuriously.
    pub fn wait<'a, T>(&self, guard: MutexGuard<'a, T>) -> LockResult<MutexGuard<'a, T>> {
        self.operations.touch();
        let mutex = guard.mutex;
        drop(guard);
        if is_spurious() {
            report(Step::WakeSpuriously);
        } else {
            report(Step::Sleep);
            self.sleepers.sleep();
        }
        mutex.lock()
    }

    /// The stand-in for `wait_while`.
    pub fn wait_while<'a, T>(
        &self,
        mut guard: MutexGuard<'a, T>,
        mut condition: impl FnMut(&mut T) -> bool,
    ) -> LockResult<MutexGuard<'a, T>> {
        while condition(&mut guard) {
            guard = self.wait(guard)?;
        }
        Ok(guard)
    }

    /// The stand-in for `wait_timeout`. It always times out, as it may on a slow machine.
    pub fn wait_timeout<'a, T>(
        &self,
        guard: MutexGuard<'a, T>,
        _: Duration,
    ) -> LockResult<(MutexGuard<'a, T>, WaitTimeoutResult)> {
        let mutex = guard.mutex;
        drop(guard);
        spin::pause();
        Ok((mutex.lock().unwrap_or_else(PoisonError::into_inner), WaitTimeoutResult))
    }

    /// The stand-in for `notify_one`. It wakes the thread that has slept longest.
    pub fn notify_one(&self) {
        self.operations.touch();
        self.sleepers.wake(1);
    }

    /// The stand-in for `notify_all`.
    pub fn notify_all(&self) {
        self.operations.touch();
        self.sleepers.wake(usize::MAX);
    }
}

/// The stand-in for `WaitTimeoutResult`.
#[derive(Clone, Copy, Debug)]
pub struct WaitTimeoutResult;

impl WaitTimeoutResult {
    /// The stand-in for `timed_out`.
    pub fn timed_out(&self) -> bool {
        true
    }
}
