//! The base of the production build.

#[cfg(target_os = "linux")]
#[path = "futex_linux.rs"]
mod futex;

// On Linux it is only tested.
#[cfg(any(test, not(target_os = "linux")))]
#[cfg_attr(target_os = "linux", allow(unreachable_pub, reason = "Linux has a futex of its own"))]
#[path = "futex_portable.rs"]
mod portable;

#[cfg(not(target_os = "linux"))]
use portable as futex;

#[path = "stack.rs"]
mod stack;

use std::cell::Cell;
use std::io;
use std::ptr;
use std::sync::atomic::Ordering;
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use super::Waited;
use crate::channel::Note;

pub use futex::{wake_all, wake_one};
pub(crate) use stack::{has_room, usual_stack, with_room};
pub use std::hint::spin_loop;
pub use std::sync::atomic::{AtomicPtr, AtomicU32, AtomicU64, fence};
#[cfg(not(test))]
pub use std::thread::yield_now;
#[cfg(test)]
pub use yields::yield_now;

/// A cell whose content is reached through a raw pointer.
///
/// Under loom, each call of `with` and `with_mut` is checked against those of other threads. Later
/// accesses through a reference from such a call are not. Under shuttle no access is checked.
#[derive(Debug, Default)]
pub struct UnsafeCell<T: ?Sized>(std::cell::UnsafeCell<T>);

impl<T> UnsafeCell<T> {
    /// A cell with this content.
    pub const fn new(value: T) -> Self {
        Self(std::cell::UnsafeCell::new(value))
    }

    /// The content.
    pub fn into_inner(self) -> T {
        self.0.into_inner()
    }
}

impl<T: ?Sized> UnsafeCell<T> {
    /// Reads the content.
    #[inline]
    pub fn with<R>(&self, read: impl FnOnce(*const T) -> R) -> R {
        read(self.0.get())
    }

    /// Changes the content.
    #[inline]
    pub fn with_mut<R>(&self, change: impl FnOnce(*mut T) -> R) -> R {
        change(self.0.get())
    }
}

/// The time at which a thread gives up waiting.
#[derive(Clone, Copy, Debug)]
pub struct Deadline(Option<Instant>);

impl Deadline {
    /// Wait for as long as it takes.
    pub const NEVER: Self = Self(None);

    /// This long from now; never, if the clock does not reach so far.
    pub fn after(timeout: Duration) -> Self {
        Self(Instant::now().checked_add(timeout))
    }

    /// Returns whether the thread waits for as long as it takes.
    pub(crate) fn is_never(self) -> bool {
        self.0.is_none()
    }

    /// Returns whether the deadline has passed.
    pub(crate) fn has_passed(self) -> bool {
        self.0.is_some_and(|end| end <= Instant::now())
    }

    /// The time that is left, `None` for ever.
    fn remaining(self) -> Option<Duration> {
        self.0.map(|end| end.saturating_duration_since(Instant::now()))
    }
}

/// Sleeps while `word` is `expected`, and until the deadline at most.
///
/// If the deadline has passed, the thread hears of it even when the word has changed, so that it
/// does not stay for as long as others keep changing the word. To those it is as if the thread had
/// slept before the change, and had given up then.
pub fn wait(word: &AtomicU32, expected: u32, deadline: Deadline) -> Waited {
    match futex::wait(word, expected, deadline) {
        Waited::Refused if deadline.has_passed() => Waited::Expired,
        waited => waited,
    }
}

/// Reports a step to an explorer. In production there is none, and the step is not even computed.
#[inline]
pub(crate) fn note(_told: impl FnOnce() -> Note) {}

/// Returns whether loops spin as often as in production, which this is.
#[inline]
pub(super) fn has_shipped_constants() -> bool {
    true
}

/// A random number below `bound`, for choices that are to be fair, not for secrets.
pub(crate) fn random_below(bound: usize) -> usize {
    // The upper half of the product, which is spread as evenly as 64 bits allow.
    ((u128::from(drawn()) * bound as u128) >> 64) as usize
}

/// The next number of this thread's sequence.
fn drawn() -> u64 {
    /// The step of Weyl's sequence, whose numbers do not repeat.
    const STEP: u64 = 0x9e37_79b9_7f4a_7c15;
    static THREADS: AtomicU64 = AtomicU64::new(0);
    thread_local! {
        // All threads go through one sequence. They start at mixed places: from neighbouring ones
        // each would draw the number that another has just drawn.
        static STATE: Cell<u64> = Cell::new(mixed(THREADS.fetch_add(STEP, Ordering::Relaxed)));
    }
    let state = STATE.get().wrapping_add(STEP);
    STATE.set(state);
    mixed(state)
}

/// A number in whose place no pattern is left. Steele, Lea and Flood, "Fast Splittable Pseudorandom
/// Number Generators" (2014): SplitMix64.
fn mixed(number: u64) -> u64 {
    let mixed = (number ^ number >> 30).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    let mixed = (mixed ^ mixed >> 27).wrapping_mul(0x94d0_49bb_1331_11eb);
    mixed ^ mixed >> 31
}

/// The system's name for a thread.
pub(crate) type ThreadId = thread::ThreadId;

/// The name of the thread that runs. A thread that another one has started for its stack alone has
/// the name of that one.
pub(crate) fn thread_id() -> ThreadId {
    NAME.get().unwrap_or_else(|| thread::current().id())
}

/// A thread that was started.
#[derive(Debug)]
pub(crate) struct Thread(JoinHandle<()>);

impl Thread {
    /// Starts a thread with a stack of this size, in bytes.
    ///
    /// # Errors
    /// When the system has no more threads, or no such stack.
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

    /// Waits until the thread has ended; whether it panicked is no matter.
    pub(crate) fn join(self) {
        drop(self.0.join());
    }
}

thread_local! {
    static LOCAL: Cell<*const ()> = const { Cell::new(ptr::null()) };
    static NAME: Cell<Option<ThreadId>> = const { Cell::new(None) };
}

/// The pointer that this thread keeps; null if it keeps none, also while the thread ends.
#[inline]
pub(crate) fn local() -> *const () {
    LOCAL.try_with(Cell::get).unwrap_or(ptr::null())
}

/// Keeps a pointer for this thread.
pub(crate) fn set_local(pointer: *const ()) {
    LOCAL.set(pointer);
}

/// Counts how often a thread gives its core away.
#[cfg(test)]
pub(crate) mod yields {
    use std::cell::Cell;
    use std::thread;

    thread_local! {
        static COUNT: Cell<u32> = const { Cell::new(0) };
    }

    /// As the standard library's.
    pub fn yield_now() {
        COUNT.set(COUNT.get() + 1);
        thread::yield_now();
    }

    /// The number since the last call.
    pub(crate) fn take() -> u32 {
        COUNT.take()
    }
}

#[cfg(test)]
mod tests {
    use std::collections::HashSet;
    use std::thread;
    use std::time::Duration;

    use super::{AtomicU32, Deadline, drawn, wait};
    use crate::sync::Waited;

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
