//! The production backend, which uses the standard library and the operating system.

#[cfg(all(target_os = "linux", not(portable_futex)))]
mod futex_linux;
// On Linux, only tests use the portable futex. With `--cfg portable_futex`, all of them do.
#[cfg(any(test, portable_futex, not(target_os = "linux")))]
mod futex_portable;
mod stack;

#[cfg(all(target_os = "linux", not(portable_futex)))]
use futex_linux as futex;
#[cfg(any(portable_futex, not(target_os = "linux")))]
use futex_portable as futex;

use std::cell::Cell;
use std::io;
use std::ptr;
use std::sync::atomic::Ordering;
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use super::Waited;
use crate::channel::Note;

#[cfg(test)]
pub use super::pauses::{spin_loop, yield_now};
pub(crate) use stack::{has_room, usual_stack, with_room};
pub use std::sync::atomic::{AtomicPtr, AtomicU32, AtomicU64, fence};
#[cfg(not(test))]
pub use std::{hint::spin_loop, thread::yield_now};

/// A cell that gives access to its value through a raw pointer.
///
/// Under loom, each call of `with` and `with_mut` is checked against those of other threads. Later
/// accesses through a reference from such a call are not. Under shuttle no access is checked.
#[derive(Debug, Default)]
pub struct UnsafeCell<T: ?Sized>(std::cell::UnsafeCell<T>);

impl<T> UnsafeCell<T> {
    /// Creates a cell that holds `value`.
    pub const fn new(value: T) -> Self {
        Self(std::cell::UnsafeCell::new(value))
    }

    /// Consumes the cell and returns its value.
    pub fn into_inner(self) -> T {
        self.0.into_inner()
    }
}

impl<T: ?Sized> UnsafeCell<T> {
    /// Calls `read` with a const pointer to the value.
    #[inline]
    pub fn with<R>(&self, read: impl FnOnce(*const T) -> R) -> R {
        read(self.0.get())
    }

    /// Calls `change` with a mutable pointer to the value.
    #[inline]
    pub fn with_mut<R>(&self, change: impl FnOnce(*mut T) -> R) -> R {
        change(self.0.get())
    }
}

/// The time at which a wait times out.
#[derive(Clone, Copy, Debug)]
pub struct Deadline(Option<Instant>);

impl Deadline {
    /// A deadline that never passes.
    pub const NEVER: Self = Self(None);

    /// Returns the deadline `timeout` from now, or [`NEVER`](Self::NEVER) if that overflows the
    /// clock.
    pub fn after(timeout: Duration) -> Self {
        Self(Instant::now().checked_add(timeout))
    }

    /// Returns whether this deadline never passes.
    pub(crate) fn is_never(self) -> bool {
        self.0.is_none()
    }

    /// Returns whether the deadline has passed.
    pub(crate) fn has_passed(self) -> bool {
        self.0.is_some_and(|end| end <= Instant::now())
    }

    /// Returns the time left until the deadline, or `None` if it never passes.
    fn remaining(self) -> Option<Duration> {
        self.0.map(|end| end.saturating_duration_since(Instant::now()))
    }
}

/// Sleeps if `word` equals `expected`, until woken or until `deadline`.
///
/// If the deadline has passed, returns [`Waited::Expired`] at once, whatever the word is. Otherwise
/// a caller could loop for as long as other threads keep changing the word. Those threads cannot
/// tell this from a sleep that timed out before their change.
pub fn wait(word: &AtomicU32, expected: u32, deadline: Deadline) -> Waited {
    if deadline.has_passed() {
        // The kernel would sleep even now, for its timer slack of about 50 µs.
        Waited::Expired
    } else if word.load(Ordering::Relaxed) != expected {
        Waited::Refused
    } else {
        #[cfg(test)]
        super::pauses::pause();
        futex::wait(word, expected, deadline)
    }
}

/// Wakes at least one of the threads that sleep on `word`, if there is one.
pub fn wake_one(word: &AtomicU32) {
    #[cfg(test)]
    super::watchdog::progress();
    futex::wake_one(word);
}

/// Wakes all threads that sleep on `word`.
pub fn wake_all(word: &AtomicU32) {
    #[cfg(test)]
    super::watchdog::progress();
    futex::wake_all(word);
}

/// Does nothing in production, and never calls the closure. Under loom and shuttle, this function
/// reports the step that a critical section performs.
#[inline]
pub(crate) fn note(_told: impl FnOnce() -> Note) {}

/// Does nothing in production. Under loom and shuttle, this function reports a step of a task.
#[inline]
pub(crate) fn note_task(_step: super::TaskStep) {}

/// Returns whether spin loops use their production limits, which is always `true` in this build.
#[inline]
pub(super) fn has_shipped_constants() -> bool {
    true
}

/// Returns a pseudorandom number below `bound`, for fair choices. It is not cryptographically
/// secure.
pub(crate) fn random_below(bound: usize) -> usize {
    // Take the upper half of the product, which is as uniform as 64 bits allow.
    ((u128::from(drawn()) * bound as u128) >> 64) as usize
}

/// Makes this thread's further random choices, such as those of a select, depend only on `seed`.
pub(crate) fn seed_thread(seed: u64) {
    STATE.set(mixed(seed));
}

/// The increment of the Weyl sequence. It is odd, so the state visits all 2⁶⁴ values.
const STEP: u64 = 0x9e37_79b9_7f4a_7c15;
static THREADS: AtomicU64 = AtomicU64::new(0);
thread_local! {
    // All threads use the same sequence, so each starts at a scrambled position. From adjacent
    // positions, each would repeat the numbers that another has just drawn.
    static STATE: Cell<u64> = Cell::new(mixed(THREADS.fetch_add(STEP, Ordering::Relaxed)));
}

