//! Type-erased jobs. Queues store each job as a single pointer.
//!
//! The design and the names `JobRef`, `HeapJob` and `StackJob` are from rayon.

use std::io::{self, Write as _};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::ptr::NonNull;
use std::{mem, process, thread};

use super::latch::Latch;
use super::sleepers::{Host, Sleepers};
use crate::scheduler::deque::Pointer;
use crate::sync::Ordering::Relaxed;
use crate::sync::{AtomicU32, KIND, Kind, UnsafeCell};

/// The first field of every job.
pub(super) struct Header {
    /// The function that runs the job, given a pointer to this header. It does not unwind.
    act: unsafe fn(NonNull<Self>, &Sleepers),
    /// The top-level task that the job belongs to, if the job is a subtask.
    host: Option<Host>,
    /// 1 once a thread has claimed the task, and 0 before. A worker and `Handle::join` may race to
    /// claim it.
    begun: AtomicU32,
}

impl Header {
    /// Creates the header of a job that `act` runs. `act` must not unwind.
    #[inline]
    pub(super) fn new(act: unsafe fn(NonNull<Self>, &Sleepers), host: Option<Host>) -> Self {
        Self { act, host, begun: AtomicU32::new(0) }
    }

    /// Claims the task for this thread. Returns `false` if another thread has claimed it first.
    pub(super) fn claim(&self) -> bool {
        // Relaxed: the swap only picks the winner. The task's data was already published along with
        // the job or the handle.
        self.begun.swap(1, Relaxed) == 0
    }
}

/// A unique pointer to a job, which its owner must run exactly once. If it never does, the job
/// leaks, or the thread that waits for it hangs.
#[derive(Debug)]
pub(super) struct JobRef(NonNull<Header>);

// SAFETY: the caller of `new` guarantees that the job may run on any thread.
unsafe impl Send for JobRef {}

// SAFETY: a `JobRef` is only its pointer, so the conversions are inverses and cannot panic.
unsafe impl Pointer for JobRef {
    type Target = Header;

    #[inline]
    fn into_raw(self) -> *mut Header {
        self.0.as_ptr()
    }

    #[inline]
    unsafe fn from_raw(raw: *mut Header) -> Self {
        // SAFETY: `raw` came from `into_raw`, which never returns null.
        Self(unsafe { NonNull::new_unchecked(raw) })
    }
}

impl JobRef {
    /// Creates the reference through which `job` is run.
    ///
    /// # Safety
    /// `job` must point to a job that starts with its `Header`, stays alive until it has run, and
    /// may run on any thread.
    pub(super) unsafe fn new<J>(job: *const J) -> Self {
        // SAFETY: a pointer to a live job is not null.
        Self(unsafe { NonNull::new_unchecked(job.cast::<Header>().cast_mut()) })
    }

    /// Returns whether this reference points to `job`.
    #[inline]
    pub(super) fn is<J>(&self, job: *const J) -> bool {
        std::ptr::eq(self.0.as_ptr().cast_const(), job.cast())
    }

    /// Returns the address of the job.
    #[inline]
    pub(super) fn address(&self) -> usize {
        self.0.addr().get()
    }

    /// Returns the top-level task that the job belongs to, if the job is a subtask.
    pub(super) fn host(&self) -> Option<Host> {
        // SAFETY: the caller of `new` keeps the job alive until it has run, and only the owner of
        // this reference can run it.
        unsafe { self.0.as_ref().host }
    }

    /// Returns whether `Handle::join` has already claimed the task, in which case running the job
    /// only frees it.
    pub(super) fn has_begun(&self) -> bool {
        // SAFETY: as in `host`. Relaxed: it orders no other memory.
        unsafe { self.0.as_ref() }.begun.load(Relaxed) != 0
    }

    /// Runs the job.
    #[inline]
    pub(super) fn run(self, sleepers: &Sleepers) {
        // SAFETY: the caller of `new` keeps the job alive until it has run, and this was the only
        // right to run it.
        unsafe { (self.0.as_ref().act)(self.0, sleepers) }
    }
}

/// A heap-allocated job that runs once and then frees itself.
///
/// The task and the report of its completion are separate closures. A reference passed as an
/// argument must stay valid until that function returns, but the task's borrows may end as soon as
/// completion is reported. So no function that receives the task may also report it.
#[repr(C)]
pub(super) struct HeapJob<F, E> {
    header: Header,
    task: F,
    ended: E,
}

