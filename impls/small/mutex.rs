//! A mutex that lets waiting threads sleep.
//!
//! [`Mutex::lock`] returns a guard, which gives access to the value and unlocks when it is dropped.
//! The algorithm is from Drepper, "Futexes Are Tricky", and Bos, "Rust Atomics and Locks".
//!
//! This file needs the crate `atomic-wait`. It is not fair, and it leaves out spinning, timeouts
//! and poisoning. The full version is `bisim::lock::Mutex`.

use std::cell::UnsafeCell;
use std::marker::PhantomData;
use std::ops::{Deref, DerefMut};
use std::sync::atomic::AtomicU32;
use std::sync::atomic::Ordering::{Acquire, Relaxed, Release};

/// No thread holds the lock.
const UNLOCKED: u32 = 0;
/// A thread holds the lock, and need not wake another one when it unlocks.
const LOCKED: u32 = 1;
/// A thread holds the lock, and other threads may be asleep.
const CONTENDED: u32 = 2;

/// A value that only one thread at a time can access.
pub struct Mutex<T> {
    state: AtomicU32,
    value: UnsafeCell<T>,
}

// SAFETY: Threads take turns with the value and never share it, so `T: Send` is enough.
unsafe impl<T: Send> Sync for Mutex<T> {}

impl<T> Mutex<T> {
    /// Creates an unlocked mutex.
    pub const fn new(value: T) -> Self {
        Self { state: AtomicU32::new(UNLOCKED), value: UnsafeCell::new(value) }
    }

    /// Takes the lock if it is free.
    pub fn try_lock(&self) -> Option<Guard<'_, T>> {
        self.state.compare_exchange(UNLOCKED, LOCKED, Acquire, Relaxed).ok()?;
        Some(Guard { mutex: self, access: PhantomData })
    }

    /// Takes the lock, and sleeps until that is possible. Deadlocks if this thread holds it.
    pub fn lock(&self) -> Guard<'_, T> {
        if let Some(guard) = self.try_lock() {
            return guard;
        }
        // The swap tells the holder to wake a thread, or takes the lock if it has become free.
        // The state is CONTENDED even then, because other threads may still be asleep.
        while self.state.swap(CONTENDED, Acquire) != UNLOCKED {
            // Sleeps only if the state is still CONTENDED, so no unlock can slip in unnoticed.
            atomic_wait::wait(&self.state, CONTENDED);
        }
        Guard { mutex: self, access: PhantomData }
    }
}

/// Gives access to the value of a locked [`Mutex`]. Dropping the guard unlocks the mutex.
#[must_use = "the mutex unlocks as soon as the guard is dropped"]
pub struct Guard<'a, T> {
    mutex: &'a Mutex<T>,
    /// Lets threads share the guard only if they may share a `T`.
    access: PhantomData<&'a mut T>,
}

impl<T> Drop for Guard<'_, T> {
    fn drop(&mut self) {
        // Release pairs with the Acquire of the next holder, which then sees this thread's writes.
        if self.mutex.state.swap(UNLOCKED, Release) == CONTENDED {
            atomic_wait::wake_one(&self.mutex.state);
        }
    }
}

impl<T> Deref for Guard<'_, T> {
    type Target = T;

    fn deref(&self) -> &T {
        // SAFETY: A mutex has at most one guard, and the result borrows that guard.
        unsafe { &*self.mutex.value.get() }
    }
}

impl<T> DerefMut for Guard<'_, T> {
    fn deref_mut(&mut self) -> &mut T {
        // SAFETY: A mutex has at most one guard, and the result borrows that guard exclusively.
        unsafe { &mut *self.mutex.value.get() }
    }
}

/// An example: four threads add to one number.
pub fn main() {
    let total = Mutex::new(0);
    std::thread::scope(|scope| {
        for _ in 0..4 {
            scope.spawn(|| *total.lock() += 1);
        }
    });
    println!("the total is {}", *total.lock());
}
