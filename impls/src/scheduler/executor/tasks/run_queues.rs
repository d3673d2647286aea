//! The run queues: each worker's slot for the task that it woke last, and a FIFO queue behind it.
//!
//! A task that wakes another usually waits soon afterwards, so the same core should run both.
//! A wake-up therefore notifies no idle worker, unless it *activates* a run queue. While any run
//! queue is active, one idle worker, the *watcher*, naps instead of sleeping, and steals after each
//! nap. It deactivates the run queues that have fallen out of use.

#[cfg(all(test, model_loom))]
mod tests;

use std::collections::VecDeque;
use std::mem;

use crate::lock::Mutex;
use crate::scheduler::executor::job::JobRef;
use crate::sync::Ordering::{Relaxed, SeqCst};
use crate::sync::{self, AtomicU32, AtomicU64, Section, TaskStep, fence, note_task};

/// A worker that takes more tasks during one nap keeps the task in its slot. It would run that task
/// sooner than a thief could.
const FEW_TAKES: u32 = sync::production_or_explored(16, 0);

/// The run queues of all workers.
pub(super) struct RunQueues {
    queues: Box<[Padded]>,
    /// The number of active run queues. It changes under the lock of the queue in question.
    active: AtomicU64,
    /// 1 while a worker watches, and otherwise 0.
    watchers: AtomicU32,
}

#[repr(align(128))]
struct Padded(Mutex<RunQueue>);

/// The woken tasks of one worker. Only that worker adds any.
#[derive(Default)]
struct RunQueue {
    slot: Option<JobRef>,
    queue: VecDeque<JobRef>,
    /// The number of tasks that the owner has taken since another worker last checked this.
    takes: u32,
    /// A run queue that holds a task is always active.
    is_active: bool,
}

impl RunQueue {
    /// Reports the end of a critical section to loom and shuttle.
    #[inline]
    #[cfg_attr(any(model_loom, model_shuttle), track_caller)]
    fn note(&self, section: Section, owner: usize) {
        let (has_slot, queued, is_active) = (self.slot.is_some(), self.queue.len(), self.is_active);
        note_task(TaskStep::RunQueue { section, owner, has_slot, queued, is_active });
    }
}

/// An end of a run queue.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum End {
    Slot,
    Queue,
}

impl RunQueues {
    pub(super) fn new(workers: usize) -> Self {
        let queues = (0..workers).map(|_| Padded(Mutex::default())).collect();
        Self { queues, active: AtomicU64::new(0), watchers: AtomicU32::new(0) }
    }

    /// Adds `job` to the run queue of `owner`. The job that was in the slot moves to the queue.
    /// Returns `true` if this activates the run queue. The caller must then notify an idle worker.
    #[inline]
    pub(super) fn put(&self, owner: usize, job: JobRef, end: End) -> bool {
        let mut own = self.queues[owner].0.lock();
        // A yield empties the slot too, so that the task there runs before the one that yields.
        if let Some(displaced) = own.slot.take() {
            own.queue.push_back(displaced);
        }
        match end {
            End::Slot => own.slot = Some(job),
            End::Queue => own.queue.push_back(job),
        }
        self.activate(&mut own, owner)
    }

    #[inline]
    fn activate(&self, own: &mut RunQueue, owner: usize) -> bool {
        let was_active = mem::replace(&mut own.is_active, true);
        if !was_active {
            // Relaxed: the fence of a notification follows this, and an idle worker has one between
            // its announcement and `needs_watcher`.
            self.active.fetch_add(1, Relaxed);
        }
        own.note(Section::Put, owner);
        !was_active
    }

    /// Takes a job from the run queue of `owner`, from the `preferred` end if that has one.
    #[inline]
    pub(super) fn take(&self, owner: usize, preferred: End) -> Option<JobRef> {
        let mut own = self.queues[owner].0.lock();
        let RunQueue { slot, queue, takes, .. } = &mut *own;
        let job = match preferred {
            End::Slot => slot.take().or_else(|| queue.pop_front()),
            End::Queue => queue.pop_front().or_else(|| slot.take()),
        }?;
        *takes = takes.saturating_add(1);
        own.note(Section::Take, owner);
        Some(job)
    }

