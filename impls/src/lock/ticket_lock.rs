//! The ticket lock, a spin lock that serves threads in FIFO order.

use std::fmt;
use std::marker::PhantomData;
use std::ops::{Deref, DerefMut};

use super::expect_taken;
use super::guard::show;
use crate::sync::Ordering::{Acquire, Relaxed, Release};
use crate::sync::{self, AtomicWide, UnsafeCell, Wide};

/// A FIFO spin lock that holds no data.
///
/// A thread draws a ticket and waits until that ticket is served. Tickets have 64 bits, so none is
/// drawn twice in practice: at one ticket per nanosecond, they last for 584 years.
///
/// Source: Mellor-Crummey and Scott, "Algorithms for Scalable Synchronization on Shared-Memory
/// Multiprocessors", ACM TOCS 9(1), 1991, section 2.2; the idea is in Reed and Kanodia 1979.
///
/// # Memory orderings
///
/// | where | ordering | pairs with | when it is relaxed |
/// |---|---|---|---|
/// | the load in `lock` | Acquire | the Release in `unlock` | a race on the data |
/// | the load in `try_lock` | Acquire | the Release in `unlock` | a race on the data |
/// | `unlock` | Release | the Acquire of the next owner | a race on the data |
/// | all others | Relaxed | nothing: drawing a ticket gives no access to the data | |
///
/// `bisim conform ticket-lock --weaken` relaxes each of them in turn.
#[derive(Debug)]
pub struct RawTicketLock {
    /// The next ticket to draw. It never returns to an earlier value, which `try_draw` relies on.
    next: AtomicWide,
    /// The owner's ticket, or `next` if the lock is free. It is never ahead of `next`.
    serving: AtomicWide,
}

impl RawTicketLock {
    sync::constructor! {
        /// Creates an unlocked ticket lock.
        pub fn new() -> Self {
            Self { next: AtomicWide::new(0), serving: AtomicWide::new(0) }
        }
    }

    /// Acquires the lock: draws a ticket, then spins or yields until that ticket is served.
    #[inline]
    pub fn lock(&self) {
        let ticket = self.next.fetch_add(1, Relaxed);
        // Acquire: pairs with the Release in `unlock`.
        let ahead = || ticket.wrapping_sub(self.serving.load(Acquire));
        while let threads @ 1.. = ahead() {
            // Only the next in line spins. Other threads ahead of this one may need this core.
            if threads > 1 || !sync::spin_until(|| ahead() == 0) {
                sync::yield_now();
            }
        }
    }

    /// Tries to acquire the lock without waiting. Returns `true` on success.
    #[inline]
    #[must_use = "the lock is held only if this returns `true`"]
    pub fn try_lock(&self) -> bool {
        // Acquire: pairs with the Release in `unlock`.
        self.try_draw(self.serving.load(Acquire))
    }

    /// Draws the ticket `serving` if it is still the next ticket, and returns whether it did.
    /// `serving` may be stale, but on success no thread has drawn since, so the lock was free.
    #[inline]
    fn try_draw(&self, serving: Wide) -> bool {
        self.next.compare_exchange(serving, serving.wrapping_add(1), Relaxed, Relaxed).is_ok()
    }

    /// Returns whether a thread has the lock at this moment, or waits for it.
    #[inline]
    pub fn is_locked(&self) -> bool {
        self.serving.load(Relaxed) != self.next.load(Relaxed)
    }

    /// Releases the lock by serving the next ticket. The current thread must hold the lock.
    ///
    /// Unlocking a free lock skips a ticket, so the thread that draws it and all later threads wait
    /// forever. A debug build panics instead.
    #[inline]
    pub fn unlock(&self) {
        expect_taken(|| self.is_locked());
        // Only the holder writes `serving`, so no write falls between this load and the store.
        let served = self.serving.load(Relaxed);
        // Release: pairs with the Acquire of the next owner.
        self.serving.store(served.wrapping_add(1), Release);
    }
}

impl Default for RawTicketLock {
    fn default() -> Self {
        Self::new()
    }
}

/// A fair spin lock: threads get exclusive access to its data in the order of their tickets.
///
/// Drawing a ticket is the first step of [`lock`](Self::lock). From that moment no thread overtakes
/// the caller.
///
/// ```
/// let lock = bisim::lock::TicketLock::new(1);
/// *lock.lock() += 1;
/// assert_eq!(lock.try_lock().as_deref(), Some(&2));
/// ```
///
/// # When to use it
///
/// Use it if threads must be served in FIFO order and there are no more of them than cores. With
/// more threads than cores, the next thread in line may not be running, and no other thread may
/// overtake it. The others waste CPU time until it is scheduled. Beside other busy processes,
/// each turn can then take a whole time slice. On such a machine, use
/// [`Permits::new(1)`](super::Permits::new), which keeps the same order but lets its waiters sleep.
/// It holds no data, so lock a [`Mutex`](super::Mutex) while you hold the permit.
///
/// To limit that cost, waiting threads yield, and only the next in line spins briefly first. A
/// thread that sleeps or is preempted while it holds the lock stalls all the others.
///
/// # Panics while the lock is held
///
/// A panic releases the lock without poisoning it; see [`Mutex`](super::Mutex).
#[derive(Default)]
pub struct TicketLock<T: ?Sized> {
    raw: RawTicketLock,
    data: UnsafeCell<T>,
}

// SAFETY: sending the lock sends the data, and nothing else in it is bound to a thread.
unsafe impl<T: ?Sized + Send> Send for TicketLock<T> {}
// SAFETY: a thread accesses the data of a shared lock only while its ticket is served. So accesses
// are exclusive (model: "mutual exclusion"), and each happens after the previous one (Release and
// Acquire). This amounts to sending the data between threads, so `T: Send` is enough.
unsafe impl<T: ?Sized + Send> Sync for TicketLock<T> {}

