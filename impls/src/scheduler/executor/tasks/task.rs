//! A task: a future, the state that decides who polls it, and its outcome.
//!
//! A task has at most one job, and only the thread that runs this job accesses the future.
//!
//! | state | job | a wake-up |
//! |---|---|---|
//! | `PARKED` | none | sets `WOKEN`, and queues a job |
//! | `WOKEN` | queued, or still running | does nothing |
//! | `RUNNING` | running | sets `WOKEN`, so that the worker queues the job again |
//!
//! A future that has ended is never parked, so it is never queued again.

use std::mem::{self, ManuallyDrop};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::pin::Pin;
use std::ptr::{self, NonNull};
use std::sync::Arc;
use std::task::{Context, Poll, Wake, Waker};

use super::registry::Entry;
use super::run_queues::End;
use super::turns::share_woken;
use crate::lock::Mutex;
use crate::scheduler::deque::Pointer as _;
use crate::scheduler::executor::job::{Header, JobRef};
use crate::scheduler::executor::pool::Pool;
use crate::scheduler::executor::sleepers::Sleepers;
use crate::scheduler::executor::worker::Worker;
use crate::scheduler::task::JoinError;
use crate::sync::Ordering::{Acquire, Relaxed, Release};
use crate::sync::{AtomicU32, TaskStep, UnsafeCell, budget, discard, note_task};

const PARKED: u32 = 0;
const WOKEN: u32 = 1;
const RUNNING: u32 = 2;

/// A future, its job and its outcome, in one allocation.
#[repr(C)]
pub(super) struct Task<F: Future> {
    header: Header,
    state: AtomicU32,
    pool: Arc<Pool>,
    join_state: Mutex<JoinState<F::Output>>,
    body: UnsafeCell<Body<F>>,
}

/// The part of a task that belongs to the holder of its job.
struct Body<F> {
    /// The future, until it ends. It is pinned.
    future: Option<F>,
    /// The future's entry in the registry, once it has returned `Pending`.
    entry: Option<Entry>,
}

/// The progress of a task, as its handle sees it.
pub(super) enum JoinState<R> {
    /// The task has not ended. The waker is that of the handle's latest poll.
    Unfinished(Option<Waker>),
    Finished(Result<R, JoinError>),
    /// The handle has taken the outcome, or was dropped.
    Detached,
}

/// A task, for a handle that does not know the type of the future.
pub(super) trait Joinable<R>: Send + Sync {
    fn join_state(&self) -> &Mutex<JoinState<R>>;
}

impl<F: Future<Output: Send> + Send> Joinable<F::Output> for Task<F> {
    fn join_state(&self) -> &Mutex<JoinState<F::Output>> {
        &self.join_state
    }
}

// SAFETY: only the holder of the one job accesses `body`, which is `Send`. The orderings of `state`
// and the queues order one holder after the other.
unsafe impl<F: Future<Output: Send> + Send> Sync for Task<F> {}

