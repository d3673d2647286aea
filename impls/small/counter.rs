//! A counter that threads share without a lock, and that stays between 0 and a limit.
//!
//! Call [`Counter::add`], [`Counter::subtract`] and [`Counter::get`] from any thread. The counter
//! is linearizable (Herlihy and Wing, 1990): each call takes effect at one moment between its start
//! and its return. Without a limit, one `fetch_add` would do. With a limit, the test and the change
//! must be one step, and that takes a compare-and-swap loop.
//!
//! This file needs only the standard library. It leaves out waiting for room, and all threads
//! compete for one cache line. The full version is `bisim::counter::BoundedCounter`.

use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::SeqCst;

/// A number that threads can change at the same time.
pub struct Counter {
    /// The count, which never exceeds `limit`. Every access is `SeqCst`, because a weaker load may
    /// miss a change whose call has already returned.
    count: AtomicU64,
    limit: u64,
}

impl Counter {
    /// Creates a counter that starts at 0, and can count up to and including `limit`.
    pub const fn new(limit: u64) -> Self {
        Self { count: AtomicU64::new(0), limit }
    }

    /// Returns the count.
    pub fn get(&self) -> u64 {
        self.count.load(SeqCst)
    }

    /// Adds `amount`, and returns the new count.
    ///
    /// # Errors
    /// Returns the unchanged count if the sum would exceed the limit.
    pub fn add(&self, amount: u64) -> Result<u64, u64> {
        self.update(|count| count.checked_add(amount).filter(|&sum| sum <= self.limit))
    }

    /// Subtracts `amount`, and returns the new count.
    ///
    /// # Errors
    /// Returns the unchanged count if it is less than `amount`.
    pub fn subtract(&self, amount: u64) -> Result<u64, u64> {
        self.update(|count| count.checked_sub(amount))
    }

    /// Replaces the count by `change(count)` in one step, unless `change` returns `None`.
    fn update(&self, change: impl Fn(u64) -> Option<u64>) -> Result<u64, u64> {
        let mut old = self.get();
        loop {
            let Some(new) = change(old) else {
                return Err(old);
            };
            // The exchange succeeds only if the count is still the one that `change` has seen.
            match self.count.compare_exchange_weak(old, new, SeqCst, SeqCst) {
                Ok(_) => return Ok(new),
                // Another thread came first, or the weak exchange failed spuriously. Try again.
                Err(current) => old = current,
            }
        }
    }
}

/// An example: five threads compete for three seats.
pub fn main() {
    let seats = &Counter::new(3);
    std::thread::scope(|scope| {
        for guest in 1..=5 {
            scope.spawn(move || match seats.add(1) {
                Ok(seat) => println!("guest {guest} gets seat {seat}"),
                Err(taken) => println!("guest {guest} finds all {taken} seats taken"),
            });
        }
    });
    assert_eq!(seats.get(), 3);
    assert_eq!(seats.subtract(1), Ok(2));
}
