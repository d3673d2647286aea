//! The readers-writer lock with the data that it protects.

use std::fmt;
use std::time::Duration;

use super::guard::show;
use super::{RawRwLock, RwLockReadGuard, RwLockWriteGuard};
use crate::sync::{self, UnsafeCell};

/// A readers-writer lock that lets many readers or one writer access its data at a time.
///
/// ```
/// static NAMES: bisim::lock::RwLock<Vec<&str>> = bisim::lock::RwLock::new(Vec::new());
///
/// NAMES.write().push("Ada");
/// std::thread::scope(|scope| {
///     for _ in 0..4 {
///         scope.spawn(|| assert_eq!(NAMES.read().len(), 1));
///     }
/// });
/// ```
///
/// # Fairness
///
/// The lock prefers writers. A writer that finds the lock held counts itself as waiting, before it
/// spins or sleeps. From that moment no reader acquires the lock until the writer has had it or has
/// timed out, so a stream of readers cannot starve it. In exchange, a stream of writers can starve
/// readers. There is no order among writers or among readers, so a writer that keeps locking again
/// can also starve another writer.
///
/// So the lock is not linearizable while a writer waits: [`try_read`](Self::try_read) can fail
/// because of a writer that then times out, and never holds the lock.
///
/// # Do not read twice
///
/// A thread that holds a read lock must not call [`read`](Self::read) again. If a writer starts to
/// wait in between, the second call waits for the writer while the writer waits for the first
/// guard, which is a deadlock. [`try_read`](Self::try_read) and
/// [`try_read_for`](Self::try_read_for) fail instead. A thread that holds the write lock also
/// deadlocks if it calls `read` or `write`.
///
/// # Panics while the lock is held
///
/// A panic releases the lock without poisoning it; see [`Mutex`](super::Mutex).
///
/// # Threads
///
/// `RwLock<T>` is `Sync` only if `T` is both `Send` and `Sync`. Unlike a mutex, it needs `T: Sync`
/// because its readers access the data concurrently:
///
/// ```compile_fail,E0277
/// fn share<T: Sync>(_: T) {}
/// share(bisim::lock::RwLock::new(std::cell::Cell::new(0)));
/// ```
#[derive(Default)]
pub struct RwLock<T: ?Sized> {
    pub(super) raw: RawRwLock,
    pub(super) data: UnsafeCell<T>,
}

// SAFETY: sending the lock sends the data, and nothing else in it is bound to a thread.
unsafe impl<T: ?Sized + Send> Send for RwLock<T> {}
// SAFETY: a thread accesses the data of a shared lock either as one of several readers, which needs
// `T: Sync`, or as the only writer, which amounts to sending the data and needs `T: Send` (model:
// "mutual exclusion").
unsafe impl<T: ?Sized + Send + Sync> Sync for RwLock<T> {}

impl<T> RwLock<T> {
    sync::constructor! {
        /// Creates an unlocked readers-writer lock that holds `data`.
        pub fn new(data: T) -> Self {
            Self { raw: RawRwLock::new(), data: UnsafeCell::new(data) }
        }
    }

    /// Consumes the lock and returns its data.
    pub fn into_inner(self) -> T {
        self.data.into_inner()
    }
}

impl<T: ?Sized> RwLock<T> {
    /// Acquires a read lock, blocking while a writer holds the lock or is waiting for it.
    #[inline]
    pub fn read(&self) -> RwLockReadGuard<'_, T> {
        self.raw.read();
        RwLockReadGuard::new(self)
    }

    /// Tries to acquire a read lock without blocking. Returns `None` if a writer holds the lock or
    /// is waiting for it.
    #[inline]
    #[must_use = "the lock is released at once if the guard is not kept"]
    pub fn try_read(&self) -> Option<RwLockReadGuard<'_, T>> {
        self.raw.try_read().then(|| RwLockReadGuard::new(self))
    }

    /// Tries to acquire a read lock, blocking for at most `timeout`. Returns `None` on timeout.
    ///
    /// A zero timeout acts like [`try_read`](Self::try_read). A timeout that overflows the clock
    /// never expires.
    #[inline]
    #[must_use = "the lock is released at once if the guard is not kept"]
    pub fn try_read_for(&self, timeout: Duration) -> Option<RwLockReadGuard<'_, T>> {
        self.raw.try_read_for(timeout).then(|| RwLockReadGuard::new(self))
    }

    /// Acquires the write lock, blocking while any thread holds the lock.
    #[inline]
    pub fn write(&self) -> RwLockWriteGuard<'_, T> {
        self.raw.write();
        RwLockWriteGuard::new(self)
    }

    /// Tries to acquire the write lock without blocking. Returns `None` if any thread holds the
    /// lock. It may overtake waiting writers.
    ///
    /// # Examples
    /// ```
    /// let lock = bisim::lock::RwLock::new(1);
    /// let reader = lock.read();
    /// // A read lock cannot be upgraded. Release it first.
    /// assert!(lock.try_write().is_none());
    /// drop(reader);
    /// *lock.try_write().expect("the lock is free") += 1;
    /// assert_eq!(*lock.read(), 2);
    /// ```
    #[inline]
    #[must_use = "the lock is released at once if the guard is not kept"]
    pub fn try_write(&self) -> Option<RwLockWriteGuard<'_, T>> {
        self.raw.try_write().then(|| RwLockWriteGuard::new(self))
    }

    /// Tries to acquire the write lock, blocking for at most `timeout`. Returns `None` on timeout.
    /// See [`try_read_for`](Self::try_read_for) for zero and very long timeouts.
    #[inline]
    #[must_use = "the lock is released at once if the guard is not kept"]
    pub fn try_write_for(&self, timeout: Duration) -> Option<RwLockWriteGuard<'_, T>> {
        self.raw.try_write_for(timeout).then(|| RwLockWriteGuard::new(self))
    }

    /// Returns a mutable reference to the data without locking: `&mut self` guarantees exclusive
    /// access.
    pub fn get_mut(&mut self) -> &mut T {
        // SAFETY: the lock is borrowed mutably, so no guard and no other reference to the data
        // exists for as long as the result lives.
        self.data.with_mut(|data| unsafe { &mut *data })
    }
}

