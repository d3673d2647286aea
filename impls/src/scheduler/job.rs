//! Jobs, as the queues hold them and workers run them: one pointer each.

use std::any::Any;
use std::mem;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::ptr::NonNull;
use std::thread;

use super::Pointer;
use super::latch::Latch;
use super::sleepers::{Host, Sleepers};
use crate::sync::Ordering::Relaxed;
use crate::sync::{AtomicU32, UnsafeCell};

/// The payload of a panic.
pub(super) type Payload = Box<dyn Any + Send>;

/// The first field of every job.
pub(super) struct Header {
    /// Runs the job at this address, which begins with this header. It does not unwind.
    act: unsafe fn(NonNull<Self>, &Sleepers),
    /// The host, if the job is a subtask.
    host: Option<Host>,
    /// 1 if a thread has begun the task, which its handle can begin as well; else 0.
    begun: AtomicU32,
}

impl Header {
    /// The header of a job that this function runs, without unwinding.
    #[inline]
    pub(super) fn new(act: unsafe fn(NonNull<Self>, &Sleepers), host: Option<Host>) -> Self {
        Self { act, host, begun: AtomicU32::new(0) }
    }

    /// Begins the task. Returns false if another thread has begun it.
    pub(super) fn claim(&self) -> bool {
        // Relaxed: the exchange only picks the thread. The memory of the task came with the job or
        // with the handle.
        self.begun.swap(1, Relaxed) == 0
    }
}

/// The right and the duty to run a job, once. A job that is never run is leaked, or waited for
/// for ever.
#[derive(Debug)]
pub(super) struct JobRef(NonNull<Header>);

// SAFETY: the caller of `new` says that the job may run in any thread.
unsafe impl Send for JobRef {}

// SAFETY: it is its pointer.
unsafe impl Pointer for JobRef {
    type Target = Header;

    #[inline]
    fn into_raw(self) -> *mut Header {
        self.0.as_ptr()
    }

    #[inline]
    unsafe fn from_raw(raw: *mut Header) -> Self {
        // SAFETY: the caller got it from `into_raw`, and that was not null.
        Self(unsafe { NonNull::new_unchecked(raw) })
    }
}

impl JobRef {
    /// # Safety
    /// The pointer is to a job that begins with its header, stays alive until it has run, and may
    /// run in any thread.
    pub(super) unsafe fn new<J>(job: *const J) -> Self {
        // SAFETY: a job that is alive is not at null.
        Self(unsafe { NonNull::new_unchecked(job.cast::<Header>().cast_mut()) })
    }

    /// Returns whether this is that job.
    #[inline]
    pub(super) fn is<J>(&self, job: *const J) -> bool {
        std::ptr::eq(self.0.as_ptr().cast_const(), job.cast())
    }

    /// The host, if the job is a subtask.
    pub(super) fn host(&self) -> Option<Host> {
        // SAFETY: the caller of `new` keeps the job alive until it has run, and only the owner of
        // this reference can run it.
        unsafe { self.0.as_ref().host }
    }

    /// Returns whether a thread has begun the task by its handle, so that running the job only
    /// frees it.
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

/// A job of its own memory, which runs once and frees itself.
///
/// The task and the report of its end are two closures. A reference in an argument must stay valid
/// until that function returns, so no function that receives the task may also report its end.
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
    /// A job that runs `task`, and then passes its outcome to `ended`, which must not unwind.
    ///
    /// # Safety
    /// The borrows of the task must stay alive until `ended` is called.
    pub(super) unsafe fn boxed(task: F, ended: E, host: Option<Host>) -> JobRef {
        let job = Box::new(Self { header: Header::new(Self::act, host), task, ended });
        // SAFETY: it begins with its header, stays alive until `act`, and can be sent.
        unsafe { JobRef::new(Box::into_raw(job)) }
    }

    unsafe fn act(this: NonNull<Header>, sleepers: &Sleepers) {
        // SAFETY: the header is the first field of a box that `boxed` has given away.
        let Self { task, ended, .. } = *unsafe { Box::from_raw(this.cast::<Self>().as_ptr()) };
        let outcome = catch_unwind(AssertUnwindSafe(task));
        ended(outcome, sleepers);
    }
}

/// A job on the stack of the worker that waits for it: the second half of a `join`.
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

    /// The right to run it.
    ///
    /// # Safety
    /// The job stays where it is until it has run: until this reference is taken back, or the
    /// latch is set.
    #[inline]
    pub(super) unsafe fn job_ref(&self) -> JobRef {
        // SAFETY: it begins with its header and can be sent; the rest is the caller's promise.
        unsafe { JobRef::new(std::ptr::from_ref(self)) }
    }

    /// The task, for the owner that has taken the reference back.
    #[inline]
    pub(super) fn into_task(self) -> F {
        self.task.into_inner().expect("a job whose reference came back has not run")
    }

    /// The result, for the owner that has found the latch set.
    pub(super) fn into_result(self) -> thread::Result<R> {
        // SAFETY: this function owns the job. loom checks this access, but not `into_inner`.
        let result = self.result.with_mut(|slot| unsafe { (*slot).take() });
        result.expect("a job writes its result before it sets its latch")
    }

    unsafe fn act(this: NonNull<Header>, sleepers: &Sleepers) {
        // SAFETY: the header is the first field, and the owner waits for the latch.
        let job = unsafe { this.cast::<Self>().as_ref() };
        // SAFETY: this is the only right to run the job, and the owner does not look at the task.
        let task = job.task.with_mut(|task| unsafe { (*task).take() });
        let task = task.expect("a job runs once");
        let result = catch_unwind(AssertUnwindSafe(task));
        // SAFETY: the owner looks at the result only when the latch is set.
        job.result.with_mut(|slot| unsafe { *slot = Some(result) });
        let host = job.header.host;
        // SAFETY: the owner waits for the latch, as a worker: it does not block. From here on the
        // job may be gone.
        if unsafe { Latch::set(&raw const job.latch) } {
            sleepers.latch_was_set(host);
        }
    }
}

/// Drops a value. If that panics, no thread hears of it, and the payload of the panic is dropped as
/// well. If that panics too, the second payload is leaked.
pub(super) fn discard<T>(value: T) {
    if let Err(payload) = catch_unwind(AssertUnwindSafe(|| drop(value)))
        && let Err(again) = catch_unwind(AssertUnwindSafe(|| drop(payload)))
    {
        mem::forget(again);
    }
}