    /// Steals the older half of the first queue that has jobs, but at most `batch`. Returns the
    /// oldest job, and moves the others to the empty run queue of `thief`. The caller must then
    /// wake another worker.
    pub(super) fn steal(&self, thief: usize, batch: usize) -> Option<JobRef> {
        let count = self.queues.len();
        (1..count).find_map(|distance| {
            let mut victim = self.queues[(thief + distance) % count].0.lock();
            let oldest = victim.queue.pop_front()?;
            let half = (victim.queue.len() / 2).min(batch - 1);
            let others: Vec<_> = victim.queue.drain(..half).collect();
            victim.note(Section::Steal, (thief + distance) % count);
            drop(victim);

            if !others.is_empty() {
                let mut own = self.queues[thief].0.lock();
                own.queue.extend(others);
                self.activate(&mut own, thief);
            }
            Some(oldest)
        })
    }

    /// Takes all jobs of `owner`, oldest first. Returns `None` if that worker has taken one itself
    /// since the last check, and so is not blocked.
    pub(super) fn rescue(&self, owner: usize) -> Option<VecDeque<JobRef>> {
        let mut victim = self.queues[owner].0.lock();
        if mem::take(&mut victim.takes) > 0 {
            return None;
        }
        let mut jobs = mem::take(&mut victim.queue);
        jobs.extend(victim.slot.take());
        victim.note(Section::Rescue, owner);
        Some(jobs)
    }

    /// Returns whether a run queue is active, and no worker watches.
    pub(super) fn needs_watcher(&self) -> bool {
        self.active.load(Relaxed) > 0 && self.watchers.load(Relaxed) == 0
    }

    /// Returns whether no run queue is active, and no worker watches.
    #[cfg(all(test, not(any(model_loom, model_shuttle))))]
    pub(super) fn is_at_rest(&self) -> bool {
        self.active.load(Relaxed) == 0 && self.watchers.load(Relaxed) == 0
    }

    /// Makes the idle worker `thief` the watcher, for as long as one is needed. `nap` sleeps
    /// briefly, and returns `false` if a notification has ended the sleep.
    pub(super) fn watch(&self, thief: usize, batch: usize, nap: impl Fn() -> bool) -> Watched {
        while self.needs_watcher() && self.watchers.swap(1, Relaxed) == 0 {
            let watched = self.nap_and_steal(thief, batch, &nap);
            self.watchers.swap(0, Relaxed);
            note_task(TaskStep::StopWatching);
            if !matches!(watched, Watched::Nothing) {
                return watched;
            }
            // SeqCst: pairs with the fence of an idle worker. If that worker has left a newly
            // active run queue to this watcher, the next test sees it.
            fence(SeqCst);
        }
        Watched::Nothing
    }

    fn nap_and_steal(&self, thief: usize, batch: usize, nap: impl Fn() -> bool) -> Watched {
        while self.active.load(Relaxed) > 0 {
            if !nap() {
                return Watched::Notified;
            }
            (0..self.queues.len()).for_each(|owner| self.inspect(owner));
            if let Some(job) = self.steal(thief, batch) {
                return Watched::Stolen(job);
            }
        }
        Watched::Nothing
    }

    /// Moves the job in the slot of a slow worker to its queue, where a thief can take it.
    /// Deactivates a run queue that is empty and has not been used since the last check.
    fn inspect(&self, owner: usize) {
        let mut inspected = self.queues[owner].0.lock();
        let RunQueue { slot, queue, takes, is_active } = &mut *inspected;
        let takes = mem::take(takes);
        if takes < FEW_TAKES + 1 {
            queue.extend(slot.take());
        }
        if *is_active && takes == 0 && queue.is_empty() {
            *is_active = false;
            self.active.fetch_sub(1, Relaxed);
        }
        inspected.note(Section::Inspect, owner);
    }
}

/// The reason why a worker does not watch any more.
pub(super) enum Watched {
    /// No run queue is active, or another worker watches. The worker may sleep.
    Nothing,
    /// A notification has ended a nap, so the worker must search for a job.
    Notified,
    /// The worker has stolen this job.
    Stolen(JobRef),
}
