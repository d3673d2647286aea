//! The state that the workers of an executor share.

use std::sync::{Arc, Mutex, PoisonError};

use super::injector::Injector;
use super::job::JobRef;
use super::latch::Latch;
use super::queues::{Own, Queues};
use super::sleepers::{Host, Sleepers};
use super::tasks::Futures;
use crate::scheduler::task::{Shutdown, as_runner};
use crate::scheduler::timers::{Cleanup, Timers};
use crate::sync::Ordering::Relaxed;
use crate::sync::{AtomicU64, Thread, thread_id};

/// The state that an executor's workers share: the job queues, the sleeping workers and the timers.
///
/// A task may wait for any other task. So a worker that waits inside a task runs only subtasks of
/// that same task. These cannot wait for anything below them on the stack, unless the tasks wait in
/// a cycle.
pub(super) struct Pool {
    /// The queues of top-level tasks, which only workers outside any task may take.
    pub(super) tasks: Queues,
    /// The queues of subtasks: the second closures of joins, and the tasks of a worker's scopes.
    pub(super) subtasks: Queues,
    /// The jobs of expired timers, and of the woken futures that are in no worker's run queue. They
    /// never move to a deque, where newer tasks could bury them.
    pub(super) due: Injector,
    pub(super) sleepers: Sleepers,
    pub(super) timers: Arc<Timers>,
    /// The thread that drops the timers' closures if the timer thread itself has begun the
    /// shutdown. Only the timer thread takes this lock, so loom and shuttle need not see it.
    timer_helper: Mutex<Option<Thread>>,
    /// For each worker, the host (top-level task) of the job that it is running. Initially each
    /// worker is its own host.
    hosts: Box<[AtomicU64]>,
    /// The stack size of the pool's threads, in bytes.
    pub(super) stack: usize,
    pub(super) futures: Futures,
}

impl Pool {
    /// Creates a pool. Also returns each worker's two deques, one for tasks and one for subtasks.
    pub(super) fn new(workers: usize, stack: usize) -> (Self, impl Iterator<Item = (Own, Own)>) {
        let timers = Arc::new(Timers::new());
        let ((tasks, own_tasks), (subtasks, own_subtasks)) =
            (Queues::new(workers), Queues::new(workers));
        let pool = Self {
            tasks,
            subtasks,
            due: Injector::new(),
            sleepers: Sleepers::new(workers),
            timers,
            timer_helper: Mutex::new(None),
            hosts: (1..=workers as u64).map(AtomicU64::new).collect(),
            stack,
            futures: Futures::new(workers),
        };
        (pool, own_tasks.into_iter().zip(own_subtasks))
    }

    /// Returns the number of workers.
    pub(super) fn workers(&self) -> usize {
        self.hosts.len()
    }

    /// Returns whether an idle worker would have a job to take, or run queues to watch.
    pub(super) fn has_jobs(&self) -> bool {
        self.has_queued_jobs() || self.futures.needs_watcher()
    }

    /// Returns whether any queue but a run queue holds a job.
    pub(super) fn has_queued_jobs(&self) -> bool {
        !self.tasks.is_empty() || !self.subtasks.is_empty() || !self.due.is_empty()
    }

    /// Accepts no more tasks, cancels the timers, and begins the shutdown. Subtasks are still
    /// accepted, because the thread that waits for them runs them.
    ///
    /// A runner leaves the closures of the timers to another thread, because their destructors
    /// may wait for the task that the runner is in. Any other caller drops them.
    pub(super) fn shut_down(self: &Arc<Self>, how: Shutdown, is_runner: bool) {
        let cleanup = self.timers.close(is_runner);
        self.due.close();
        self.tasks.injector.close();
        self.sleepers.shut_down(how);
        // The workers drop these futures instead of polling them.
        self.futures.wake_all();
        match cleanup {
            Cleanup::Drop(keys) => {
                keys.into_iter().for_each(|key| self.timers.drop_cancelled(key));
                // Another thread may have taken over a closure.
                self.timers.dropping.wait();
            }
            // Without workers, the caller is a task on the timer thread. It may go on to wait for
            // a destructor, so the closures cannot wait for that thread.
            Cleanup::Delegate if self.workers() == 0 => self.start_timer_helper(),
            Cleanup::Delegate | Cleanup::Nothing => {}
        }
    }

