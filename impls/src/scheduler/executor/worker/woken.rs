//! The turns that a worker gives to woken tasks: its own, those that it steals, and those that it
//! rescues from a blocked worker.

use std::cell::Cell;
use std::time::Duration;

use super::Worker;
use super::pace::Pace;
use crate::scheduler::executor::job::JobRef;
use crate::scheduler::executor::pool::Pool;
use crate::scheduler::executor::run_queues::End;
use crate::sync::{Deadline, production_or_explored};

/// The most woken tasks, or other jobs, that a worker runs in a row while the other kind waits.
const STREAK: u32 = production_or_explored(32, 2);
/// The number of turns between two readings of the clock for a rescue.
const RESCUE_TURNS: u32 = production_or_explored(16, 2);
/// The least time between two rescues by one worker.
const RESCUE_INTERVAL: Duration = Duration::from_millis(1);

/// The kind of jobs that a worker prefers, and the number that it has run in a row.
#[derive(Clone, Copy)]
enum Streak {
    Woken(u32),
    Others(u32),
}

/// The part of a worker's state that concerns woken tasks.
pub(super) struct Turns {
    streak: Cell<Streak>,
    /// Whether the worker's run queue may hold a job. While it is `false`, no lock is taken.
    has_woken: Cell<bool>,
    count: Cell<u32>,
    /// The distance to the worker that the last rescue checked.
    victim: Cell<usize>,
    /// The earliest time of the next rescue. It is `None` before the first.
    next_rescue: Cell<Option<Deadline>>,
    pub(super) pace: Pace,
}

impl Turns {
    pub(super) fn new() -> Self {
        Self {
            streak: Cell::new(Streak::Woken(0)),
            has_woken: Cell::new(false),
            count: Cell::new(0),
            victim: Cell::new(0),
            next_rescue: Cell::new(None),
            pace: Pace::new(),
        }
    }

    /// Records that the worker has stolen woken tasks.
    pub(super) fn note_theft(&self) {
        self.has_woken.set(true);
        self.pace.note_theft();
    }
}

impl Worker {
    /// Returns the next job while this worker has woken tasks, or a rescued one.
    ///
    /// Tasks that keep waking each other would starve all other jobs. So streaks of the two kinds
    /// alternate, and each streak of woken tasks begins with the oldest.
    #[inline]
    pub(super) fn find_in_turn(&self) -> Option<JobRef> {
        let turns = &self.turns;
        turns.count.set(turns.count.get().wrapping_add(1));
        if turns.count.get().is_multiple_of(RESCUE_TURNS)
            && let Some(job) = self.rescue()
        {
            return Some(job);
        }
        if !turns.has_woken.get() {
            return None;
        }

        let woken = match turns.streak.get() {
            Streak::Woken(woken @ ..STREAK) => woken,
            Streak::Woken(_) => return self.continue_others(0),
            Streak::Others(others @ ..STREAK) => return self.continue_others(others),
            Streak::Others(_) => 0,
        };
        self.continue_woken(woken)
    }

    fn continue_others(&self, length: u32) -> Option<JobRef> {
        self.turns.streak.set(Streak::Others(length + 1));
        self.find().or_else(|| self.continue_woken(0))
    }

    #[inline]
    fn continue_woken(&self, length: u32) -> Option<JobRef> {
        let end = if length == 0 { End::Queue } else { End::Slot };
        let job = self.pool.run_queues.take(self.number(), end);
        self.turns.has_woken.set(job.is_some());
        self.turns.streak.set(Streak::Woken(if job.is_some() { length + 1 } else { 0 }));
        job
    }

    /// Checks the next worker in turn. If it seems to be blocked, moves its woken tasks to the
    /// injector, and returns the oldest job of its deque.
    ///
    /// Only idle workers steal. So without this, the tasks of a blocked worker would wait for as
    /// long as all others are busy.
    fn rescue(&self) -> Option<JobRef> {
        let (pool, turns) = (&*self.pool, &self.turns);
        if pool.workers() == 1 || !turns.next_rescue.get().is_none_or(Deadline::has_passed) {
            return None;
        }
        turns.next_rescue.set(Some(Deadline::after(RESCUE_INTERVAL)));
        turns.victim.set(turns.victim.get() % (pool.workers() - 1) + 1);
        let victim = (self.number() + turns.victim.get()) % pool.workers();

        let jobs = pool.run_queues.rescue(victim)?;
        if !jobs.is_empty() {
            pool.inject_woken(jobs);
        }
        // The deque holds new tasks, and woken ones that the victim took from the injector.
        pool.tasks.steal(victim)
    }

    /// Steals tasks that another worker has woken, unless this worker has just done so. A batch
    /// that ends so soon has cost more to move than to run.
    pub(super) fn steal_woken(&self) -> Option<JobRef> {
        if !self.turns.pace.note_end() {
            return None;
        }
        let job = self.pool.run_queues.steal(self.number(), self.turns.pace.batch());
        job.inspect(|_| self.turns.note_theft())
    }

    /// Queues a task that this worker has woken. A task that has yielded goes to the `Queue`.
    #[inline]
    pub(in crate::scheduler::executor) fn put_woken(&self, job: JobRef, end: End) {
        // A streak of other jobs must not restart, or new tasks that yield would starve the rest.
        if end == End::Queue && matches!(self.turns.streak.get(), Streak::Woken(_)) {
            self.turns.streak.set(Streak::Others(0));
        }
        self.turns.has_woken.set(true);
        if self.pool.run_queues.put(self.number(), job, end) {
            self.pool.sleepers.notify(None);
        }
    }
}

impl Pool {
    /// Queues woken tasks where every worker finds them, and wakes a worker.
    pub(in crate::scheduler::executor) fn inject_woken(
        &self,
        jobs: impl IntoIterator<Item = JobRef>,
    ) {
        self.tasks.injector.push_woken(jobs);
        self.sleepers.notify(None);
    }
}
