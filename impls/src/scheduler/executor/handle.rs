//! The outcome of a spawned task, and the handle that waits for it.

use std::fmt;
use std::panic::{AssertUnwindSafe, RefUnwindSafe, UnwindSafe, catch_unwind};
use std::ptr::NonNull;
use std::sync::Arc;

use super::job::{Header, JobRef};
use super::latch::Latch;
use super::pool::Pool;
use super::sleepers::Sleepers;
use super::worker::Worker;
use crate::scheduler::deque::Pointer;
use crate::scheduler::task::JoinError;
use crate::sync::{self, UnsafeCell, discard};

/// A heap-allocated job and its outcome, shared between the queues and the task's handle.
#[repr(C)]
pub(super) struct Spawned<F, R> {
    header: Header,
    pub(super) latch: Latch,
    /// Whether a cancelling shutdown drops the task. It is `false` if a blocking call such as
    /// `Executor::run` needs the result.
    cancellable: bool,
    task: UnsafeCell<Option<F>>,
    outcome: UnsafeCell<Option<Result<R, JoinError>>>,
}

// SAFETY: only the thread that runs the job takes the task, and only the thread that finds the
// latch set takes the outcome. Both values are `Send`, and the latch orders the two accesses.
unsafe impl<F: Send, R: Send> Sync for Spawned<F, R> {}

impl<F: FnOnce() -> R + Send, R: Send> Spawned<F, R> {
    pub(super) fn new(task: F, cancellable: bool) -> Arc<Self> {
        Arc::new(Self {
            header: Header::new(Self::act, None),
            latch: Latch::new(),
            cancellable,
            task: UnsafeCell::new(Some(task)),
            outcome: UnsafeCell::new(None),
        })
    }

    /// Returns the `JobRef` through which a queue runs this job.
    ///
    /// # Safety
    /// Call this at most once. The task's borrows must stay valid until it has run.
    pub(super) unsafe fn job_ref(self: &Arc<Self>) -> JobRef {
        let job = Arc::into_raw(Arc::clone(self));
        // SAFETY: the job starts with its header, the leaked `Arc` keeps it alive until `act`, and
        // it is `Send` and `Sync`.
        unsafe { JobRef::new(job) }
    }

    unsafe fn act(this: NonNull<Header>, sleepers: &Sleepers) {
        // SAFETY: the header is the first field of the job whose `Arc` `job_ref` has leaked.
        let job = unsafe { Arc::from_raw(this.cast::<Self>().as_ptr().cast_const()) };
        if job.header.claim() {
            // SAFETY: this thread has claimed the task.
            let outcome = unsafe { job.run(sleepers) };
            // SAFETY: no thread reads the outcome before the latch is set.
            job.outcome.with_mut(|slot| unsafe { *slot = Some(outcome) });
            // SAFETY: the `Arc` in `job` keeps the latch alive until after the call.
            let asleep = unsafe { Latch::set(&raw const job.latch) };
            debug_assert!(!asleep, "a thread that waits for a handle blocks");
        }
        // If the handle is gone, the outcome is dropped here.
        discard(job);
    }

    /// Runs the task and catches its panic, or drops the task if the shutdown cancels.
    ///
    /// # Safety
    /// The caller must have claimed the task.
    unsafe fn run(&self, sleepers: &Sleepers) -> Result<R, JoinError> {
        // SAFETY: only one claim succeeds.
        let task = unsafe { self.take_task() };
        if self.cancellable && sleepers.is_cancelling() {
            discard(task);
            return Err(JoinError::Cancelled);
        }
        catch_unwind(AssertUnwindSafe(task)).map_err(JoinError::panicked)
    }

    /// Releases the reference count that `job` holds, without running the task.
    ///
    /// # Safety
    /// `job` must come from this job's `job_ref`.
    pub(super) unsafe fn forget(&self, job: JobRef) {
        // SAFETY: `job_ref` leaked one `Arc` for this reference.
        drop(unsafe { Arc::from_raw(job.into_raw().cast_const().cast::<Self>()) });
    }

    /// Takes the task out of the job.
    ///
    /// # Safety
    /// The caller must have the exclusive right to run the job.
    pub(super) unsafe fn take_task(&self) -> F {
        // SAFETY: only the thread with the right to run the job calls this, and only once.
        let task = self.task.with_mut(|task| unsafe { (*task).take() });
        task.expect("a job runs once")
    }
}

/// The outcome of a task, for code that does not need to know the task's type.
pub(super) trait Outcome<R>: Send + Sync {
    fn latch(&self) -> &Latch;

    /// Runs the task in this thread and returns its outcome. Returns `None` if another thread has
    /// already started it.
    fn run_here(&self, pool: &Pool) -> Option<Result<R, JoinError>>;

    /// Takes the outcome of the finished task.
    ///
    /// # Safety
    /// The caller must have seen the latch set, and no other thread may take the outcome.
    unsafe fn take(&self) -> Result<R, JoinError>;
}

