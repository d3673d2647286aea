//! `join` on a worker: it runs the first closure, while other workers may steal the second.

use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::thread;

use super::Worker;
use crate::scheduler::executor::job::{AbortOnUnwind, JobRef, StackJob};
use crate::scheduler::executor::queues::FAIRNESS;
use crate::sync::discard;

impl Worker {
    /// Runs `a` on this worker, and `b` too unless another worker steals it first. Returns both
    /// results.
    #[inline]
    pub(in crate::scheduler::executor) fn join<A, B, RA, RB>(&self, a: A, b: B) -> (RA, RB)
    where
        A: FnOnce() -> RA,
        B: FnOnce() -> RB + Send,
        RB: Send,
    {
        let host = self.host.get();
        let job = StackJob::new(b, host);
        let guard = AbortOnUnwind;
        // SAFETY: this function does not return or unwind until `get_back` has made sure that no
        // other worker has the job, even if `a` panics.
        self.subtasks.push(unsafe { job.job_ref() });
        // A wake-up without a fence suffices: if it misses a worker, this thread runs the job.
        self.pool.sleepers.hint(host);
        match catch_unwind(AssertUnwindSafe(a)) {
            Ok(first) => {
                let second = if self.get_back(&job, guard) {
                    catch_unwind(AssertUnwindSafe(job.into_task()))
                } else {
                    job.into_result()
                };
                both(first, second)
            }
            Err(payload) => {
                // Only the first panic reaches the caller.
                if self.get_back(&job, guard) {
                    discard(job.into_task());
                } else {
                    discard(job.into_result());
                }
                resume_unwind(payload)
            }
        }
    }

    /// Takes `job` back from this worker's deque, and returns `true`. If another worker has stolen
    /// it, runs other subtasks until the job has finished, and returns `false`.
    #[inline]
    fn get_back<F, R>(&self, job: &StackJob<F, R>, guard: AbortOnUnwind) -> bool
    where
        F: FnOnce() -> R + Send,
        R: Send,
    {
        let is_back = match self.subtasks.take() {
            Some(newest) if newest.is(job) => true,
            newest => self.find_or_await(job, newest),
        };
        guard.disarm();
        is_back
    }

    /// Continues `get_back` after it has taken `newest` from the deque, which is not `job`.
    #[cold]
    fn find_or_await<F, R>(&self, job: &StackJob<F, R>, newest: Option<JobRef>) -> bool {
        // The first closure may have left other jobs on top of this one.
        let is_back = newest.is_some_and(|newest| {
            self.subtasks.push(newest);
            self.get_from_below(|taken| taken.is(job))
        });
        if !is_back {
            self.work_until(&job.latch);
        }
        is_back
    }

    /// Removes the job that `is_wanted` matches from below newer jobs in the deque. Returns `false`
    /// if it is no longer there.
    ///
    /// Runs a bounded number of the newer jobs on the way. It leaves the rest queued, because each
    /// of them may push more jobs without end.
    #[cold]
    fn get_from_below(&self, is_wanted: impl Fn(&JobRef) -> bool) -> bool {
        let early = self.early.get();
        // Run far fewer inside a job that was itself run this way, or they would pile up on this
        // stack.
        let most = FAIRNESS.checked_shr(2 * early).unwrap_or(0);
        for _ in 0..most {
            match self.subtasks.take() {
                Some(job) if is_wanted(&job) => return true,
                Some(job) => {
                    self.early.set(early + 1);
                    job.run(&self.pool.sleepers);
                    self.early.set(early);
                }
                None => return false,
            }
        }
        self.lift_out(is_wanted)
    }

    /// Removes the job that `is_wanted` matches from the deque, and keeps the other jobs in order.
    /// Returns `false` if it is not there.
    pub(super) fn lift_out(&self, is_wanted: impl Fn(&JobRef) -> bool) -> bool {
        let mut above = Vec::new();
        let mut found = false;
        while !found && let Some(job) = self.subtasks.take() {
            found = is_wanted(&job);
            if !found {
                above.push(job);
            }
        }
        above.into_iter().rev().for_each(|job| self.subtasks.push(job));
        // The other jobs were briefly in no queue, so a worker may have missed them.
        self.pool.sleepers.notify(Some(self.host.get()));
        found
    }
}

/// Returns both results, or resumes the panic of the second closure.
#[inline]
fn both<RA, RB>(first: RA, second: thread::Result<RB>) -> (RA, RB) {
    match second {
        Ok(second) => (first, second),
        Err(payload) => {
            discard(first);
            resume_unwind(payload)
        }
    }
}

/// Runs `a` and then `b` in this thread, and handles panics as a `join` without stealing would.
pub(in crate::scheduler::executor) fn in_turn<RA, RB>(
    a: impl FnOnce() -> RA,
    b: impl FnOnce() -> RB,
) -> (RA, RB) {
    match catch_unwind(AssertUnwindSafe(a)) {
        Ok(first) => both(first, catch_unwind(AssertUnwindSafe(b))),
        Err(payload) => {
            discard(b);
            resume_unwind(payload)
        }
    }
}
