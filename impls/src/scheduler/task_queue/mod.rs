//! A simple thread pool: one bounded FIFO queue of tasks, and executor threads that take from it.

#[cfg(all(test, not(any(model_loom, model_shuttle))))]
mod tests;

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::thread;

use crate::channel::{self, Closed, Receiver, Sender, TrySendError};
use crate::lock::{Mutex, WaitGroup};
use crate::scheduler::task::{JoinError, Shutdown, SubmitError, as_runner};
use crate::sync::{self, Thread, ThreadId, discard};

/// A queued task, without its type.
struct Job {
    /// Runs the task and sends its outcome to its handle, without unwinding. Dropping it instead
    /// closes the handle's channel, which reports the cancellation.
    run: Box<dyn FnOnce() + Send>,
    /// A second owner of the task's closure, so that dropping `run` calls no destructor of the
    /// user.
    task: Arc<dyn Slot>,
}

/// The slot for a task's closure, which its job and the call of `submit` share.
trait Slot: Send + Sync {
    /// Drops the closure in the current thread, even if `submit` has not returned yet.
    fn cancel(&self);
}

impl<F: Send> Slot for Mutex<Option<F>> {
    fn cancel(&self) {
        let task = self.lock().take();
        discard(task);
    }
}

/// A handle for waiting for a task of a [`TaskQueue`] and taking its result.
///
/// Dropping the handle does not cancel the task. If that drops a result whose destructor panics,
/// the panic is ignored.
#[derive(Debug)]
#[must_use = "a task whose handle is dropped runs, but its outcome is lost"]
pub struct Submitted<R> {
    /// The channel that delivers the outcome. It is `None` only during `drop`.
    outcome: Option<Receiver<thread::Result<R>>>,
}

impl<R> Submitted<R> {
    /// Waits for the task to finish, and returns its result.
    ///
    /// A task that calls this occupies its executor thread. If all executors wait for tasks that
    /// are still queued, they deadlock.
    ///
    /// # Errors
    /// Returns a [`JoinError`] if the task panicked or was cancelled.
    pub fn join(self) -> Result<R, JoinError> {
        let outcome = self.outcome.as_ref().expect("it is there until the drop");
        match outcome.recv() {
            Ok(outcome) => outcome.map_err(JoinError::panicked),
            Err(Closed) => Err(JoinError::Cancelled),
        }
    }
}

impl<R> Drop for Submitted<R> {
    fn drop(&mut self) {
        discard(self.outcome.take());
    }
}

/// The textbook thread pool: a bounded FIFO queue of tasks, and threads that run them.
///
/// The queue is one of this crate's channels, and each *executor* is a thread that receives from
/// it. From the moment when `submit` has returned, no task that is submitted later leaves the queue
/// before this one. Several executors may still begin their tasks in any order. For many small
/// tasks, or tasks that wait for each other, use [`Executor`](super::Executor).
///
/// ```
/// use bisim::scheduler::{Shutdown, TaskQueue};
///
/// let queue = TaskQueue::new(2, 16);
/// let task = queue.submit(|| 6 * 7).expect("the queue is open");
/// assert_eq!(task.join().unwrap(), 42);
/// queue.shutdown(Shutdown::Drain);
/// assert!(queue.submit(|| ()).is_err());
/// ```
///
/// A panic ends its task, never its executor, and [`Submitted::join`] returns it. The queue drops
/// unclaimed results and cancelled tasks, and ignores a panic in such a drop. An unclaimed result
/// is dropped by its executor or with its handle, whichever comes later. A cancelled task is
/// dropped by the call of [`shutdown`](Self::shutdown) that cancels it.
#[derive(Debug)]
pub struct TaskQueue {
    sender: Sender<Job>,
    /// The receiver through which a cancelling shutdown removes the queued tasks.
    receiver: Receiver<Job>,
    executors: Mutex<Vec<Thread>>,
    /// The threads in which `shutdown` must not wait: the executors, and those that are dropping
    /// cancelled tasks.
    names: Arc<Mutex<Vec<ThreadId>>>,
    /// The calls of `shutdown` that may hold cancelled tasks.
    cancelling: WaitGroup,
}

impl TaskQueue {
    /// Creates a queue with room for `capacity` tasks, and spawns `executors` threads. With a
    /// capacity of 0, each task is handed directly to a waiting executor.
    ///
    /// # Panics
    /// Panics if `executors` is 0, or if the operating system cannot spawn a thread.
    pub fn new(executors: usize, capacity: usize) -> Self {
        Self::with_stack_size(executors, capacity, sync::usual_stack())
    }

    /// Like [`new`](Self::new), but each executor has a stack of `stack_size` bytes, and at least
    /// 64 KiB. An executor runs one task at a time, so each task can use the whole stack.
    ///
    /// # Panics
    /// Panics like [`new`](Self::new), or if the system cannot provide a stack of this size.
    pub fn with_stack_size(executors: usize, capacity: usize, stack_size: usize) -> Self {
        assert!(executors > 0, "a queue of tasks needs an executor");
        let mut threads = Vec::new();
        threads.try_reserve_exact(executors).expect("no system has so many threads");
        let (sender, receiver) = channel::bounded(capacity);
        let queue = Self {
            sender,
            receiver,
            executors: Mutex::new(threads),
            names: Arc::new(Mutex::new(Vec::new())),
            cancelling: WaitGroup::new(),
        };
        for number in 0..executors {
            let (receiver, names) = (queue.receiver.clone(), Arc::clone(&queue.names));
            let body = move || {
                names.lock().push(sync::thread_id());
                receiver.iter().for_each(|job| (job.run)());
            };
            let thread = Thread::start(format!("executor {number}"), stack_size, body);
            let thread = thread.unwrap_or_else(|why| panic!("no thread for an executor: {why}"));
            queue.executors.lock().push(thread);
        }
        queue
    }

