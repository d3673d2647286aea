//! The mutex with the data that it protects.

use std::fmt;
use std::time::Duration;

use super::guard::show;
use super::{MutexGuard, RawMutex};
use crate::sync::{self, UnsafeCell};

/// A mutual exclusion lock that lets one thread at a time access its data.
///
/// ```
/// static COUNT: bisim::lock::Mutex<u32> = bisim::lock::Mutex::new(0);
///
/// std::thread::scope(|scope| {
///     for _ in 0..4 {
///         scope.spawn(|| *COUNT.lock() += 1);
///     }
/// });
/// assert_eq!(*COUNT.lock(), 4);
/// ```
///
/// # Panics while the lock is held
///
/// A panic releases the lock without poisoning it, so the next owner sees the data as the panic
/// left it. If an invariant spans several updates, either preserve it at each update, or mark the
/// data as inconsistent until the last one.
///
/// # Limits
///
/// The mutex is not fair. A thread that locks it while already holding it deadlocks.
///
/// # Threads
///
/// `Mutex<T>` is `Send` and `Sync` if `T` is `Send`. A mutex does not make data shareable that
/// cannot leave its thread:
///
/// ```compile_fail,E0277
/// fn share<T: Sync>(_: T) {}
/// share(bisim::lock::Mutex::new(std::rc::Rc::new(0)));
/// ```
#[derive(Default)]
pub struct Mutex<T: ?Sized> {
    pub(super) raw: RawMutex,
    pub(super) data: UnsafeCell<T>,
}

// SAFETY: sending the mutex sends the data, and nothing else in it is bound to a thread.
unsafe impl<T: ?Sized + Send> Send for Mutex<T> {}
// SAFETY: a thread accesses the data of a shared mutex only while it holds the lock. So accesses
// are exclusive (model: "mutual exclusion"), and each happens after the previous one (the lock's
// Release and Acquire). This amounts to sending the data between threads, so `T: Send` is enough.
unsafe impl<T: ?Sized + Send> Sync for Mutex<T> {}

impl<T> Mutex<T> {
    sync::constructor! {
        /// Creates an unlocked mutex that holds `data`.
        pub fn new(data: T) -> Self {
            Self { raw: RawMutex::new(), data: UnsafeCell::new(data) }
        }
    }

    /// Consumes the mutex and returns its data.
    pub fn into_inner(self) -> T {
        self.data.into_inner()
    }
}

impl<T: ?Sized> Mutex<T> {
    /// Acquires the lock, blocking until it is available.
    #[inline]
    pub fn lock(&self) -> MutexGuard<'_, T> {
        self.raw.lock();
        MutexGuard::new(self)
    }

    /// Tries to acquire the lock without blocking. Returns `None` if it is held.
    #[inline]
    #[must_use = "the lock is released at once if the guard is not kept"]
    pub fn try_lock(&self) -> Option<MutexGuard<'_, T>> {
        self.raw.try_lock().then(|| MutexGuard::new(self))
    }

    /// Tries to acquire the lock, blocking for at most `timeout`. Returns `None` on timeout.
    ///
    /// A zero timeout acts like [`try_lock`](Self::try_lock). A timeout that overflows the clock
    /// never expires.
    ///
    /// # Examples
    /// ```
    /// let mutex = bisim::lock::Mutex::new(0);
    /// let timeout = std::time::Duration::from_millis(1);
    ///
    /// let guard = mutex.lock();
    /// assert!(mutex.try_lock_for(timeout).is_none());
    /// drop(guard);
    /// assert!(mutex.try_lock_for(timeout).is_some());
    /// ```
    #[inline]
    #[must_use = "the lock is released at once if the guard is not kept"]
    pub fn try_lock_for(&self, timeout: Duration) -> Option<MutexGuard<'_, T>> {
        self.raw.try_lock_for(timeout).then(|| MutexGuard::new(self))
    }

    /// Returns a mutable reference to the data without locking: `&mut self` guarantees exclusive
    /// access.
    pub fn get_mut(&mut self) -> &mut T {
        // SAFETY: the mutex is borrowed mutably, so no guard and no other reference to the data
        // exists for as long as the result lives.
        self.data.with_mut(|data| unsafe { &mut *data })
    }
}

impl<T> From<T> for Mutex<T> {
    fn from(data: T) -> Self {
        Self::new(data)
    }
}

/// Prints the data if the lock is free, and `<locked>` otherwise. Never blocks.
impl<T: ?Sized + fmt::Debug> fmt::Debug for Mutex<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        show(f, "Mutex", self.try_lock())
    }
}

#[cfg(all(test, not(any(model_loom, model_shuttle))))]
mod tests {
    use std::panic::{AssertUnwindSafe, catch_unwind};
    use std::time::Duration;

    use super::Mutex;

    #[test]
    fn a_taken_lock_is_refused_and_a_freed_one_is_not() {
        let mut mutex = Mutex::from(1);
        let guard = mutex.lock();
        assert!(mutex.try_lock().is_none());
        assert!(mutex.try_lock_for(Duration::from_millis(5)).is_none());
        assert_eq!(format!("{mutex:?}"), "Mutex { data: <locked> }");
        drop(guard);
        *mutex.try_lock().unwrap() += 1;
        *mutex.try_lock_for(Duration::MAX).unwrap() += 1;
        assert_eq!(format!("{mutex:?}"), "Mutex { data: 3 }");
        *mutex.get_mut() += 1;
        assert_eq!(mutex.into_inner(), 4);
    }

    #[test]
    fn a_panic_frees_the_lock_and_does_not_poison() {
        let mutex = Mutex::new(0);
        let panicked = catch_unwind(AssertUnwindSafe(|| {
            let mut guard = mutex.lock();
            *guard = 7;
            panic!("under the lock");
        }));
        assert!(panicked.is_err());
        assert_eq!(mutex.try_lock().as_deref(), Some(&7));
    }

    #[test]
    fn data_without_a_size_can_be_locked() {
        let mutex: &Mutex<[u8]> = &Mutex::new([1, 2, 3]);
        mutex.lock()[1] = 5;
        assert_eq!(*mutex.lock(), [1, 5, 3]);
    }
}
