//! The handle of a delayed or periodic task, and the delivery of the task's outcome to it.

use std::fmt;
use std::panic::{AssertUnwindSafe, RefUnwindSafe, UnwindSafe, catch_unwind};
use std::sync::Arc;

use super::Timers;
use super::slab::Key;
use super::table::Task;
use crate::lock::{Mutex, Semaphore};
use crate::scheduler::task::JoinError;
use crate::sync::discard;

/// A handle to a task from [`spawn_after`](crate::scheduler::Executor::spawn_after) or
/// [`spawn_every`](crate::scheduler::Executor::spawn_every). Dropping it does not cancel the task.
///
/// # Time
///
/// A deadline is rounded up to a whole millisecond of the executor's monotonic clock, so no run
/// begins early. A run begins late if all workers are busy: the executor's page
/// [bounds the tasks that overtake it](crate::scheduler::Executor#order). A delay of zero means the
/// next millisecond, and a period below one millisecond counts as one. No duration is too long: a
/// task with [`Duration::MAX`](std::time::Duration::MAX) waits until it is cancelled.
///
/// # Periods
///
/// The deadlines of a periodic task are the multiples of its period, so they do not drift. When a
/// run ends, the task waits for the first deadline that still lies ahead. So its runs never
/// overlap, and missed periods are skipped, not made up.
///
/// # The end of a task
///
/// A task ends when it is [cancelled](Self::cancel), when it panics, or, if it is not periodic,
/// after its run. A periodic task that is cancelled during a run ends only when that run does. The
/// closure is then dropped. After that, [`is_finished`](Self::is_finished) is `true` and
/// [`join`](Self::join) returns.
///
/// A shutdown of either kind cancels all timers, even those that are due, and so does dropping the
/// executor. It waits for runs in progress, but not for any deadline. A closure that owns an `Arc`
/// of its executor prevents the drop, so give it a `Weak` instead.
///
/// A task may cancel itself or others, schedule more tasks, and shut its executor down. The
/// destructor of a closure may cancel and join other timers, even during the shutdown. It must not
/// join its own timer, because a join waits until the closure has been dropped.
///
/// The shutdown drops the closures in the calling thread. If a task calls it, another thread drops
/// them instead, so a destructor may wait for that task, or the task for it. The destructor that
/// [`cancel`](Self::cancel) runs is no task: if it shuts the executor down, the other destructors
/// must not wait for its timer.
///
/// # Threads
///
/// The first timer of an executor starts one more thread, which hands due tasks to the workers.
/// If the executor has no workers, that thread runs them itself, one after the other, and at the
/// shutdown it may also run spawned tasks that are left. If one of its tasks begins the shutdown,
/// a short-lived thread drops the closures of the other timers.
pub struct Timer<R> {
    timers: Arc<Timers>,
    key: Key,
    outcome: Arc<Outcome<R>>,
}

// No lock is held while a task runs, and a task's panic is stored as an ordinary outcome.
impl<R> UnwindSafe for Timer<R> {}
impl<R> RefUnwindSafe for Timer<R> {}

impl<R> Timer<R> {
    pub(super) fn new(timers: Arc<Timers>, key: Key, outcome: Arc<Outcome<R>>) -> Self {
        Self { timers, key, outcome }
    }

    /// Cancels every run that has not started, without waiting. Returns `false` if there is none:
    /// the task has ended, was already cancelled, or is not periodic and has started.
    ///
    /// After this returns `true`, a delayed task never runs. A periodic task starts no further run,
    /// but a run that a worker has already claimed still completes, and may even execute its first
    /// statement after this call has returned. [`join`](Self::join) waits for that run.
    ///
    /// This call drops the closure. If a run is in progress, the closure is dropped when it ends.
    pub fn cancel(&self) -> bool {
        self.timers.cancel(self.key)
    }

    /// Returns whether the task has ended and its closure has been dropped. After a
    /// [`cancel`](Self::cancel) during a run, it stays `false` until that run ends.
    pub fn is_finished(&self) -> bool {
        self.outcome.result.lock().is_some()
    }