impl<F, E> HeapJob<F, E>
where
    F: FnOnce() + Send,
    E: FnOnce(thread::Result<()>, &Sleepers) + Send + 'static,
{
    /// Allocates a job that runs `task`, and then passes its outcome to `ended`, which must not
    /// unwind.
    ///
    /// # Safety
    /// The task's borrows must stay valid until `ended` is called.
    pub(super) unsafe fn boxed(task: F, ended: E, host: Option<Host>) -> JobRef {
        let job = Box::new(Self { header: Header::new(Self::act, host), task, ended });
        // SAFETY: the job starts with its header, stays alive until `act`, and is `Send`.
        unsafe { JobRef::new(Box::into_raw(job)) }
    }

    unsafe fn act(this: NonNull<Header>, sleepers: &Sleepers) {
        // SAFETY: the header is the first field of the box that `boxed` has leaked.
        let Self { task, ended, .. } = *unsafe { Box::from_raw(this.cast::<Self>().as_ptr()) };
        let outcome = catch_unwind(AssertUnwindSafe(task));
        ended(outcome, sleepers);
    }
}

/// The job for the second closure of a `join`. It lives on the stack of the worker that waits for
/// it.
#[repr(C)]
pub(super) struct StackJob<F, R> {
    header: Header,
    pub(super) latch: Latch,
    task: UnsafeCell<Option<F>>,
    result: UnsafeCell<Option<thread::Result<R>>>,
}

impl<F: FnOnce() -> R + Send, R: Send> StackJob<F, R> {
    #[inline]
    pub(super) fn new(task: F, host: Host) -> Self {
        Self {
            header: Header::new(Self::act, Some(host)),
            latch: Latch::new(),
            task: UnsafeCell::new(Some(task)),
            result: UnsafeCell::new(None),
        }
    }

    /// Returns the `JobRef` through which another worker can run this job.
    ///
    /// # Safety
    /// The job must not move or be dropped until the owner has taken the reference back from the
    /// deque, or has seen the latch set.
    #[inline]
    pub(super) unsafe fn job_ref(&self) -> JobRef {
        // SAFETY: the job starts with its header and is `Send`. The caller keeps it alive.
        unsafe { JobRef::new(std::ptr::from_ref(self)) }
    }

    /// Returns the closure, which has not run. The owner must have taken the `JobRef` back.
    #[inline]
    pub(super) fn into_task(self) -> F {
        self.task.into_inner().expect("a job whose reference came back has not run")
    }

    /// Returns the closure's result. The owner must have seen the latch set.
    pub(super) fn into_result(self) -> thread::Result<R> {
        // SAFETY: this function owns the job. loom checks this access, but not `into_inner`.
        let result = self.result.with_mut(|slot| unsafe { (*slot).take() });
        result.expect("a job writes its result before it sets its latch")
    }

    unsafe fn act(this: NonNull<Header>, sleepers: &Sleepers) {
        // SAFETY: the header is the first field, and the owner waits for the latch.
        let job = unsafe { this.cast::<Self>().as_ref() };
        // SAFETY: this thread holds the only `JobRef`, and the owner does not access the task.
        let task = job.task.with_mut(|task| unsafe { (*task).take() });
        let task = task.expect("a job runs once");
        let result = catch_unwind(AssertUnwindSafe(task));
        // SAFETY: the owner reads the result only after the latch is set.
        job.result.with_mut(|slot| unsafe { *slot = Some(result) });
        let host = job.header.host;
        // SAFETY: the job is alive until the latch is set. Its owner is a worker, which never
        // blocks on the latch's word, so `set` does not touch the job afterwards.
        if unsafe { Latch::set(&raw const job.latch) } {
            sleepers.latch_was_set(host);
        }
    }
}

/// Aborts the process when it is dropped. A call holds one while jobs may borrow from its
/// frame or from its caller. The user's panics are caught there, but a panic of the executor itself
/// would free what the jobs still use.
pub(super) struct AbortOnUnwind;

impl AbortOnUnwind {
    #[inline]
    pub(super) fn disarm(self) {
        mem::forget(self);
    }
}

impl Drop for AbortOnUnwind {
    #[cold]
    fn drop(&mut self) {
        #[cfg(all(test, not(any(model_loom, model_shuttle))))]
        super::tests::unwinding::intercept_abort();
        // loom and shuttle unwind in order to end an execution.
        if KIND == Kind::Std {
            _ = writeln!(io::stderr(), "the executor itself has panicked; aborting");
            process::abort();
        }
    }
}
