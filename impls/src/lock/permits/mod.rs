//! A weighted FIFO semaphore whose permits are RAII guards.

mod error;
mod guard;
mod raw;
#[cfg(all(test, not(any(model_loom, model_shuttle))))]
mod tests;

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

pub use error::AcquireError;
pub use guard::{OwnedPermitGuard, PermitGuard};

use crate::sync::{self, Deadline};
use raw::RawPermits;

/// A fair, weighted semaphore with a fixed number of permits. A thread can acquire several permits
/// at once, and holds them through an RAII guard.
///
/// ```
/// use bisim::lock::{AcquireError, Permits};
///
/// // At most 8 GiB of buffers exist at a time.
/// static MEMORY: Permits = Permits::new(8 << 30);
///
/// let buffer = MEMORY.acquire(6 << 30)?;
/// assert_eq!(MEMORY.try_acquire(4 << 30).err(), Some(AcquireError::Unavailable));
/// drop(buffer);
/// assert_eq!(MEMORY.available(), 8 << 30);
/// # Ok::<(), AcquireError>(())
/// ```
///
/// # Order
///
/// A blocking request that cannot be granted joins a FIFO queue, before it spins or sleeps for the
/// permits. From that moment no later request overtakes it: only the request at the head of the
/// queue can get permits. So small requests cannot starve a large one, but they may wait behind it
/// even though enough permits are free for them. The queue is behind a [`Mutex`](super::Mutex), so
/// requests that compete for that mutex may join in any order.
///
/// So the calls are not linearizable while a request is queued: [`try_acquire`](Self::try_acquire)
/// can fail although enough permits are free.
///
/// A thread that holds permits and waits for more can therefore deadlock with another waiter.
/// Acquire all the permits that you need in one request.
///
/// # Edge cases
///
/// | case | result |
/// |---|---|
/// | a request for no permits | an empty guard at once, also while others wait |
/// | a request above the total | [`AcquireError::AboveTotal`] at once, from every call |
/// | a total of 0, or of `u64::MAX` | allowed, as is every total between them |
/// | a zero timeout | the permits if they are available at once, else [`AcquireError::Timeout`] |
/// | a timeout that overflows the clock, such as `Duration::MAX` | no timeout |
/// | a holder panics | its guard returns the permits, and nothing is poisoned |
///
/// # Memory orderings
///
/// Releasing a permit happens before the return of the call that acquires it next.
///
/// | where | ordering | pairs with | if it is relaxed |
/// |---|---|---|---|
/// | `Eventcount::advance` | Release | the Acquire in `read` | loom: a race on the data |
/// | `Eventcount::read` | Acquire | the Release in `advance` | loom: the same |
///
/// These two order a grant before its waiter's next step, and `bisim conform permits --weaken`
/// relaxes each in turn. A [`Mutex`](super::Mutex) orders all other steps.
///
/// Sources: Dijkstra, "Cooperating Sequential Processes" (EWD 123), 1965; Go's
/// `golang.org/x/sync/semaphore` for the weights and the order.
pub struct Permits {
    total: u64,
    raw: RawPermits,
}

impl Permits {
    sync::constructor! {
        /// Creates a semaphore with `total` permits, all free.
        pub fn new(total: u64) -> Self {
            Self { total, raw: RawPermits::new(total) }
        }
    }

    /// Returns the total number of permits, free or held.
    pub fn total(&self) -> u64 {
        self.total
    }

    /// Returns the number of permits that are currently free. A queued request may have priority
    /// for them.
    pub fn available(&self) -> u64 {
        self.raw.free()
    }

