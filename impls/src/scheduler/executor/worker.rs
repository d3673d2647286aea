//! The executor's worker threads.

mod join;
#[cfg(all(test, not(any(model_loom, model_shuttle))))]
mod tests;

use std::cell::Cell;
use std::mem;
use std::num::NonZero;
use std::ptr;
use std::sync::Arc;

use super::idlers::Nap;
use super::job::{AbortOnUnwind, JobRef};
use super::latch::Latch;
use super::pool::Pool;
use super::queues::{FAIRNESS, Own};
use super::sleepers::Host;
use super::tasks::Turns;
use crate::scheduler::deque::Deque;
use crate::sync;

pub(super) use join::in_turn;

/// The state of one worker thread, including its deques for tasks and for subtasks.
pub(super) struct Worker {
    pool: Arc<Pool>,
    /// The host ID of the top-level tasks that this worker starts.
    own_host: Host,
    tasks: Own,
    subtasks: Own,
    /// The host (top-level task) of the job that the worker is running.
    host: Cell<Host>,
    /// The number of searches so far, which drives the fairness interval.
    looks: Cell<u32>,
    /// The number of subtasks nested on this worker's stack that were started out of turn.
    early: Cell<u32>,
    /// Whether the last search took its job from `Pool::due`.
    took_timer: Cell<bool>,
    pub(super) turns: Turns,
}

impl Worker {
    pub(super) fn new(pool: Arc<Pool>, number: usize, tasks: Own, subtasks: Own) -> Self {
        let own_host = Host::MIN.saturating_add(number);
        let (host, looks, early) = (Cell::new(own_host), Cell::new(0), Cell::new(0));
        let (took_timer, turns) = (Cell::new(false), Turns::new(number));
        Self { pool, own_host, tasks, subtasks, host, looks, early, took_timer, turns }
    }

    /// Returns the current thread's worker, or `None` if the thread is not a worker of `pool`.
    ///
    /// # Safety
    /// The reference must not outlive the job that this thread is running.
    #[inline]
    pub(super) unsafe fn current<'a>(pool: *const Pool) -> Option<&'a Self> {
        // SAFETY: the caller makes the same promise.
        unsafe { Self::of_any_pool() }.filter(|worker| ptr::eq(Arc::as_ptr(&worker.pool), pool))
    }

    /// Returns the current thread's worker, or `None` if the thread is not a worker.
    ///
    /// # Safety
    /// The reference must not outlive the job that this thread is running.
    #[inline]
    pub(super) unsafe fn of_any_pool<'a>() -> Option<&'a Self> {
        let worker = sync::local().cast::<Self>();
        // SAFETY: the thread-local pointer is either null or points to the worker in this thread's
        // call of `run`, which outlasts each job. `Worker` is not `Sync`, and no two threads use it
        // at once: if `with_room` passes it to a helper thread, this thread waits until the helper
        // has finished.
        unsafe { worker.as_ref() }
    }

    /// Returns the state that all workers share.
    pub(super) fn pool(&self) -> &Arc<Pool> {
        &self.pool
    }

    /// Runs jobs until the pool has shut down and no work remains.
    pub(super) fn run(self) {
        self.pool.add_runner();
        let guard = AbortOnUnwind;
        // SAFETY: `self` stays in place until the pointer is reset below.
        unsafe { sync::set_local(ptr::from_ref(&self).cast()) };
        let (pool, mut stolen) = (&*self.pool, None);
        while pool.sleepers.begin_work() {
            let saw_shutdown = self.work(stolen.take());
            let has_jobs =
                |nap: Nap<'_>| pool.has_queued_jobs() || self.turns.watch(pool, nap, &mut stolen);
            pool.sleepers.become_idle(saw_shutdown, || pool.futures.is_any_pending(), has_jobs);
        }
        // SAFETY: the pointer may always be null.
        unsafe { sync::set_local(ptr::null()) };
        guard.disarm();
    }

