//! Delayed and periodic tasks, and the thread that hands them to the workers when they are due.

use std::sync::Arc;
use std::time::Duration;

use super::Executor;
use super::job::HeapJob;
use super::pool::Pool;
use crate::scheduler::task::SubmitError;
#[cfg(any(model_loom, model_shuttle))]
use crate::scheduler::timers::Clock;
use crate::scheduler::timers::Timer;
use crate::sync::Thread;

impl Executor {
    /// Runs a task once, no earlier than `delay` from now. [`Timer`] has the details.
    ///
    /// ```
    /// use std::time::Duration;
    ///
    /// let executor = bisim::scheduler::Executor::new(1);
    /// let soon = executor.spawn_after(Duration::from_millis(2), || 7).unwrap();
    /// let never = executor.spawn_after(Duration::MAX, || 8).unwrap();
    /// assert_eq!(soon.join().unwrap(), 7);
    /// assert!(never.cancel());
    /// ```
    ///
    /// # Errors
    /// Returns the task if the executor is shut down.
    ///
    /// # Panics
    /// Panics if the timer thread cannot be spawned, or if 2³¹ − 1 timers are pending.
    pub fn spawn_after<F, R>(&self, delay: Duration, task: F) -> Result<Timer<R>, SubmitError<F>>
    where
        F: FnOnce() -> R + Send + 'static,
        R: Send + 'static,
    {
        self.pool.timers.after(delay, task, || self.start_timer_thread())
    }

    /// Runs a task at each multiple of `period` from now, until it is cancelled or panics. Its runs
    /// never overlap, and missed periods are skipped. [`Timer`] has the details.
    ///
    /// # Errors
    /// Returns the task if the executor is shut down.
    ///
    /// # Panics
    /// Panics in the same cases as [`spawn_after`](Self::spawn_after).
    ///
    /// # Examples
    /// ```
    /// use std::{sync::mpsc, time::Duration};
    /// use bisim::scheduler::{Executor, JoinError};
    ///
    /// let executor = Executor::new(1);
    /// let (sender, ticks) = mpsc::channel();
    /// let timer = executor.spawn_every(Duration::from_millis(1), move || _ = sender.send(()))?;
    /// assert_eq!(ticks.iter().take(3).count(), 3);
    ///
    /// // Dropping the timer would not stop it. Cancel it, and wait for a run in progress.
    /// assert!(timer.cancel());
    /// assert!(matches!(timer.join(), Err(JoinError::Cancelled)));
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    pub fn spawn_every<F>(&self, period: Duration, task: F) -> Result<Timer<()>, SubmitError<F>>
    where
        F: FnMut() + Send + 'static,
    {
        self.pool.timers.every(period, task, || self.start_timer_thread())
    }

    /// Returns the executor's virtual clock, which exists only under loom and shuttle.
    #[cfg(any(model_loom, model_shuttle))]
    pub fn clock(&self) -> &Clock {
        &self.pool.timers.clock
    }

    /// Spawns the timer thread. The caller holds the lock of a table that is still open, so no
    /// shutdown has started to join the threads.
    fn start_timer_thread(&self) {
        let pool = Arc::clone(&self.pool);
        let thread = Thread::start("timers".to_owned(), pool.stack, move || drive(&pool));
        let thread = thread.unwrap_or_else(|why| panic!("no thread for the timers: {why}"));
        self.threads.lock().push(thread);
    }
}

/// The body of the timer thread. It hands expired timers to the workers, or runs them itself if
/// there are none.
fn drive(pool: &Pool) {
    pool.add_runner();
    while let Some(key) = pool.timers.next_expired() {
        if pool.workers() == 0 {
            pool.timers.run(key);
            continue;
        }
        let timers = Arc::clone(&pool.timers);
        // SAFETY: the closure borrows nothing.
        let job = unsafe { HeapJob::boxed(move || timers.run(key), |_, _| {}, None) };
        match pool.due.push(job) {
            Ok(()) => pool.sleepers.notify(None),
            // The table closes before the queue does, so this only frees the job.
            Err(refused) => refused.run(&pool.sleepers),
        }
    }
    pool.join_timer_helper();
    pool.timers.drop_abandoned();
    if pool.workers() == 0 && pool.sleepers.is_shutting_down() {
        // A task on this thread may have called `shutdown`, which then ran no tasks.
        pool.run_remaining();
    }
}