    /// Acquires `count` permits, blocking until they are available.
    ///
    /// # Errors
    /// Returns [`AcquireError::AboveTotal`] if `count` exceeds the total.
    #[inline]
    pub fn acquire(&self, count: u64) -> Result<PermitGuard<'_>, AcquireError> {
        self.acquire_within(count, None)
    }

    /// Acquires `count` permits if they are free and no request is queued. Does not wait for
    /// permits.
    ///
    /// # Errors
    /// [`AcquireError::Unavailable`] or [`AcquireError::AboveTotal`].
    #[inline]
    pub fn try_acquire(&self, count: u64) -> Result<PermitGuard<'_>, AcquireError> {
        if count > self.total {
            Err(AcquireError::AboveTotal { requested: count, total: self.total })
        } else if count == 0 || self.raw.try_take(count) {
            Ok(PermitGuard::new(self, count))
        } else {
            Err(AcquireError::Unavailable)
        }
    }

    /// Acquires `count` permits, blocking for at most `timeout`. A request that times out holds no
    /// permits, and no longer delays the requests behind it.
    ///
    /// ```
    /// use bisim::lock::{AcquireError, Permits};
    ///
    /// let (permits, timeout) = (Permits::new(3), std::time::Duration::from_millis(1));
    /// let _held = permits.acquire(2)?;
    /// assert_eq!(permits.acquire_for(2, timeout).err(), Some(AcquireError::Timeout));
    /// assert_eq!(permits.available(), 1);
    /// # Ok::<(), AcquireError>(())
    /// ```
    ///
    /// # Errors
    /// [`AcquireError::Timeout`] or [`AcquireError::AboveTotal`].
    #[inline]
    pub fn acquire_for(
        &self,
        count: u64,
        timeout: Duration,
    ) -> Result<PermitGuard<'_>, AcquireError> {
        self.acquire_within(count, Some(timeout))
    }

    /// Like [`acquire`](Self::acquire), but the guard holds an [`Arc`] instead of a borrow.
    ///
    /// ```
    /// let permits = std::sync::Arc::new(bisim::lock::Permits::new(3));
    /// let guard = permits.acquire_owned(2)?;
    /// std::thread::spawn(move || drop(guard));
    /// assert_eq!(permits.acquire(3)?.count(), 3);
    /// # Ok::<(), bisim::lock::AcquireError>(())
    /// ```
    ///
    /// # Errors
    /// [`AcquireError::AboveTotal`].
    pub fn acquire_owned(self: &Arc<Self>, count: u64) -> Result<OwnedPermitGuard, AcquireError> {
        self.acquire(count).map(|guard| OwnedPermitGuard::new(self, guard))
    }

    /// Like [`try_acquire`](Self::try_acquire), but the guard holds an [`Arc`] instead of a borrow.
    ///
    /// # Errors
    /// [`AcquireError::Unavailable`] or [`AcquireError::AboveTotal`].
    pub fn try_acquire_owned(
        self: &Arc<Self>,
        count: u64,
    ) -> Result<OwnedPermitGuard, AcquireError> {
        self.try_acquire(count).map(|guard| OwnedPermitGuard::new(self, guard))
    }

    /// Like [`acquire_for`](Self::acquire_for), but the guard holds an [`Arc`] instead of a borrow.
    ///
    /// # Errors
    /// [`AcquireError::Timeout`] or [`AcquireError::AboveTotal`].
    pub fn acquire_owned_for(
        self: &Arc<Self>,
        count: u64,
        timeout: Duration,
    ) -> Result<OwnedPermitGuard, AcquireError> {
        self.acquire_for(count, timeout).map(|guard| OwnedPermitGuard::new(self, guard))
    }

    /// Acquires `count` permits, blocking for at most `timeout` if there is one.
    #[inline]
    fn acquire_within(
        &self,
        count: u64,
        timeout: Option<Duration>,
    ) -> Result<PermitGuard<'_>, AcquireError> {
        match self.try_acquire(count) {
            Err(AcquireError::Unavailable) => {
                let taken = timeout != Some(Duration::ZERO)
                    && self.raw.wait(count, timeout.map_or(Deadline::NEVER, Deadline::after));
                taken.then(|| PermitGuard::new(self, count)).ok_or(AcquireError::Timeout)
            }
            decided => decided,
        }
    }
}

impl fmt::Debug for Permits {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (total, available) = (self.total(), self.available());
        f.debug_struct("Permits").field("total", &total).field("available", &available).finish()
    }
}
