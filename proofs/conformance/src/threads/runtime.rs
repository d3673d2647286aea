//! The three runtimes of the same code.

use std::any::Any;
use std::cell::Cell;
use std::fmt::Debug;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::atomic::Ordering;
use std::time::Duration;

use super::Observed;

/// Sees the steps of the threads that an explorer runs, each with the number of its thread.
pub type Watch = Box<dyn FnMut(usize, Observed)>;

/// The body of a thread.
pub type Body = Box<dyn FnOnce() + Send>;

/// Threads and shared memory: the operating system's, loom's or shuttle's.
pub trait Runtime: Debug + Default + Send + Sync + Sized + 'static {
    /// A word of shared memory that threads can wait on. Its steps are observed.
    type Word: Word;

    /// Shared memory that the system under test protects. It is not observed.
    type Plain: Plain;

    /// A thread that was spawned.
    type Thread;

    /// Starts a thread.
    fn spawn(body: Body) -> Self::Thread;

    /// Waits for a thread's end.
    fn join(thread: Self::Thread);

    /// Begins an execution of this many threads. Those that make calls are numbered from 0 on, and
    /// behind them, from `started` on, those that the system starts itself.
    fn begin(threads: usize, started: usize, watch: Watch);

    /// Ends all executions.
    fn end();

    /// Numbers the current thread.
    fn enter(thread: usize);

    /// Ends the current thread.
    fn leave();

    /// The number of the current thread, if it has one.
    fn thread() -> Option<usize>;

    /// Orders the accesses before it and those after it.
    #[track_caller]
    fn fence(order: Ordering);
}

/// A word of shared memory that threads can wait on. Locks are made of such words.
pub trait Word: Debug + Send + Sync + 'static {
    /// A word with this value.
    fn new(value: u32) -> Self;

    /// Loads the value. Not recorded, for a relaxed load may see an old value.
    #[track_caller]
    fn load(&self, order: Ordering) -> u32;

    /// Stores a value.
    #[track_caller]
    fn store(&self, new: u32, order: Ordering);

    /// Stores a value and returns the one before.
    #[track_caller]
    fn swap(&self, new: u32, order: Ordering) -> u32;

    /// Stores `new` if the value is `expected`.
    ///
    /// # Errors
    /// The value, if it is another one.
    #[track_caller]
    fn compare_exchange(
        &self,
        expected: u32,
        new: u32,
        success: Ordering,
        failure: Ordering,
    ) -> Result<u32, u32>;

    /// Adds to the value, around the end of its range, and returns the one before.
    #[track_caller]
    fn fetch_add(&self, summand: u32, order: Ordering) -> u32;

    /// Keeps the bits of `mask`, and returns the value before.
    #[track_caller]
    fn fetch_and(&self, mask: u32, order: Ordering) -> u32;

    /// Sleeps while the value is `expected`; comparing and sleeping are one step. False if a
    /// deadline passed: the thread has one if `timed`, and was not woken before it.
    fn wait(&self, expected: u32, timed: bool) -> bool;

    /// Wakes one sleeper, if there is one.
    fn wake_one(&self);

    /// Wakes all sleepers.
    fn wake_all(&self);

    /// Lets other threads run, in a loop that ends only when one of them has taken a step. To be
    /// called after a look that has changed nothing: loom explores no more of this execution, for
    /// the one in which the thread looks later goes on in the same way.
    fn spin();
}

/// Memory that a lock protects: read and written with relaxed loads and stores, which see old
/// values unless the lock orders them.
pub trait Plain: Debug + Default + Send + Sync + 'static {
    /// The value.
    fn get(&self) -> u32;

    /// Changes the value.
    fn set(&self, value: u32);
}

/// The deadline of timed calls, where there is a clock: a few turns of a lock.
pub const TIMEOUT: Duration = Duration::from_micros(20);

/// The operating system's threads and the standard library's atomics: the production build.
#[derive(Clone, Copy, Debug, Default)]
pub struct Std;

impl Runtime for Std {
    type Word = bisim::sync::AtomicU32;
    type Plain = std::sync::atomic::AtomicU32;
    type Thread = std::thread::JoinHandle<()>;

    fn spawn(body: Body) -> Self::Thread {
        std::thread::spawn(body)
    }

    fn join(thread: Self::Thread) {
        thread.join().expect("a thread of a stress test does not panic")
    }

    fn begin(_threads: usize, _started: usize, _watch: Watch) {}

    fn end() {}

    fn enter(_thread: usize) {}

    fn leave() {}

    fn thread() -> Option<usize> {
        None
    }

    fn fence(order: Ordering) {
        bisim::sync::fence(order);
    }
}