impl<F: Future<Output: Send> + Send + 'static> Task<F> {
    /// Creates a task and queues its job, or cancels the future if the shutdown has begun. The pool
    /// must have workers.
    pub(super) fn spawn(pool: &Arc<Pool>, future: F) -> Arc<Self> {
        pool.futures.note_spawn();
        let task = Arc::new(Self {
            header: Header::new(Self::act, None),
            state: AtomicU32::new(WOKEN),
            pool: Arc::clone(pool),
            join_state: Mutex::new(JoinState::Unfinished(None)),
            body: UnsafeCell::new(Body { future: Some(future), entry: None }),
        });

        // SAFETY: this is the first job.
        let job = unsafe { Arc::clone(&task).into_job() };
        let queued = if pool.sleepers.is_open() { pool.submit(job) } else { Err(job) };
        if let Err(refused) = queued {
            // SAFETY: `into_job` has leaked an `Arc` for this job.
            let task = unsafe { Arc::from_raw(refused.into_raw().cast_const().cast::<Self>()) };
            // SAFETY: this thread holds the one job.
            task.body.with_mut(|body| task.end(unsafe { &mut *body }, Err(JoinError::Cancelled)));
        }
        task
    }

    /// Returns the job that polls the future.
    ///
    /// # Safety
    /// The task must have no other job.
    unsafe fn into_job(self: Arc<Self>) -> JobRef {
        // SAFETY: the task starts with its header, is `Sync`, and the leaked `Arc` keeps it alive.
        unsafe { JobRef::new(Arc::into_raw(self)) }
    }

    unsafe fn act(this: NonNull<Header>, _: &Sleepers) {
        let this = this.cast::<Self>().as_ptr().cast_const();
        // SAFETY: `into_job` has leaked this `Arc`. The waker only borrows it, and is not dropped.
        let (task, borrowed) = unsafe { (Arc::from_raw(this), Arc::from_raw(this)) };
        let waker = ManuallyDrop::new(Waker::from(borrowed));
        // SAFETY: the reference ends with this job.
        let worker = unsafe { Worker::current(&*task.pool) }.expect("only workers run futures");

        // Acquire: pairs with the Release in `mark_woken`, so the poll sees the cause of each
        // wake-up that has found the task already woken.
        task.state.swap(RUNNING, Acquire);
        note_task(TaskStep::Begin { task: this.addr() });
        // SAFETY: this thread holds the one job.
        let has_ended = task.body.with_mut(|body| task.run(unsafe { &mut *body }, &waker, worker));
        if !has_ended && !task.park() {
            // SAFETY: the task was not parked, so no waker has created a job.
            worker.turns.put_woken(worker.pool(), unsafe { task.into_job() }, End::Queue);
        }
    }

    /// Polls the future once, unless a shutdown cancels it. Returns whether it has ended.
    #[inline]
    fn run(&self, body: &mut Body<F>, waker: &Waker, worker: &Worker) -> bool {
        let sleepers = &self.pool.sleepers;
        let has_begun = body.entry.is_some();
        // A drain still gives a task its first poll.
        let is_cancelled =
            if has_begun { sleepers.is_shutting_down() } else { sleepers.is_cancelling() };
        if is_cancelled {
            self.end(body, Err(JoinError::Cancelled));
            return true;
        }

        let future = body.future.as_mut().expect("a future that has ended has no job");
        // SAFETY: the task never moves, and `end` drops the future in place.
        let future = unsafe { Pin::new_unchecked(future) };
        let poll = AssertUnwindSafe(|| future.poll(&mut Context::from_waker(waker)));
        let outcome = match budget::limit(|| catch_unwind(poll)) {
            Ok(Poll::Ready(output)) => Ok(output),
            Err(payload) => Err(JoinError::panicked(payload)),
            Ok(Poll::Pending) if has_begun => return false,
            Ok(Poll::Pending) => {
                let registry = &self.pool.futures.registry;
                body.entry = Some(registry.insert(worker.turns.worker, waker.clone()));
                // Register first. A shutdown that has missed the entry had begun before that.
                if !sleepers.is_shutting_down() {
                    note_task(TaskStep::Register);
                    return false;
                }
                Err(JoinError::Cancelled)
            }
        };
        self.end(body, outcome);
        true
    }

    /// Drops the future, and then gives `outcome` to the handle. No panic leaves this function.
    fn end(&self, body: &mut Body<F>, outcome: Result<F::Output, JoinError>) {
        // The assignment takes place even if the destructor panics.
        discard(catch_unwind(AssertUnwindSafe(|| body.future = None)));

        let mut join_state = self.join_state.lock();
        if let JoinState::Unfinished(joiner) = &mut *join_state {
            let joiner = mem::take(joiner);
            *join_state = JoinState::Finished(outcome);
            drop(join_state);
            discard(catch_unwind(AssertUnwindSafe(|| joiner.map(Waker::wake))));
        } else {
            drop(join_state);
            discard(outcome);
        }

        if let Some(entry) = body.entry.take() {
            self.pool.futures.registry.remove(entry);
        }
    }

    /// Parks the task after a poll. Returns `false` if it was woken during that poll.
    #[inline]
    fn park(&self) -> bool {
        // Release: pairs with the Acquire in `act`, so the next poll sees this one.
        let is_parked = self.state.compare_exchange(RUNNING, PARKED, Release, Relaxed).is_ok();
        note_task(TaskStep::Park { is_parked });
        is_parked
    }

    /// Records a wake-up. Returns `true` if the caller must queue a job.
    #[inline]
    fn mark_woken(&self) -> bool {
        // Release: pairs with the Acquire in `act`. As a swap, it also passes on that of `park`.
        let found = self.state.swap(WOKEN, Release);
        note_task(TaskStep::Wake { task: ptr::from_ref(self).addr(), found });
        found == PARKED
    }

    /// Queues a job for the task.
    ///
    /// # Safety
    /// The task must have no other job.
    #[inline]
    unsafe fn queue(self: Arc<Self>) {
        // SAFETY: the reference ends with this call.
        match unsafe { Worker::current(&*self.pool) } {
            Some(worker) => {
                // SAFETY: the caller guarantees it.
                worker.turns.put_woken(worker.pool(), unsafe { self.into_job() }, End::Slot);
            }
            // SAFETY: the caller guarantees it. The clone leaves `self` to keep the pool alive.
            None => share_woken(&self.pool, [unsafe { Arc::clone(&self).into_job() }]),
        }
    }
}

impl<F: Future<Output: Send> + Send + 'static> Wake for Task<F> {
    fn wake(self: Arc<Self>) {
        if self.mark_woken() {
            // SAFETY: a parked task has no job, and only one swap finds it parked.
            unsafe { self.queue() }
        }
    }

    fn wake_by_ref(self: &Arc<Self>) {
        if self.mark_woken() {
            // SAFETY: as in `wake`.
            unsafe { Arc::clone(self).queue() }
        }
    }
}
