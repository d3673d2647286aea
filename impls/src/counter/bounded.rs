//! An atomic counter with an upper bound.

use std::fmt;

use crate::sync::Ordering::{self, Acquire, Relaxed, Release};
use crate::sync::{self, AtomicU64};

/// An atomic counter that never exceeds its bound, such as the number of occupied seats in a room.
///
/// An addition that would exceed the bound is refused, and changes nothing. The counter is
/// lock-free: an operation retries only because another one has succeeded.
///
/// An addition acquires capacity, and a subtraction releases it. Everything that a thread did
/// before a subtraction happens before whatever another thread does after a later successful
/// addition. There is no such order from an addition to a later subtraction. Reads, and comparisons
/// between counters, have only the guarantees of an
/// [`AtomicCounter`](super::AtomicCounter#what-a-read-guarantees).
///
/// ```
/// static SEATS: bisim::counter::BoundedCounter = bisim::counter::BoundedCounter::new(2);
///
/// assert_eq!(SEATS.add(2), Ok(2));
/// assert_eq!(SEATS.add(1).unwrap_err().value, 2);
/// assert_eq!(SEATS.subtract(1), Ok(1));
/// ```
///
/// # Memory orderings
///
/// | where | ordering | pairs with | when it is relaxed |
/// |---|---|---|---|
/// | `add`, success | Acquire | the Release in `subtract` | loom: a race on the counted resource |
/// | `subtract`, success | Release | the Acquire in `add` | loom: a race on the counted resource |
/// | all others | Relaxed | nothing: a read or a refused change acquires no resource | |
///
/// `bisim conform counter --weaken` relaxes each of the first two in turn.
#[derive(Debug)]
pub struct BoundedCounter {
    value: AtomicU64,
    bound: u64,
}

/// The error returned when a change would take a [`BoundedCounter`] above its bound or below 0.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Refused {
    /// The count that the operation saw and left unchanged.
    pub value: u64,
}

impl fmt::Display for Refused {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "refused: the count stays {}", self.value)
    }
}

impl std::error::Error for Refused {}

impl BoundedCounter {
    sync::constructor! {
        /// Creates a counter at 0 that never exceeds `bound`.
        pub fn new(bound: u64) -> Self {
            Self { value: AtomicU64::new(0), bound }
        }
    }

    /// Adds `summand`, and returns the new count.
    ///
    /// # Errors
    /// Returns [`Refused`] with the unchanged count if the sum would exceed the bound.
    ///
    /// # Examples
    /// ```
    /// let seats = bisim::counter::BoundedCounter::new(10);
    /// assert_eq!(seats.add(8), Ok(8));
    ///
    /// // A party of three gets no seat at all. The error tells how many are taken.
    /// let refused = seats.add(3).unwrap_err();
    /// assert_eq!(seats.bound() - refused.value, 2);
    /// ```
    pub fn add(&self, summand: u64) -> Result<u64, Refused> {
        // Acquire: pairs with the Release in `subtract`, so a thread that adds sees the writes of
        // one that subtracted earlier.
        self.change(Acquire, |value| value.checked_add(summand).filter(|sum| *sum <= self.bound))
    }

    /// Subtracts `subtrahend`, and returns the new count.
    ///
    /// # Errors
    /// Returns [`Refused`] with the unchanged count if it is less than `subtrahend`.
    pub fn subtract(&self, subtrahend: u64) -> Result<u64, Refused> {
        // Release: pairs with the Acquire in `add`.
        self.change(Release, |value| value.checked_sub(subtrahend))
    }

    /// Returns the count.
    pub fn get(&self) -> u64 {
        self.value.load(Relaxed)
    }

    /// Returns the maximum count.
    pub fn bound(&self) -> u64 {
        self.bound
    }

    /// Atomically replaces the count with `change(count)`, and returns the new count. Changes
    /// nothing and fails if `change` returns `None`.
    fn change(&self, order: Ordering, change: impl Fn(u64) -> Option<u64>) -> Result<u64, Refused> {
        let mut value = self.value.load(Relaxed);
        loop {
            let next = change(value).ok_or(Refused { value })?;
            match self.value.compare_exchange(value, next, order, Relaxed) {
                Ok(_) => return Ok(next),
                // Another thread changed the count. Test the new one.
                Err(now) => value = now,
            }
        }
    }
}
