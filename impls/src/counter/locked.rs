//! Counters that a lock protects.

use crate::lock::{Mutex, RwLock};
use crate::sync;

/// A linearizable counter that a mutex protects.
///
/// The mutex protects only the count. If the count must agree with other data, keep both in one
/// [`Mutex`] of your own. [`AtomicCounter`](super::AtomicCounter) is cheaper, but its reads
/// guarantee less.
///
/// ```
/// let counter = bisim::counter::LockedCounter::new();
/// assert_eq!(counter.add(2), 2);
/// assert_eq!(counter.get(), 2);
/// ```
#[derive(Debug, Default)]
pub struct LockedCounter {
    value: Mutex<u64>,
}

impl LockedCounter {
    sync::constructor! {
        /// Creates a counter at 0.
        pub fn new() -> Self {
            Self { value: Mutex::new(0) }
        }
    }

    /// Adds `summand`, and returns the new count. Wraps around after 2⁶⁴ - 1.
    pub fn add(&self, summand: u64) -> u64 {
        let mut value = self.value.lock();
        *value = value.wrapping_add(summand);
        *value
    }

    /// Returns the current count.
    pub fn get(&self) -> u64 {
        *self.value.lock()
    }
}

/// A linearizable counter that a readers-writer lock protects, so reads do not block each other.
///
/// This is the usual example of such a lock, but a poor use of one: reading an integer takes less
/// time than locking and unlocking. See [`AtomicCounter`](super::AtomicCounter).
///
/// ```
/// let counter = bisim::counter::RwLockedCounter::new();
/// assert_eq!(counter.add(2), 2);
/// assert_eq!(counter.get(), 2);
/// ```
#[derive(Debug, Default)]
pub struct RwLockedCounter {
    value: RwLock<u64>,
}

impl RwLockedCounter {
    sync::constructor! {
        /// Creates a counter at 0.
        pub fn new() -> Self {
            Self { value: RwLock::new(0) }
        }
    }

    /// Adds `summand`, and returns the new count. Wraps around after 2⁶⁴ - 1.
    pub fn add(&self, summand: u64) -> u64 {
        let mut value = self.value.write();
        *value = value.wrapping_add(summand);
        *value
    }

    /// Returns the current count.
    pub fn get(&self) -> u64 {
        *self.value.read()
    }
}