    /// Blocks until the task has ended and its closure has been dropped, and returns its result.
    ///
    /// A task that calls this occupies its thread. If no other thread is left to run the timer, the
    /// call blocks until the timer is cancelled. During a shutdown, this call may drop the closure.
    ///
    /// # Errors
    /// Returns a [`JoinError`] if the task panicked or was cancelled. A periodic task always ends
    /// in one of these ways.
    pub fn join(self) -> Result<R, JoinError> {
        self.outcome.ended.acquire();
        if !self.is_finished() {
            // The shutdown has cancelled the timer. It may be waiting for this thread, in the
            // destructor of another closure.
            self.timers.drop_cancelled(self.key);
            self.outcome.ended.acquire();
        }
        self.outcome.result.lock().take().expect("the result comes before the permit")
    }
}

impl<R> fmt::Debug for Timer<R> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Timer").field("is_finished", &self.is_finished()).finish()
    }
}

/// The state that a task and its handle share.
pub(super) struct Outcome<R> {
    result: Mutex<Option<Result<R, JoinError>>>,
    /// Receives one permit after `result` is set, and one before that if the shutdown cancels the
    /// task while it is not running.
    ended: Semaphore,
}

impl<R> Drop for Outcome<R> {
    fn drop(&mut self) {
        let unwanted = self.result.lock().take();
        discard(unwanted);
    }
}

/// The task's side of an `Outcome`. Dropping it publishes the result and wakes `Timer::join`, so
/// the end of a task is always reported.
pub(super) struct Promise<R> {
    /// `None` stands for a cancelled task.
    result: Option<Result<R, JoinError>>,
    outcome: Arc<Outcome<R>>,
}

impl<R> Promise<R> {
    pub(super) fn new() -> (Self, Arc<Outcome<R>>) {
        let outcome = Arc::new(Outcome { result: Mutex::new(None), ended: Semaphore::new(0) });
        (Self { result: None, outcome: Arc::clone(&outcome) }, outcome)
    }
}

impl<R> Drop for Promise<R> {
    fn drop(&mut self) {
        let result = self.result.take().unwrap_or(Err(JoinError::Cancelled));
        *self.outcome.result.lock() = Some(result);
        self.outcome.ended.release();
    }
}

/// A task that runs once.
pub(super) struct Delayed<F, R> {
    /// The closure. It is declared first so that it is dropped before the promise.
    task: Option<F>,
    promise: Promise<R>,
}

impl<F: FnOnce() -> R + Send + 'static, R: Send + 'static> Delayed<F, R> {
    pub(super) fn boxed(task: F, promise: Promise<R>) -> Box<dyn Task> {
        Box::new(Self { task: Some(task), promise })
    }
}

impl<F: FnOnce() -> R + Send, R: Send> Task for Delayed<F, R> {
    fn run(&mut self) -> bool {
        let task = self.task.take().expect("a delayed task runs once");
        let result = catch_unwind(AssertUnwindSafe(task)).map_err(JoinError::panicked);
        self.promise.result.insert(result).is_ok()
    }

    fn wake_joiner(&self) {
        self.promise.outcome.ended.release();
    }
}

/// A task that runs once per period.
pub(super) struct Periodic<F> {
    /// The closure. It is declared first so that it is dropped before the promise.
    task: F,
    promise: Promise<()>,
}

impl<F: FnMut() + Send + 'static> Periodic<F> {
    pub(super) fn boxed(task: F, promise: Promise<()>) -> Box<dyn Task> {
        Box::new(Self { task, promise })
    }
}

impl<F: FnMut() + Send> Task for Periodic<F> {
    fn run(&mut self) -> bool {
        let Err(panic) = catch_unwind(AssertUnwindSafe(&mut self.task)) else { return true };
        self.promise.result = Some(Err(JoinError::panicked(panic)));
        false
    }

    fn wake_joiner(&self) {
        self.promise.outcome.ended.release();
    }
}
