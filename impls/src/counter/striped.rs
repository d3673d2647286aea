//! A counter that is split into stripes, which a read adds up.

use crate::sync::Ordering::Relaxed;
use crate::sync::{self, AtomicU64};

/// The number of stripes: enough for a few cores, and few enough to sum quickly.
const STRIPES: usize = sync::production_or_explored(16, 2) as usize;

/// A counter that is spread over several cache lines, so that concurrent additions rarely contend.
///
/// # What a sum guarantees
///
/// [`sum`](Self::sum) reads the stripes one at a time, while other threads may add. It counts every
/// addition that happened before the call, counts none twice, and may count any subset of the
/// concurrent ones. So the sum may be a value that the counter never had. Without concurrent
/// additions, it is exact.
///
/// All operations are `Relaxed`. An addition therefore happens before a read only if something else
/// orders them, such as program order, a thread join or a lock.
///
/// Source: `LongAdder` in Java's `java.util.concurrent.atomic` (Doug Lea). Here each thread keeps
/// the stripe that it was first given.
///
/// ```
/// static HITS: bisim::counter::StripedCounter = bisim::counter::StripedCounter::new();
///
/// std::thread::scope(|scope| {
///     for _ in 0..4 {
///         scope.spawn(|| (0..100).for_each(|_| HITS.add(1)));
///     }
/// });
/// assert_eq!(HITS.sum(), 400);
/// ```
#[derive(Debug)]
pub struct StripedCounter {
    stripes: [Stripe; STRIPES],
}

/// One partial count, aligned to two cache lines because processors fetch them in pairs.
#[derive(Debug)]
#[repr(align(128))]
struct Stripe(AtomicU64);

impl StripedCounter {
    /// Creates a counter at 0.
    #[cfg(not(any(model_loom, model_shuttle)))]
    pub const fn new() -> Self {
        Self { stripes: [const { Stripe(AtomicU64::new(0)) }; STRIPES] }
    }

    /// Creates a counter at 0.
    #[cfg(any(model_loom, model_shuttle))]
    pub fn new() -> Self {
        Self { stripes: std::array::from_fn(|_| Stripe(AtomicU64::new(0))) }
    }

    /// Adds `summand` to the current thread's stripe. The sum wraps around after 2⁶⁴ - 1.
    #[inline]
    pub fn add(&self, summand: u64) {
        self.stripes[place() % STRIPES].0.fetch_add(summand, Relaxed);
    }

    /// Returns the sum of all stripes. It is not an atomic snapshot, and so not linearizable; see
    /// [what a sum guarantees](Self#what-a-sum-guarantees).
    pub fn sum(&self) -> u64 {
        let values = self.stripes.iter().map(|stripe| stripe.0.load(Relaxed));
        values.fold(0, u64::wrapping_add)
    }
}

impl Default for StripedCounter {
    fn default() -> Self {
        Self::new()
    }
}

/// Returns the current thread's index. Threads get consecutive indices on their first call.
#[cfg(not(any(model_loom, model_shuttle)))]
#[inline]
fn place() -> usize {
    use std::cell::Cell;
    use std::sync::atomic::AtomicUsize;

    static THREADS: AtomicUsize = AtomicUsize::new(0);
    thread_local! {
        static PLACE: Cell<usize> = const { Cell::new(usize::MAX) };
    }
    PLACE.with(|place| {
        if place.get() == usize::MAX {
            // `usize::MAX` means unassigned: no process starts that many threads.
            place.set(THREADS.fetch_add(1, Relaxed));
        }
        place.get()
    })
}

/// Returns the current thread's number in the loom or shuttle execution.
#[cfg(any(model_loom, model_shuttle))]
fn place() -> usize {
    sync::probe::thread_number().unwrap_or(0)
}