    /// Spawns a thread that drops the timers' closures. If the system has no thread left, the timer
    /// thread drops them after its current task.
    fn start_timer_helper(self: &Arc<Self>) {
        let pool = Arc::clone(self);
        let helper = Thread::start("timers-helper".to_owned(), self.stack, move || {
            pool.add_runner();
            pool.timers.drop_abandoned();
        });
        *self.timer_helper.lock().unwrap_or_else(PoisonError::into_inner) = helper.ok();
    }

    /// Waits for the timer thread's helper, if it has one.
    pub(super) fn join_timer_helper(&self) {
        let helper = self.timer_helper.lock().unwrap_or_else(PoisonError::into_inner).take();
        helper.into_iter().for_each(Thread::join);
    }

    /// Returns whether `worker` is running the top-level task `host` or one of its subtasks.
    pub(super) fn runs_host(&self, worker: usize, host: Host) -> bool {
        // Relaxed: a thief checks the host of each job that it steals.
        self.hosts[worker].load(Relaxed) == host.get() as u64
    }

    /// Records that a worker now runs jobs of `host`. `worker` identifies it by its own host
    /// number.
    pub(super) fn switch_host(&self, worker: Host, host: Host) {
        self.hosts[worker.get() - 1].store(host.get() as u64, Relaxed);
    }

    /// Pushes a subtask to the shared injector, where every worker can find it, and wakes a worker.
    /// A thread uses this when it is not running the subtask's host.
    ///
    /// # Errors
    /// Returns the subtask if the injector is closed.
    pub(super) fn push_to_injector(&self, subtask: JobRef) -> Result<(), JobRef> {
        let host = subtask.host();
        self.subtasks.injector.push(subtask)?;
        self.sleepers.notify(host);
        Ok(())
    }

    /// Runs the subtasks of `host` that `find` returns, until `latch` is set. Sleeps while there
    /// are none.
    pub(super) fn work_until(&self, latch: &Latch, host: Host, find: impl Fn() -> Option<JobRef>) {
        let mut idle = false;
        while !latch.is_set() {
            let job = find();
            if idle && job.is_some() {
                self.sleepers.wake_another_if(|| self.has_jobs());
            }
            idle = job.is_none();
            match job {
                Some(job) => job.run(&self.sleepers),
                None => self.sleepers.sleep_until(latch, host, || self.has_subtask(host)),
            }
        }
        if idle {
            self.sleepers.wake_another_if(|| self.has_jobs());
        }
    }

    /// Returns whether a subtask of the top-level task `host` appears to be queued.
    fn has_subtask(&self, host: Host) -> bool {
        let mut workers = self.subtasks.stealers.iter().enumerate();
        workers.any(|(worker, deque)| self.runs_host(worker, host) && !deque.is_empty())
            || self.subtasks.injector.has_subtask(host)
    }

    /// Registers the current thread as one that runs the pool's jobs, so a shutdown does not wait
    /// in it.
    pub(super) fn add_runner(&self) {
        self.timers.runners.lock().push(thread_id());
    }

    /// Returns whether this thread is a worker, the timer thread or its helper, is inside
    /// [`run_all`](Self::run_all), or is dropping a closure that the shutdown has cancelled.
    pub(super) fn is_runner(&self) -> bool {
        self.timers.runners.lock().contains(&thread_id())
    }

    /// Runs or cancels, in this thread, all tasks that no thread has started. These tasks must not
    /// call it again, because the nested call could run a task that waits for them.
    pub(super) fn run_all(&self) {
        as_runner(&self.timers.runners, || self.run_remaining());
    }

    /// Like [`run_all`](Self::run_all), for a thread that is already registered as a runner.
    pub(super) fn run_remaining(&self) {
        while let Some(job) = self.tasks.injector.pop() {
            job.run(&self.sleepers);
        }
    }
}