impl<T> TicketLock<T> {
    sync::constructor! {
        /// Creates an unlocked ticket lock that holds `data`.
        pub fn new(data: T) -> Self {
            Self { raw: RawTicketLock::new(), data: UnsafeCell::new(data) }
        }
    }

    /// Consumes the lock and returns its data.
    pub fn into_inner(self) -> T {
        self.data.into_inner()
    }
}

impl<T: ?Sized> TicketLock<T> {
    /// Acquires the lock, spinning or yielding until it is this thread's turn. Never sleeps.
    #[inline]
    pub fn lock(&self) -> TicketGuard<'_, T> {
        self.raw.lock();
        TicketGuard { lock: self, stays_on_its_thread: PhantomData }
    }

    /// Tries to acquire the lock without waiting. Returns `None` if another thread holds it or is
    /// waiting for it.
    #[inline]
    #[must_use = "the lock is released at once if the guard is not kept"]
    pub fn try_lock(&self) -> Option<TicketGuard<'_, T>> {
        let guard = || TicketGuard { lock: self, stays_on_its_thread: PhantomData };
        self.raw.try_lock().then(guard)
    }

    /// Returns a mutable reference to the data without locking: `&mut self` guarantees exclusive
    /// access.
    ///
    /// ```
    /// let mut lock = bisim::lock::TicketLock::new(1);
    /// *lock.get_mut() += 1;
    /// assert_eq!(*lock.lock(), 2);
    /// ```
    pub fn get_mut(&mut self) -> &mut T {
        // SAFETY: the lock is borrowed mutably, so no guard and no other reference to the data
        // exists for as long as the result lives.
        self.data.with_mut(|data| unsafe { &mut *data })
    }
}

/// An RAII guard that gives access to the data of a [`TicketLock`]. Dropping it passes the lock to
/// the next thread in line, even during a panic. The guard is not `Send`.
#[must_use = "the lock is freed when the guard is dropped"]
pub struct TicketGuard<'a, T: ?Sized> {
    lock: &'a TicketLock<T>,
    stays_on_its_thread: PhantomData<*const ()>,
}

// SAFETY: another thread can only get a `&T` from a reference to a guard, which `T: Sync` allows.
unsafe impl<T: ?Sized + Sync> Sync for TicketGuard<'_, T> {}

impl<T: ?Sized> Deref for TicketGuard<'_, T> {
    type Target = T;

    #[inline]
    fn deref(&self) -> &T {
        // SAFETY: the guard's thread holds the lock (model: "mutual exclusion"), so no other guard
        // of this lock exists, and this one hands out `&mut T` only through `&mut self`.
        self.lock.data.with(|data| unsafe { &*data })
    }
}

impl<T: ?Sized> DerefMut for TicketGuard<'_, T> {
    #[inline]
    fn deref_mut(&mut self) -> &mut T {
        // SAFETY: as in `deref`. Also, `&mut self` proves that no other reference obtained through
        // this guard is alive.
        self.lock.data.with_mut(|data| unsafe { &mut *data })
    }
}

impl<T: ?Sized> Drop for TicketGuard<'_, T> {
    #[inline]
    fn drop(&mut self) {
        self.lock.raw.unlock();
    }
}

impl<T: ?Sized + fmt::Debug> fmt::Debug for TicketGuard<'_, T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        (**self).fmt(f)
    }
}

impl<T: ?Sized + fmt::Display> fmt::Display for TicketGuard<'_, T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        (**self).fmt(f)
    }
}

/// Prints the data if the lock is free, and `<locked>` otherwise. Never blocks.
impl<T: ?Sized + fmt::Debug> fmt::Debug for TicketLock<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        show(f, "TicketLock", self.try_lock())
    }
}

#[cfg(all(test, not(any(model_loom, model_shuttle))))]
mod tests {
    use std::panic::{AssertUnwindSafe, catch_unwind};

    use super::{RawTicketLock, Relaxed, TicketLock};
    use crate::sync::watchdog::watched;

    #[test]
    fn an_attempt_that_stalls_for_a_whole_word_of_turns_finds_the_lock_taken() {
        for turns in [u8::MAX.into(), u16::MAX.into(), u32::MAX] {
            let lock = RawTicketLock::new();
            let seen = lock.serving.load(Relaxed);
            // Other threads take the lock and free it so often, and then one of them keeps it.
            lock.next.fetch_add(turns.into(), Relaxed);
            lock.serving.fetch_add(turns.into(), Relaxed);
            lock.lock();
            assert!(!lock.try_draw(seen), "two owners after {turns} turns");
            lock.unlock();
            assert!(lock.try_lock() && !lock.try_lock());
        }
    }

    #[test]
    fn a_taken_lock_is_refused_and_a_panic_frees_it() {
        let lock = TicketLock::new(0);
        let guard = lock.lock();
        assert!(lock.try_lock().is_none());
        assert_eq!(format!("{lock:?}"), "TicketLock { data: <locked> }");
        drop(guard);
        let panicked = catch_unwind(AssertUnwindSafe(|| {
            *lock.lock() = 7;
            let _guard = lock.lock();
            panic!("under the lock");
        }));
        assert!(panicked.is_err());
        assert_eq!(lock.try_lock().as_deref(), Some(&7));
        assert_eq!(lock.into_inner(), 7);
    }

    #[test]
    fn more_threads_than_cores_get_through() {
        watched(|| {
            let lock = TicketLock::new(0);
            std::thread::scope(|scope| {
                for _ in 0..8 {
                    scope.spawn(|| (0..500).for_each(|_| *lock.lock() += 1));
                }
            });
            assert_eq!(lock.into_inner(), 4_000);
        });
    }
}