/// Returns the next output of this thread's random number generator.
fn drawn() -> u64 {
    let state = STATE.get().wrapping_add(STEP);
    STATE.set(state);
    mixed(state)
}

/// Scrambles the bits of `number` with the SplitMix64 finalizer (Steele, Lea and Flood, "Fast
/// Splittable Pseudorandom Number Generators", 2014).
fn mixed(number: u64) -> u64 {
    let mixed = (number ^ number >> 30).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    let mixed = (mixed ^ mixed >> 27).wrapping_mul(0x94d0_49bb_1331_11eb);
    mixed ^ mixed >> 31
}

/// The ID of an operating system thread.
pub(crate) type ThreadId = thread::ThreadId;

/// Returns the ID of the current thread. A helper thread that `with_room` spawned to provide a new
/// stack returns the ID of the thread that it stands in for.
pub(crate) fn thread_id() -> ThreadId {
    NAME.get().unwrap_or_else(|| thread::current().id())
}

/// A handle to a spawned thread.
#[derive(Debug)]
pub(crate) struct Thread(JoinHandle<()>);

impl Thread {
    /// Spawns a thread called `name` that runs `body` on a stack of `stack` bytes.
    ///
    /// # Errors
    /// Fails if the operating system cannot create the thread or its stack.
    pub(crate) fn start(
        name: String,
        stack: usize,
        body: impl FnOnce() + Send + 'static,
    ) -> io::Result<Self> {
        let body = move || {
            stack::begin(stack);
            body();
        };
        stack::with_stack(stack).name(name).spawn(body).map(Self)
    }

    /// Waits for the thread to finish, and ignores whether it panicked.
    pub(crate) fn join(self) {
        drop(self.0.join());
    }
}

thread_local! {
    static LOCAL: Cell<*const ()> = const { Cell::new(ptr::null()) };
    static NAME: Cell<Option<ThreadId>> = const { Cell::new(None) };
}

/// Returns the thread-local pointer. Returns null if none is set, or if the thread's local storage
/// has been destroyed.
#[inline]
pub(crate) fn local() -> *const () {
    LOCAL.try_with(Cell::get).unwrap_or(ptr::null())
}

/// Stores a thread-local pointer, by which an executor's thread finds its own worker.
///
/// # Safety
/// Whenever this thread uses an executor, the pointer must be null or point to its live worker.
#[expect(unsafe_code, reason = "the executor dereferences the pointer")]
pub(crate) unsafe fn set_local(pointer: *const ()) {
    LOCAL.set(pointer);
}

#[cfg(test)]
mod tests {
    use std::collections::HashSet;
    use std::thread;
    use std::time::{Duration, Instant};

    use super::{AtomicU32, Deadline, Ordering, drawn, futex, futex_portable, wait};
    use crate::sync::Waited;
    use crate::sync::watchdog::watched;

    /// The `wait` and the `wake_all` of a futex.
    type Futex = (fn(&AtomicU32, u32, Deadline) -> Waited, fn(&AtomicU32));

    const FUTEXES: [Futex; 2] =
        [(futex::wait, futex::wake_all), (futex_portable::wait, futex_portable::wake_all)];

    #[test]
    fn a_futex_waits_for_the_seconds_of_a_timeout_and_for_their_fraction() {
        watched(|| {
            for (wait, _) in FUTEXES {
                let (start, timeout) = (Instant::now(), Duration::from_millis(1_100));
                let (word, deadline) = (AtomicU32::new(0), Deadline::after(timeout));
                while wait(&word, 0, deadline) != Waited::Expired {}
                assert!(start.elapsed() >= timeout, "{:?}", start.elapsed());
            }
        });
    }

    #[test]
    fn a_futex_sleeps_through_a_huge_timeout_until_it_is_woken() {
        // The first two overflow 32 bits of seconds, and the third 64 bits of nanoseconds.
        let timeouts = [1 << 31, 1 << 32, 1 << 55, 1 << 62, u64::MAX].map(Duration::from_secs);
        for (timeout, (wait, wake_all)) in
            timeouts.into_iter().flat_map(|it| FUTEXES.map(|futex| (it, futex)))
        {
            watched(move || {
                let word = AtomicU32::new(0);
                thread::scope(|scope| {
                    scope.spawn(|| {
                        thread::sleep(Duration::from_millis(10));
                        word.store(1, Ordering::Relaxed);
                        wake_all(&word);
                    });
                    let mut wake_ups = 0;
                    while word.load(Ordering::Relaxed) == 0 {
                        assert_ne!(wait(&word, 0, Deadline::after(timeout)), Waited::Expired);
                        wake_ups += 1;
                    }
                    // A timeout that the kernel rejects would look like endless spurious wake-ups.
                    assert!(wake_ups < 100, "{wake_ups} wake-ups with {timeout:?}");
                });
            });
        }
    }

    #[test]
    fn a_deadline_is_seen_also_when_the_word_has_changed() {
        let word = AtomicU32::new(1);
        assert_eq!(wait(&word, 0, Deadline::after(Duration::ZERO)), Waited::Expired);
        assert_eq!(wait(&word, 0, Deadline::after(Duration::from_hours(1))), Waited::Refused);
        assert_eq!(wait(&word, 0, Deadline::NEVER), Waited::Refused);
    }

    #[test]
    fn no_thread_draws_what_another_has_drawn() {
        let threads: Vec<_> = (0..8)
            .map(|_| thread::spawn(|| (0..1_000).map(|_| drawn()).collect::<Vec<_>>()))
            .collect();
        let all: HashSet<_> =
            threads.into_iter().flat_map(|thread| thread.join().unwrap()).collect();
        assert_eq!(all.len(), 8_000);
    }
}
