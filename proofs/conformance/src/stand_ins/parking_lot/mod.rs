//! The stand-ins for the `Mutex`, `RwLock` and `Condvar` of parking_lot 0.13. Outside a check they
//! call parking_lot's.
//!
//! In a check they keep its promises, which differ from std's. No lock is poisoned, and a fair
//! unlock hands the lock to the thread that has waited longest. A wait never ends spuriously, and
//! reports no timeout after its notification. `notify_one` wakes the thread that has waited
//! longest.
//!
//! Deadlines are [stand-ins](super::time::Instant) too. The raw locks and the `Arc` guards have no
//! stand-ins.

mod condvar;
mod guard;
mod mutex;
mod rwlock;

pub use condvar::{Condvar, WaitTimeoutResult};
pub use guard::Guard;
pub use mutex::{MappedMutexGuard, Mutex, MutexGuard};
pub use rwlock::{
    MappedRwLockReadGuard, MappedRwLockWriteGuard, RwLock, RwLockReadGuard,
    RwLockUpgradableReadGuard, RwLockWriteGuard,
};