impl<T> From<T> for RwLock<T> {
    fn from(data: T) -> Self {
        Self::new(data)
    }
}

/// Prints the data if a read lock is available, and `<locked>` otherwise. Never blocks.
impl<T: ?Sized + fmt::Debug> fmt::Debug for RwLock<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        show(f, "RwLock", self.try_read())
    }
}

#[cfg(all(test, not(any(model_loom, model_shuttle))))]
mod tests {
    use std::panic::{AssertUnwindSafe, catch_unwind};
    use std::sync::atomic::{AtomicBool, Ordering};
    use std::thread;
    use std::time::Duration;

    use super::RwLock;
    use crate::sync::watchdog::watched;

    #[test]
    fn readers_share_and_a_writer_does_not() {
        let mut lock = RwLock::from(1);
        let (one, other) = (lock.read(), lock.try_read().unwrap());
        assert_eq!(*one + *other, 2);
        assert!(lock.try_write().is_none());
        assert!(lock.try_write_for(Duration::from_millis(5)).is_none());
        assert!(lock.try_write_for(Duration::ZERO).is_none());
        drop((one, other));
        let mut writer = lock.try_write().unwrap();
        *writer += 1;
        assert!(lock.try_read().is_none() && lock.try_write().is_none());
        assert!(lock.try_read_for(Duration::from_millis(5)).is_none());
        assert!(lock.try_read_for(Duration::ZERO).is_none());
        assert_eq!(format!("{lock:?}"), "RwLock { data: <locked> }");
        drop(writer);
        *lock.try_write_for(Duration::MAX).unwrap() += 1;
        assert_eq!(lock.try_read_for(Duration::MAX).as_deref(), Some(&3));
        assert_eq!(format!("{lock:?}"), "RwLock { data: 3 }");
        *lock.get_mut() += 1;
        assert_eq!(lock.into_inner(), 4);
    }

    #[test]
    fn a_writer_that_waits_keeps_later_readers_out_until_it_gives_up() {
        watched(|| {
            let lock = RwLock::new(0);
            let begun = AtomicBool::new(false);
            let first = lock.read();
            thread::scope(|scope| {
                let writer = scope.spawn(|| {
                    begun.store(true, Ordering::Release);
                    lock.try_write_for(Duration::from_millis(200)).is_some()
                });
                while !begun.load(Ordering::Acquire) || lock.try_read().is_some() {
                    thread::yield_now();
                }
                // The writer waits: a second read on this thread would wait for it for ever. The
                // timed form says so instead.
                assert!(lock.try_read_for(Duration::from_millis(1)).is_none());
                // A reader that waits for as long as it takes enters when the writer gives up.
                let reader = scope.spawn(|| *lock.read());
                assert!(!writer.join().unwrap());
                assert_eq!(reader.join().unwrap(), 0);
            });
            drop(first);
            assert!(lock.try_write().is_some());
        });
    }

    #[test]
    fn a_panic_leaves_the_lock_and_does_not_poison() {
        let lock = RwLock::new(0);
        let panicked = catch_unwind(AssertUnwindSafe(|| {
            let mut guard = lock.write();
            *guard = 7;
            panic!("while it writes");
        }));
        assert!(panicked.is_err());
        let panicked = catch_unwind(AssertUnwindSafe(|| {
            let _guard = lock.read();
            panic!("while it reads");
        }));
        assert!(panicked.is_err());
        assert_eq!(lock.try_write().as_deref(), Some(&7));
    }
}
