//! A worker's search for a job: in its own deque, in other workers' deques, and in the injector.

use std::cell::Cell;
use std::iter;

use super::injector::{Injector, Leftovers};
use super::job::JobRef;
use super::sleepers::Sleepers;
use crate::scheduler::deque::{Deque, Steal, Stealer};
use crate::sync;

/// The initial capacity of a worker's deque. It is small under loom, where each fence visits every
/// slot.
const CAPACITY: usize = if matches!(sync::KIND, sync::Kind::Loom) { 2 } else { 256 };

/// The interval, in searches, at which a worker prefers a job that it would usually take last.
/// Otherwise tasks that keep spawning others would starve the rest. It must be a power of two.
pub(super) const FAIRNESS: u32 = 64;

/// The stealing ends of all workers' deques, and the injector for jobs from other threads.
pub(super) struct Queues {
    pub(super) stealers: Box<[Stealer<JobRef>]>,
    pub(super) injector: Injector,
}

/// The owner's end of one worker's deque.
pub(super) struct Own {
    number: usize,
    deque: Deque<JobRef>,
    /// The number of searches so far, which drives the fairness interval.
    looks: Cell<u32>,
    /// Whether the last job came from the oldest end of the deque, and has pushed no other.
    takes_oldest: Cell<bool>,
    leftovers: Cell<Leftovers>,
}

impl Queues {
    /// Creates the shared queues, and the owner's end of each worker's deque.
    pub(super) fn new(workers: usize) -> (Self, Vec<Own>) {
        let own = |number| Own {
            number,
            deque: Deque::new(CAPACITY),
            looks: Cell::new(0),
            takes_oldest: Cell::new(false),
            leftovers: Cell::new(Leftovers::among(0)),
        };
        let owns: Vec<_> = (0..workers).map(own).collect();
        let stealers = owns.iter().map(|own| own.deque.stealer()).collect();
        (Self { stealers, injector: Injector::new() }, owns)
    }

    /// Returns whether all the queues appear empty.
    pub(super) fn is_empty(&self) -> bool {
        self.injector.is_empty() && self.stealers.iter().all(Stealer::is_empty)
    }

    /// Steals the oldest job of the worker `victim`, and retries after a lost race. Returns `None`
    /// if its deque is empty.
    pub(super) fn steal(&self, victim: usize) -> Option<JobRef> {
        let victim = &self.stealers[victim];
        // `is_empty` is only a hint, but it is cheap. The worker finds a missed job before it
        // sleeps.
        while !victim.is_empty() {
            match victim.steal() {
                Steal::Task(job) => return Some(job),
                Steal::Empty => break,
                // A lost race means that another thread took a job, so the loop makes progress.
                Steal::Lost => sync::spin_loop(),
            }
        }
        None
    }

    /// Steals a job from a worker other than `thief`. Tries each victim that `may_steal_from`
    /// allows, starting at a random one.
    fn steal_from_others(
        &self,
        thief: usize,
        may_steal_from: impl Fn(usize) -> bool,
    ) -> Option<JobRef> {
        let workers = self.stealers.len();
        let first = sync::random_below(workers);
        let others = (0..workers).map(|next| (first + next) % workers);
        let mut victims = others.filter(|victim| *victim != thief && may_steal_from(*victim));
        victims.find_map(|victim| self.steal(victim))
    }
}

impl Own {
    /// Pushes a job onto this worker's deque, where others can steal it.
    #[inline]
    pub(super) fn push(&self, job: JobRef) {
        self.takes_oldest.set(false);
        self.deque.push(job);
    }

    /// Removes and returns the newest job.
    #[inline]
    pub(super) fn take(&self) -> Option<JobRef> {
        self.deque.take()
    }

    /// Frees stale jobs in this deque, after `Handle::join` has started one more task. A job is
    /// stale if its task was started in that way.
    ///
    /// Frees those at the newest end of the deque, and sweeps the whole deque if there may be many.
    /// Returns whether it freed any.
    pub(super) fn free_begun(&self, sleepers: &Sleepers) -> bool {
        let mut found = false;
        while let Some(newest) = self.take() {
            if !newest.has_begun() {
                self.push(newest);
                found = found || self.search_begun(sleepers);
                // The job was briefly in no queue, so a worker may have missed it.
                sleepers.notify(None);
                break;
            }
            newest.run(sleepers);
            found = true;
        }
        found
    }

    fn search_begun(&self, sleepers: &Sleepers) -> bool {
        let mut leftovers = self.leftovers.get();
        let many = leftovers.add();
        self.leftovers.set(leftovers);
        if !many {
            return false;
        }
        let jobs = iter::from_fn(|| self.take());
        let (begun, others): (Vec<_>, Vec<_>) = jobs.partition(JobRef::has_begun);
        self.leftovers.set(Leftovers::among(others.len()));
        others.into_iter().rev().for_each(|job| self.push(job));
        let found = !begun.is_empty();
        begun.into_iter().for_each(|job| job.run(sleepers));
        found
    }

    /// Searches each queue once: this deque, the deques of the workers that `may_steal_from`
    /// allows, then the injector. For fairness it sometimes takes an old job [out of
    /// turn](Self::find_out_of_turn) instead.
    ///
    /// `out_of_turn_depth` counts the jobs on this thread's stack that were taken out of turn. The
    /// caller must restore it when the returned job has ended.
    pub(super) fn find(
        &self,
        queues: &Queues,
        out_of_turn_depth: &Cell<u32>,
        may_steal_from: impl Fn(usize) -> bool,
        pop_injector: impl Fn(&Deque<JobRef>) -> Option<JobRef>,
    ) -> Option<JobRef> {
        if let Some(job) = self.find_out_of_turn(queues, out_of_turn_depth.get(), &pop_injector) {
            out_of_turn_depth.set(out_of_turn_depth.get() + 1);
            return Some(job);
        }

        // `take` costs a fence even if the deque is empty; `is_empty` does not.
        let is_empty = queues.stealers[self.number].is_empty();
        let newest = if is_empty { None } else { self.take() };
        newest
            .or_else(|| queues.steal_from_others(self.number, may_steal_from))
            .or_else(|| pop_injector(&self.deque))
    }

    /// Occasionally returns a job that may have waited for long, alternating between the injector
    /// and the oldest end of this deque. It tries on every 64th search.
    ///
    /// The turn of the oldest end lasts until a job pushes another, or until the injector's turn.
    /// So one turn frees many jobs that lie below a job which keeps respawning itself. It starts
    /// only one job that spawns more, so the deque does not grow as in a breadth-first search.
    ///
    /// The interval doubles for each of the `depth` jobs on this stack that were found in this way.
    /// Otherwise such jobs would nest ever deeper.
    fn find_out_of_turn(
        &self,
        queues: &Queues,
        depth: u32,
        pop_injector: impl Fn(&Deque<JobRef>) -> Option<JobRef>,
    ) -> Option<JobRef> {
        let looks = self.looks.get().wrapping_add(1);
        self.looks.set(looks);
        // A power of two, so that no division is needed.
        let (looks, distance) = (u64::from(looks), u64::from(FAIRNESS) << depth.min(32));
        let continues = self.takes_oldest.replace(false) && depth == 0;
        let is_new_turn = looks & (distance - 1) == 0;
        if is_new_turn && looks & distance != 0 {
            return pop_injector(&self.deque);
        }
        if !is_new_turn && !continues {
            return None;
        }
        queues.steal(self.number).inspect(|_| self.takes_oldest.set(true))
    }
}