/// Writes the runtime of an explorer from a copy of the implementation and the explorer's crate.
macro_rules! explorer {
    ($(#[$doc:meta])* $runtime:ident, $copy:ident, $explorer:ident, $wrap:expr) => {
        $(#[$doc])*
        #[derive(Clone, Copy, Debug, Default)]
        pub struct $runtime;

        impl Runtime for $runtime {
            type Word = $copy::sync::AtomicU32;
            type Plain = $explorer::sync::atomic::AtomicU32;
            type Thread = $explorer::thread::JoinHandle<()>;

            fn spawn(body: Body) -> Self::Thread {
                $explorer::thread::spawn($wrap(body))
            }

            fn join(thread: Self::Thread) {
                thread.join().expect("a panic ends the whole execution")
            }

            fn begin(threads: usize, started: usize, watch: Watch) {
                use $copy::sync::probe;
                let watch = std::rc::Rc::new(std::cell::RefCell::new(watch));
                let noted = std::rc::Rc::clone(&watch);
                probe::begin(threads, move |thread, step| {
                    watch.borrow_mut()(thread, Observed::Atomic(step.clone()));
                });
                probe::listen(move |thread, note| {
                    noted.borrow_mut()(thread, Observed::Channel(*note));
                });
                if started < threads {
                    probe::number_started(started);
                }
            }

            fn end() {
                $copy::sync::probe::end();
            }

            fn enter(thread: usize) {
                $copy::sync::probe::enter(thread);
            }

            fn leave() {
                $copy::sync::probe::leave();
            }

            fn thread() -> Option<usize> {
                $copy::sync::probe::thread_number()
            }

            fn fence(order: Ordering) {
                $copy::sync::fence(order);
            }
        }
    };
}

explorer! {
    /// loom: all interleavings, and the memory orderings of C11, of small cases.
    Loom, bisim_loom, loom, std::convert::identity
}

thread_local! {
    /// The panic of a thread, from when [`quiet`] catches it until the scheduler raises it.
    pub(super) static PANIC: Cell<Option<Box<dyn Any + Send>>> = const { Cell::new(None) };
}

/// Wraps the body of a thread, so that the scheduler raises its panic. shuttle prints a line about
/// each panic of a thread, and none about a panic of the scheduler.
fn quiet(body: Body) -> impl FnOnce() + Send {
    move || {
        // No other thread runs after the panic.
        if let Err(panic) = catch_unwind(AssertUnwindSafe(body)) {
            PANIC.set(Some(panic));
            // shuttle asks the scheduler only if some thread can run.
            shuttle::thread::spawn(|| {});
        }
    }
}

explorer! {
    /// shuttle: chosen interleavings of larger cases, sequentially consistent.
    Shuttle, bisim_shuttle, shuttle, quiet
}

/// Makes a copy's word and its plain memory usable in a runtime.
macro_rules! memory {
    ($copy:ident, $plain:path) => {
        impl Word for $copy::sync::AtomicU32 {
            fn new(value: u32) -> Self {
                Self::new(value)
            }

            fn load(&self, order: Ordering) -> u32 {
                self.load(order)
            }

            fn store(&self, new: u32, order: Ordering) {
                self.store(new, order);
            }

            fn swap(&self, new: u32, order: Ordering) -> u32 {
                self.swap(new, order)
            }

            fn compare_exchange(
                &self,
                expected: u32,
                new: u32,
                success: Ordering,
                failure: Ordering,
            ) -> Result<u32, u32> {
                self.compare_exchange(expected, new, success, failure)
            }

            fn fetch_add(&self, summand: u32, order: Ordering) -> u32 {
                self.fetch_add(summand, order)
            }

            fn fetch_and(&self, mask: u32, order: Ordering) -> u32 {
                self.fetch_and(mask, order)
            }

            fn wait(&self, expected: u32, timed: bool) -> bool {
                use $copy::sync::{Deadline, Waited, wait};
                let deadline = if timed { Deadline::after(TIMEOUT) } else { Deadline::NEVER };
                wait(self, expected, deadline) != Waited::Expired
            }

            fn wake_one(&self) {
                $copy::sync::wake_one(self);
            }

            fn wake_all(&self) {
                $copy::sync::wake_all(self);
            }

            fn spin() {
                $copy::sync::yield_now();
            }
        }

        impl Plain for $plain {
            fn get(&self) -> u32 {
                self.load(Ordering::Relaxed)
            }

            fn set(&self, value: u32) {
                self.store(value, Ordering::Relaxed);
            }
        }
    };
}

memory!(bisim, std::sync::atomic::AtomicU32);
memory!(bisim_loom, loom::sync::atomic::AtomicU32);
memory!(bisim_shuttle, shuttle::sync::atomic::AtomicU32);