    /// Runs jobs until there is none, beginning with the one that it has `stolen` as the watcher.
    /// Returns whether the shutdown began before the last search.
    fn work(&self, mut stolen: Option<JobRef>) -> bool {
        let mut was_idle = true;
        loop {
            // Read the flag first: a search that follows the shutdown finds every accepted task.
            let saw_shutdown = self.pool.sleepers.is_shutting_down();
            let shutdown_begins = || !saw_shutdown && self.pool.sleepers.is_shutting_down();
            let mut job = stolen.take();
            if job.is_none() && self.pool.futures.was_any_spawned() {
                job = self.turns.find_in_turn(&self.pool, || self.find());
                if job.is_none() {
                    // A theft may activate this worker's run queue, which then needs a watcher.
                    was_idle = true;
                    job = self.turns.steal_woken(&self.pool);
                }
            }
            let Some(job) = job.or_else(|| Self::search(|| self.find(), shutdown_begins)) else {
                return saw_shutdown;
            };

            // Threads that pushed other jobs may have relied on this idle worker to run them.
            if mem::take(&mut was_idle) {
                self.pool.sleepers.wake_another_if(|| self.pool.has_jobs());
            }

            // A subtask belongs to a top-level task, its host. A top-level task becomes a host
            // itself, under this worker's ID.
            self.switch_host(job.host().unwrap_or(self.own_host));
            job.run(&self.pool.sleepers);
        }
    }

    /// Switches this worker to `host` before it runs a job at the bottom of its stack. If the host
    /// changes, moves the worker's queued subtasks to the injector.
    fn switch_host(&self, host: Host) {
        if self.host.replace(host) != host {
            // Workers that wait inside the previous host will no longer steal from this deque.
            while let Some(subtask) = self.subtasks.take() {
                self.push_to_injector(subtask);
            }
            self.pool.switch_host(self.own_host, host);
        }
    }

    /// Runs subtasks of the current top-level task, the host, until a latch is set. Sleeps while
    /// there is none.
    #[cold]
    fn work_until(&self, latch: &Latch) {
        // `self.early` counts the subtasks on this stack that were taken out of turn, for fairness.
        // A search increments it when it returns such a subtask.
        let (host, out_of_turn_depth) = (self.host.get(), self.early.get());
        let find = || {
            // The previous subtask has ended, so it no longer counts as nested on this stack.
            self.early.set(out_of_turn_depth);
            Self::search(|| self.find_subtask(host), || latch.is_set())
        };

        self.pool.work_until(latch, host, find);
        self.early.set(out_of_turn_depth);
    }

    /// Searches for a job for a few microseconds, unless it is interrupted.
    fn search(find: impl Fn() -> Option<JobRef>, interrupted: impl Fn() -> bool) -> Option<JobRef> {
        let attempt = || match find() {
            None if !interrupted() => None,
            job => Some(job),
        };
        attempt().or_else(|| sync::retry(attempt)).flatten()
    }

    /// Searches each queue once for a job of any kind. Due timers and other jobs take turns, so
    /// that neither can starve the other.
    fn find(&self) -> Option<JobRef> {
        if !self.took_timer.replace(false) {
            return self.find_timer().or_else(|| self.find_task());
        }
        self.find_task().or_else(|| self.find_timer())
    }

    fn find_timer(&self) -> Option<JobRef> {
        self.pool.due.pop().inspect(|_| self.took_timer.set(true))
    }

    /// Searches for a task or a subtask. Prefers top-level tasks, because waiting workers cannot
    /// run them, but occasionally prefers subtasks for fairness.
    fn find_task(&self) -> Option<JobRef> {
        let looks = self.looks.get().wrapping_add(1);
        self.looks.set(looks);
        let Pool { tasks, subtasks, .. } = &*self.pool;
        // The stack is empty, so it holds no job that was taken out of turn.
        let depth = Cell::new(0);
        let task = || self.tasks.find(tasks, &depth, |_| true, |deque| self.inject(deque));
        let subtask =
            || self.subtasks.find(subtasks, &depth, |_| true, |_| subtasks.injector.pop());
        match looks.is_multiple_of(FAIRNESS) {
            true => subtask().or_else(task),
            false => task().or_else(subtask),
        }
    }