    /// Submits a task, and waits while the queue is full.
    ///
    /// A task that calls this occupies its executor while the queue is full. If all executors do
    /// so, they deadlock.
    ///
    /// # Errors
    /// Returns the task if the queue is closed before or during the call.
    pub fn submit<F, R>(&self, task: F) -> Result<Submitted<R>, SubmitError<F>>
    where
        F: FnOnce() -> R + Send + 'static,
        R: Send + 'static,
    {
        self.submit_with(task, |job| {
            self.sender.send(job).map_err(|error| TrySendError::Closed(error.0))
        })
    }

    /// Submits a task if there is room for it.
    ///
    /// # Errors
    /// Returns the task if the queue is full or closed.
    ///
    /// # Examples
    /// ```
    /// let queue = bisim::scheduler::TaskQueue::new(1, 4);
    /// let answer = match queue.try_submit(|| 6 * 7) {
    ///     Ok(task) => task.join()?,
    ///     // The error returns the task, so the caller can run it instead.
    ///     Err(rejected) => rejected.into_inner()(),
    /// };
    /// assert_eq!(answer, 42);
    /// # Ok::<(), bisim::scheduler::JoinError>(())
    /// ```
    pub fn try_submit<F, R>(&self, task: F) -> Result<Submitted<R>, SubmitError<F>>
    where
        F: FnOnce() -> R + Send + 'static,
        R: Send + 'static,
    {
        self.submit_with(task, |job| self.sender.try_send(job))
    }

    /// Sends a job that runs the task and reports its outcome. The job and this call share the
    /// task, so that the call can return it if the queue refuses the job.
    fn submit_with<F, R>(
        &self,
        task: F,
        send: impl FnOnce(Job) -> Result<(), TrySendError<Job>>,
    ) -> Result<Submitted<R>, SubmitError<F>>
    where
        F: FnOnce() -> R + Send + 'static,
        R: Send + 'static,
    {
        let slot = Arc::new(Mutex::new(Some(task)));
        let job_slot = Arc::clone(&slot);
        let (outcome_sender, outcome_receiver) = channel::bounded(1);
        let run = move || {
            let task = job_slot.lock().take().expect("only a job that comes back has no task");
            let unclaimed = outcome_sender.send(catch_unwind(AssertUnwindSafe(task)));
            // If the handle is gone, the outcome comes back. Drop it, and ignore a panic in that.
            discard(unclaimed);
        };

        let Err(error) = send(Job { run: Box::new(run), task: slot.clone() }) else {
            // The thread that runs or cancels the job empties `slot`, so this call drops no task.
            return Ok(Submitted { outcome: Some(outcome_receiver) });
        };

        // The queue has refused the job, so return the task to the caller.
        let task = slot.lock().take().expect("a job that comes back has not run");
        Err(match error {
            TrySendError::Full(_) => SubmitError::Full(task),
            TrySendError::Closed(_) => SubmitError::Closed(task),
        })
    }

    /// Returns the number of queued tasks that have not started.
    pub fn len(&self) -> usize {
        self.receiver.len()
    }

    /// Returns whether no task is queued. Tasks may still be running.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Closes the queue, and waits until every submitted task has finished or been cancelled and
    /// all executors have exited.
    ///
    /// [`Shutdown::Cancel`] removes all queued tasks in one step. So if a task is cancelled, no
    /// task behind it in the queue runs.
    ///
    /// A cancellation reaches all handles before the first closure is dropped, so the destructor of
    /// one task may join another. The call drops these closures in the current thread, so their
    /// destructors must not wait for the caller. A concurrent call waits until they are dropped.
    ///
    /// A call from one of this queue's own tasks, or from the destructor of a cancelled one, does
    /// not wait, because it would wait for itself.
    pub fn shutdown(&self, how: Shutdown) {
        self.sender.close();

        if how == Shutdown::Cancel {
            let _cancelling = self.cancelling.enter();
            // Keep only `job.task`. Dropping `job.run` reports the cancellation to the handle. All
            // reports come first, because the destructor of one task may join a later one.
            let tasks: Vec<_> = self.receiver.take_remaining().map(|job| job.task).collect();
            // `names` holds the IDs of the threads in which `shutdown` must not wait. List this
            // thread there while it drops the tasks, because a destructor may call `shutdown`.
            as_runner(&self.names, || tasks.iter().for_each(|task| task.cancel()));
        }

        // An executor, or a thread that is dropping cancelled tasks, would wait for itself.
        if self.names.lock().contains(&sync::thread_id()) {
            return;
        }

        // A concurrent shutdown holds this lock until the executors have ended.
        let mut executors = self.executors.lock();
        executors.drain(..).for_each(Thread::join);
        // Wait for other `shutdown` calls to drop their cancelled tasks. Each enters `cancelling`
        // before it takes any, and the queue is empty by now, so this wait misses none.
        self.cancelling.wait();
    }
}

/// Shuts down with [`Shutdown::Drain`], so all submitted tasks run before the drop returns. In one
/// of this queue's own tasks, the drop does not wait.
impl Drop for TaskQueue {
    fn drop(&mut self) {
        self.shutdown(Shutdown::Drain);
    }
}