impl<F: FnOnce() -> R + Send, R: Send> Outcome<R> for Spawned<F, R> {
    fn latch(&self) -> &Latch {
        &self.latch
    }

    fn run_here(&self, pool: &Pool) -> Option<Result<R, JoinError>> {
        self.header.claim().then(|| {
            pool.free_begun();
            // SAFETY: this call has claimed the task.
            sync::with_room(pool.stack, || unsafe { self.run(&pool.sleepers) })
        })
    }

    unsafe fn take(&self) -> Result<R, JoinError> {
        // SAFETY: the latch is set, so the thread that ran the job no longer accesses the outcome.
        let outcome = self.outcome.with_mut(|slot| unsafe { (*slot).take() });
        outcome.expect("a job writes its outcome before it sets its latch")
    }
}

/// A handle for waiting for a spawned task and taking its result.
///
/// Dropping the handle does not cancel the task. Its result is then dropped as soon as it is
/// available, and a panic in that drop is ignored.
#[must_use = "a task whose handle is dropped runs, but its outcome is lost"]
pub struct Handle<R> {
    /// The task's shared state. It is `None` only during `drop`.
    outcome: Option<Arc<dyn Outcome<R>>>,
    /// The address of the pool, which `join` uses to recognize the pool's workers. Only they may
    /// run the task while waiting for it.
    pool: *const Pool,
    /// The pool itself if it has no workers, in which case any joining thread may run the task.
    callers: Option<Arc<Pool>>,
}

// SAFETY: `pool` is only compared, never dereferenced, and the other fields are `Send`.
unsafe impl<R: Send> Send for Handle<R> {}
// SAFETY: a shared reference allows only `is_finished`, which loads an atomic.
unsafe impl<R: Send> Sync for Handle<R> {}

// Only `join` accesses the outcome, and a task's panic is stored as an ordinary outcome.
impl<R> UnwindSafe for Handle<R> {}
impl<R> RefUnwindSafe for Handle<R> {}

impl<R> Handle<R> {
    pub(super) fn new(outcome: Arc<dyn Outcome<R>>, pool: &Arc<Pool>) -> Self {
        let callers = (pool.workers() == 0).then(|| Arc::clone(pool));
        Self { outcome: Some(outcome), pool: Arc::as_ptr(pool), callers }
    }

    fn outcome(&self) -> &dyn Outcome<R> {
        self.outcome.as_deref().expect("it is there until the drop")
    }

    /// Returns whether the task has finished, panicked or been cancelled. Does not block.
    pub fn is_finished(&self) -> bool {
        self.outcome().latch().is_set()
    }

    /// Waits for the task to finish, and returns its result.
    ///
    /// If the task has not started, a worker of the same executor runs it at once, and so does any
    /// thread if the executor has no workers. Otherwise the caller sleeps until the task finishes.
    /// It runs no other task meanwhile, because that task might wait for one below it on this
    /// thread's stack.
    ///
    /// A task deadlocks if it joins itself, or joins a task that waits for it.
    ///
    /// # Errors
    /// Returns a [`JoinError`] if the task panicked or was cancelled.
    ///
    /// # Examples
    /// ```
    /// use bisim::scheduler::{Executor, JoinError};
    ///
    /// let executor = Executor::new(1);
    /// let task = executor.spawn(|| -> u32 { panic!("no input") })?;
    /// let Err(JoinError::Panicked(panic)) = task.join() else { unreachable!() };
    /// assert_eq!(panic.message(), Some("no input"));
    ///
    /// // The worker has survived.
    /// assert_eq!(executor.spawn(|| 7)?.join()?, 7);
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    pub fn join(self) -> Result<R, JoinError> {
        // SAFETY: the reference ends with this call.
        let worker = unsafe { Worker::current(self.pool) }.map(Worker::pool);
        if let Some(pool) = worker.or(self.callers.as_ref())
            && let Some(outcome) = self.outcome().run_here(pool)
        {
            return outcome;
        }
        self.outcome().latch().block();
        // SAFETY: the latch is set, and the handle is consumed.
        unsafe { self.outcome().take() }
    }
}

impl<R> Drop for Handle<R> {
    fn drop(&mut self) {
        // This may drop the task's result, whose destructor may panic.
        discard(self.outcome.take());
    }
}

impl<R> fmt::Debug for Handle<R> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Handle").field("is_finished", &self.is_finished()).finish()
    }
}

/// Returns the task's result, or resumes its panic in the calling thread.
pub(super) fn resume<R>(outcome: Result<R, JoinError>) -> R {
    match outcome {
        Ok(result) => result,
        Err(JoinError::Panicked(panic)) => std::panic::resume_unwind(panic.into_inner()),
        Err(JoinError::Cancelled) => unreachable!("a task that a call waits for is run"),
    }
}
