//! The injector: the shared queue for jobs that non-worker threads submit.

use std::collections::VecDeque;
use std::mem;

use super::job::JobRef;
use super::sleepers::Host;
use crate::lock::Mutex;
use crate::scheduler::deque::Deque;
use crate::sync::Ordering::Relaxed;
use crate::sync::{AtomicU64, TaskStep, note_task};

/// The maximum number of extra tasks that a worker moves to its own deque at once.
const BATCH: usize = 32;

/// A FIFO queue of jobs, protected by a mutex. Workers poll it when their own deques are empty, and
/// occasionally before that, so that no job starves.
///
/// It has its own cache lines, so that a push does not evict what workers read in each search.
#[repr(align(128))]
pub(super) struct Injector {
    queue: Mutex<Queue>,
    /// The length of the queue, for reading without the lock. Relaxed access is enough: a pusher
    /// has a fence between its push and its check for sleepers, and a worker has one between
    /// announcing that it is idle and reading this.
    length: AtomicU64,
}

struct Queue {
    jobs: VecDeque<JobRef>,
    /// The jobs of woken futures. They take turns with `jobs`, so that neither kind waits for a
    /// backlog of the other.
    woken: VecDeque<JobRef>,
    is_turn_of_woken: bool,
    closed: bool,
    leftovers: Leftovers,
}

impl Queue {
    fn len(&self) -> u64 {
        (self.jobs.len() + self.woken.len()) as u64
    }
}

/// A count of the stale jobs that a queue may hold: jobs whose task `Handle::join` has already
/// started. The queue is swept only when they may outnumber the other jobs, so the amortized cost
/// per stale job is small.
#[derive(Clone, Copy)]
pub(super) struct Leftovers {
    begun: usize,
    others: usize,
}

impl Leftovers {
    /// Creates the count for a queue with `others` live jobs and no stale ones.
    pub(super) const fn among(others: usize) -> Self {
        Self { begun: 0, others }
    }

    /// Counts one more stale job. Returns whether the queue should be swept now.
    pub(super) fn add(&mut self) -> bool {
        self.begun += 1;
        // A few stale jobs do no harm.
        self.begun > self.others.max(BATCH)
    }
}

impl Injector {
    pub(super) fn new() -> Self {
        let queue = Queue {
            jobs: VecDeque::new(),
            woken: VecDeque::new(),
            is_turn_of_woken: false,
            closed: false,
            leftovers: Leftovers::among(0),
        };
        Self { queue: Mutex::new(queue), length: AtomicU64::new(0) }
    }

    /// Appends a job.
    ///
    /// # Errors
    /// Returns the job if the queue is closed.
    pub(super) fn push(&self, job: JobRef) -> Result<(), JobRef> {
        let mut queue = self.queue.lock();
        if queue.closed {
            return Err(job);
        }
        note_task(TaskStep::Accept { task: job.address() });
        queue.jobs.push_back(job);
        self.length.store(queue.len(), Relaxed);
        Ok(())
    }

    /// Appends the jobs of futures that were accepted earlier, even if the queue is closed.
    pub(super) fn push_woken(&self, jobs: impl IntoIterator<Item = JobRef>) {
        let mut queue = self.queue.lock();
        queue.woken.extend(jobs);
        self.length.store(queue.len(), Relaxed);
    }

    /// Closes the queue, so that later pushes fail.
    pub(super) fn close(&self) {
        self.queue.lock().closed = true;
    }

    /// Returns whether the queue is currently empty, without locking it.
    pub(super) fn is_empty(&self) -> bool {
        self.length.load(Relaxed) == 0
    }

    /// Returns the number of jobs.
    #[cfg(all(test, not(any(model_loom, model_shuttle))))]
    pub(super) fn len(&self) -> usize {
        self.queue.lock().jobs.len()
    }

    /// Removes and returns the oldest job, or the oldest woken future if that has its turn.
    pub(super) fn pop(&self) -> Option<JobRef> {
        if self.is_empty() {
            return None;
        }
        let mut queue = self.queue.lock();
        let takes_woken =
            !queue.woken.is_empty() && (queue.is_turn_of_woken || queue.jobs.is_empty());
        queue.is_turn_of_woken = !takes_woken;
        let job = if takes_woken { queue.woken.pop_front() } else { queue.jobs.pop_front() };
        self.length.store(queue.len(), Relaxed);
        job
    }

    /// Counts one more task that `Handle::join` has started and whose job may still be queued here.
    /// Once there may be many such stale jobs, removes and returns them all. Otherwise returns
    /// none.
    pub(super) fn take_begun(&self) -> VecDeque<JobRef> {
        if self.is_empty() {
            return VecDeque::new();
        }
        let mut queue = self.queue.lock();
        if !queue.leftovers.add() {
            return VecDeque::new();
        }
        let (begun, others) = mem::take(&mut queue.jobs).into_iter().partition(JobRef::has_begun);
        queue.jobs = others;
        queue.leftovers = Leftovers::among(queue.jobs.len());
        self.length.store(queue.len(), Relaxed);
        begun
    }

    /// Removes and returns the oldest subtask of `host`.
    pub(super) fn pop_subtask(&self, host: Host) -> Option<JobRef> {
        if self.is_empty() {
            return None;
        }
        let mut queue = self.queue.lock();
        let place = queue.jobs.iter().position(|job| job.host() == Some(host))?;
        let job = queue.jobs.remove(place);
        self.length.store(queue.len(), Relaxed);
        job
    }

    /// Returns whether the queue currently holds a subtask of `host`.
    pub(super) fn has_subtask(&self, host: Host) -> bool {
        !self.is_empty() && self.queue.lock().jobs.iter().any(|job| job.host() == Some(host))
    }

    /// Removes and returns the oldest job, and moves a share of the remaining ones to `deque`: one
    /// in `workers`, and at most `BATCH`. The owner of `deque` takes the oldest of these first. The
    /// returned flag says whether any were moved.
    pub(super) fn pop_batch(
        &self,
        deque: &Deque<JobRef>,
        workers: usize,
    ) -> Option<(JobRef, bool)> {
        if self.is_empty() {
            return None;
        }
        let mut queue = self.queue.lock();
        let job = queue.jobs.pop_front()?;
        let batch = (queue.jobs.len() / workers).min(BATCH);
        queue.jobs.drain(..batch).rev().for_each(|job| deque.push(job));
        self.length.store(queue.len(), Relaxed);
        Some((job, batch > 0))
    }
}
