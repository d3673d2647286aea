//! Spawning a future as a task, and the handle that waits for its output.

use std::panic::{RefUnwindSafe, UnwindSafe};
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::{fmt, mem};

use super::task::{JoinState, Joinable, Task};
use crate::scheduler::block_on::block_on;
use crate::scheduler::executor::Executor;
use crate::scheduler::executor::pool::Pool;
use crate::scheduler::executor::worker::Worker;
use crate::scheduler::task::JoinError;
use crate::sync::budget::Admission;
use crate::sync::discard;

/// The size, in bytes, above which a future gets an allocation of its own. Without optimization,
/// each move on its way into the task would take that much of the stack.
const LARGE_FUTURE: usize = 2048;

impl Executor {
    /// Starts `future` as a task that holds no thread while it waits, as Go's `go` does. Inside a
    /// task, [`task::spawn`](crate::task::spawn) does the same without a reference to the executor.
    /// The module [`task`](crate::task) says how tasks are scheduled.
    ///
    /// **A shutdown, and so a drop of the executor, does not wait for a task that waits.** It drops
    /// the future between two polls, as the end of `main` ends goroutines. To let a task finish,
    /// await or join its handle first. A task that is spawned after the shutdown is dropped at
    /// once. In both cases the handle reports [`JoinError::Cancelled`].
    ///
    /// # Panics
    /// Panics if the executor has no workers.
    ///
    /// # Examples
    /// ```
    /// use bisim::{channel, scheduler::Executor};
    ///
    /// // The first task waits for the second, although there is only one worker.
    /// let executor = Executor::new(1);
    /// let (sender, receiver) = channel::rendezvous();
    /// let task = executor.spawn_async(async move { receiver.recv_async().await });
    /// executor.spawn_async(async move { sender.send_async(7).await });
    /// assert_eq!(task.join()?, Ok(7));
    /// # Ok::<(), bisim::scheduler::JoinError>(())
    /// ```
    pub fn spawn_async<F>(&self, future: F) -> JoinHandle<F::Output>
    where
        F: Future<Output: Send> + Send + 'static,
    {
        assert!(self.workers() > 0, "a future needs a worker: create the executor with at least 1");
        JoinHandle::spawn(&self.pool, future)
    }
}

/// Spawns `future` on the executor of which this thread is a worker, or else on `default`.
pub(crate) fn spawn_here_or<F>(
    future: F,
    default: fn() -> &'static Executor,
) -> JoinHandle<F::Output>
where
    F: Future<Output: Send> + Send + 'static,
{
    // SAFETY: the reference ends with this call.
    let pool = unsafe { Worker::of_any_pool() }.map_or_else(|| &default().pool, Worker::pool);
    JoinHandle::spawn(pool, future)
}

/// A handle to the output of a task. Another task can await it, and a thread can
/// [`join`](Self::join) it. Both return a [`JoinError`] if the task panicked, or if a shutdown
/// cancelled it. By then the task's future has been dropped.
///
/// Dropping the handle *detaches* the task, which goes on running. Its output is then dropped as
/// soon as it is available, and a panic in that drop is ignored.
///
/// ```
/// use bisim::{scheduler::JoinError, task};
///
/// let parent = task::spawn(async {
///     let child = task::spawn(async { panic!("no input") });
///     matches!(child.await, Err(JoinError::Panicked(_)))
/// });
/// assert!(parent.join()?);
/// # Ok::<(), JoinError>(())
/// ```
pub struct JoinHandle<R> {
    /// `None` once the handle has returned the outcome.
    pub(super) task: Option<Arc<dyn Joinable<R>>>,
    admission: Admission,
}

// A task's panic is stored as an ordinary outcome, and only the owner of the handle takes that.
impl<R> UnwindSafe for JoinHandle<R> {}
impl<R> RefUnwindSafe for JoinHandle<R> {}

impl<R> JoinHandle<R> {
    fn spawn<F>(pool: &Arc<Pool>, future: F) -> Self
    where
        F: Future<Output = R> + Send + 'static,
        R: Send + 'static,
    {
        let task: Arc<dyn Joinable<R>> = if const { size_of::<F>() > LARGE_FUTURE } {
            Task::spawn(pool, Box::pin(future))
        } else {
            Task::spawn(pool, future)
        };
        Self { task: Some(task), admission: Admission::default() }
    }

    /// Returns whether the task has finished, panicked or been cancelled. Does not wait for it.
    pub fn is_finished(&self) -> bool {
        self.task
            .as_ref()
            .is_none_or(|task| !matches!(*task.join_state().lock(), JoinState::Unfinished(_)))
    }

    /// Blocks this thread until the task has ended, and returns its output.
    ///
    /// A worker that calls this runs nothing meanwhile, so the task needs another worker. Inside a
    /// task, await the handle instead.
    ///
    /// # Errors
    /// Returns a [`JoinError`] if the task panicked or was cancelled.
    pub fn join(self) -> Result<R, JoinError> {
        block_on(self)
    }
}

impl<R> Future for JoinHandle<R> {
    type Output = Result<R, JoinError>;

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Self::Output> {
        // After a shutdown each new task has ended at once, so a loop of spawns never waits.
        ready!(self.admission.poll(context.waker()));
        let task = self.task.as_ref().expect("a finished handle must not be polled again");
        // A waker can run any code, so it is cloned and dropped outside the lock.
        let waker = context.waker().clone();
        let mut join_state = task.join_state().lock();
        let after = match *join_state {
            JoinState::Unfinished(_) => JoinState::Unfinished(Some(waker)),
            _ => JoinState::Detached,
        };
        let before = mem::replace(&mut *join_state, after);
        drop(join_state);

        let JoinState::Finished(outcome) = before else { return Poll::Pending };
        self.task = None;
        Poll::Ready(outcome)
    }
}

impl<R> Drop for JoinHandle<R> {
    fn drop(&mut self) {
        if let Some(task) = &self.task {
            // This may be the task's output, whose destructor may panic.
            let before = mem::replace(&mut *task.join_state().lock(), JoinState::Detached);
            discard(before);
        }
    }
}

impl<R> fmt::Debug for JoinHandle<R> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("JoinHandle").field("is_finished", &self.is_finished()).finish()
    }
}
