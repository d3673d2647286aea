//! A common interface for locks and their mutants, and a system under test that uses it.

use bisim_models::lock::mutex::Call;

use crate::shared::exclusion::excluded;
use crate::threads::{Algorithm, Plain, Runtime, ScenarioOf, System, Tell};

/// A lock under test that protects no data of its own.
pub trait RawLock: Send + Sync + 'static {
    /// Takes the lock, blocking until it is free.
    fn lock(&self);

    /// Takes the lock if it is free, and returns whether it did. The default blocks like `lock`.
    fn try_lock(&self) -> bool {
        self.lock();
        true
    }

    /// Takes the lock, or returns `false` at a deadline. The default blocks like `lock`.
    fn timed_lock(&self) -> bool {
        self.lock();
        true
    }

    /// Frees the lock, which the caller holds.
    fn unlock(&self);

    /// Calls the locking method that `call` names, and returns whether it took the lock.
    fn take(&self, call: Call) -> bool {
        match call {
            Call::TryLock => self.try_lock(),
            Call::TimedLock => self.timed_lock(),
            Call::Lock => {
                self.lock();
                true
            }
        }
    }
}

/// A system under test in which the lock `L` protects a non-atomic counter. It serves every
/// algorithm that has the calls of a mutex.
#[derive(Debug, Default)]
pub struct Counted<R: Runtime, L> {
    lock: L,
    count: R::Plain,
}

impl<A, R, L> System<A> for Counted<R, L>
where
    A: Algorithm<Call = Call, Outcome = bool>,
    R: Runtime,
    L: RawLock + Default,
{
    type Runtime = R;

    fn new(_scenario: &ScenarioOf<A>, _tell: &Tell<A>) -> Self {
        Self { lock: L::default(), count: R::Plain::default() }
    }

    fn call(&self, _thread: usize, call: Call) -> bool {
        let taken = self.lock.take(call);
        if taken {
            self.count.set(self.count.get() + 1);
            self.lock.unlock();
        }
        taken
    }

    fn end(self, results: &[(Call, bool)]) -> Result<(), String> {
        excluded(self.count.get(), results.iter().map(|(_, taken)| *taken))
    }
}