    /// Takes the oldest task from the injector, and moves a batch of further tasks to `deque`.
    fn inject(&self, deque: &Deque<JobRef>) -> Option<JobRef> {
        let (job, more) = self.pool.tasks.injector.pop_batch(deque, self.pool.workers())?;
        if more {
            // The moved tasks were briefly in no queue, so a worker may have missed them.
            self.pool.sleepers.notify(None);
        }
        Some(job)
    }

    /// Searches for a subtask of `host`, the top-level task: in this worker's deque, in those of
    /// the other workers that run `host`, and in the injector.
    fn find_subtask(&self, host: Host) -> Option<JobRef> {
        let subtasks = &self.pool.subtasks;
        let may_steal_from = |worker| self.pool.runs_host(worker, host);
        loop {
            let pop_injector = |_: &_| subtasks.injector.pop_subtask(host);
            // `find` counts in `self.early` the subtasks that it takes out of turn, for fairness.
            let subtask =
                self.subtasks.find(subtasks, &self.early, may_steal_from, pop_injector)?;
            if subtask.host() == Some(host) {
                return Some(subtask);
            }

            // The victim switched to another host during the theft. This worker must not run that
            // host's subtask, so it leaves it to the others and searches again.
            self.push_to_injector(subtask);
        }
    }

    fn push_to_injector(&self, subtask: JobRef) {
        self.pool.push_to_injector(subtask).expect("the queue for subtasks is never closed");
    }
}

/// The methods that behave differently on the pool's workers and on other threads.
impl Pool {
    /// Returns the host for the tasks of a new scope at the address `scope`. Returns `None` if the
    /// caller will not run them: it is not a worker, and the pool has workers.
    pub(super) fn host(&self, scope: NonZero<usize>) -> Option<Host> {
        // SAFETY: the reference ends with this call.
        match unsafe { Worker::current(self) } {
            Some(worker) => Some(worker.host.get()),
            None => (self.workers() == 0).then_some(scope),
        }
    }

    /// Queues a job, in the current worker's deque if possible and otherwise in the injector, and
    /// wakes a worker.
    ///
    /// # Errors
    /// Returns the job if it is a top-level task from a non-worker thread and the shutdown has
    /// begun.
    pub(super) fn submit(&self, job: JobRef) -> Result<(), JobRef> {
        // SAFETY: the reference ends with this call.
        let (host, worker) = (job.host(), unsafe { Worker::current(self) });
        match (host, worker) {
            (None, Some(worker)) => worker.tasks.push(job),
            (None, None) => self.tasks.injector.push(job)?,
            (Some(host), Some(worker)) if worker.host.get() == host => worker.subtasks.push(job),
            (Some(_), _) => return self.push_to_injector(job),
        }
        self.sleepers.notify(host);
        Ok(())
    }

    /// Waits until the latch of a scope is set. Meanwhile a worker runs subtasks of its host;
    /// without workers any thread does so.
    ///
    /// The latch must outlive the call that sets it.
    pub(super) fn wait(&self, latch: &Latch, host: Option<Host>) {
        let Some(host) = host else { return latch.block() };
        // SAFETY: the reference ends with this call.
        sync::with_room(self.stack, || match unsafe { Worker::current(self) } {
            Some(worker) => worker.work_until(latch),
            None => self.work_until(latch, host, || self.subtasks.injector.pop_subtask(host)),
        });
    }

    /// Frees the queued jobs of tasks that `Handle::join` has already started, before they become
    /// many. Otherwise a queue would grow for as long as no worker searches it.
    pub(super) fn free_begun(&self) {
        // SAFETY: the reference ends with this call.
        let worker = unsafe { Worker::current(self) };
        if !worker.is_some_and(|worker| worker.tasks.free_begun(&self.sleepers)) {
            let begun = self.tasks.injector.take_begun();
            begun.into_iter().for_each(|job| job.run(&self.sleepers));
        }
    }
}
