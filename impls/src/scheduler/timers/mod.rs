//! The timers of an executor: a locked table of closures, with their deadlines in a timing wheel.
//!
//! This module starts no thread. The executor's timer thread calls `Timers::next_expired`, and
//! its workers call `Timers::run`.

#[cfg(not(any(model_loom, model_shuttle)))]
mod clock;
#[cfg(any(model_loom, model_shuttle))]
#[path = "virtual_clock.rs"]
mod clock;
mod handle;
mod slab;
mod step;
mod table;
mod wheel;

use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use crate::lock::{Mutex, WaitGroup};
use crate::scheduler::task::{SubmitError, as_runner};
use crate::sync::Ordering::Relaxed;
use crate::sync::{self, AtomicU32, ThreadId, discard};
use handle::{Delayed, Periodic, Promise};
use slab::Key;
use table::{Finished, Polled, Schedule, Table, Task};

pub use handle::Timer;
#[cfg(all(test, not(any(model_loom, model_shuttle))))]
pub(super) use slab::VISITS;
pub use wheel::{TimerKey, TimingWheel};
#[cfg(not(any(model_loom, model_shuttle)))]
use {clock::Clock, step::TimerStep};
#[cfg(any(model_loom, model_shuttle))]
pub use {clock::Clock, step::TimerStep};

/// The timers of one executor. No user code, not even a destructor, runs while the table is locked.
pub(super) struct Timers {
    /// The timer thread's wake-up flag: 1 if it must poll the table again before it sleeps, else 0.
    ///
    /// All accesses are relaxed. The timer thread clears the flag before it locks the table, and
    /// other threads set it after they have unlocked. So if the timer thread has missed a change,
    /// the lock orders its clearing of the flag before the wake-up for that change.
    rung: AtomicU32,
    table: Mutex<Table>,
    pub(super) clock: Clock,
    /// The threads that are dropping the closure of a timer that the shutdown has cancelled.
    pub(super) dropping: WaitGroup,
    /// The threads in which a shutdown must not wait: those in `dropping`, the workers (even after
    /// their last job), the timer thread and its helper, and the threads that run the remaining
    /// tasks of an executor without workers.
    pub(super) runners: Mutex<Vec<ThreadId>>,
    /// Whether a shutdown has left the cancelled closures to the timer thread. The table's lock
    /// orders the accesses, so loom and shuttle need not see them.
    is_abandoned: AtomicBool,
}

/// The work that [`Timers::close`] leaves to its caller.
pub(super) enum Cleanup {
    Nothing,
    /// Pass these keys to [`Timers::drop_cancelled`], and wait for the threads in `dropping`.
    Drop(Vec<Key>),
    /// Ensure that another thread calls [`Timers::drop_abandoned`]. At most one caller gets this.
    Delegate,
}

impl Timers {
    pub(super) fn new() -> Self {
        let (rung, table) = (AtomicU32::new(0), Mutex::new(Table::new()));
        let (clock, dropping, runners) = (Clock::new(), WaitGroup::new(), Mutex::new(Vec::new()));
        Self { rung, table, clock, dropping, runners, is_abandoned: AtomicBool::new(false) }
    }

    /// Adds a timer that runs `task` once. The first timer calls `start_thread`.
    pub(super) fn after<F, R>(
        self: &Arc<Self>,
        delay: Duration,
        task: F,
        start_thread: impl FnOnce(),
    ) -> Result<Timer<R>, SubmitError<F>>
    where
        F: FnOnce() -> R + Send + 'static,
        R: Send + 'static,
    {
        self.schedule(Schedule::After(delay), task, Delayed::boxed, start_thread)
    }

    /// Adds a timer that runs `task` once per period. The first timer calls `start_thread`.
    pub(super) fn every<F: FnMut() + Send + 'static>(
        self: &Arc<Self>,
        period: Duration,
        task: F,
        start_thread: impl FnOnce(),
    ) -> Result<Timer<()>, SubmitError<F>> {
        self.schedule(Schedule::Every(period), task, Periodic::boxed, start_thread)
    }

    fn schedule<F, R>(
        self: &Arc<Self>,
        schedule: Schedule,
        task: F,
        boxed: fn(F, Promise<R>) -> Box<dyn Task>,
        start_thread: impl FnOnce(),
    ) -> Result<Timer<R>, SubmitError<F>> {
        let mut table = self.table.lock();
        if table.is_closed() {
            drop(table);
            return Err(SubmitError::Closed(task));
        }
        table.start_once(start_thread);
        let (promise, outcome) = Promise::new();
        let (key, armed) = table.schedule(self.clock.now(), schedule, boxed(task, promise));
        self.clock.note(TimerStep::Schedule { timer: key.serial, tick: armed.tick });
        drop(table);
        self.wake_timer_thread_if(armed.rings);
        Ok(Timer::new(Arc::clone(self), key, outcome))
    }

    /// Cancels all timers, refuses new ones, and ends the timer thread. The caller must drop the
    /// cancelled closures, unless `delegates_drops` is true. Then another thread drops them in
    /// [`drop_abandoned`](Self::drop_abandoned).
    pub(super) fn close(&self, delegates_drops: bool) -> Cleanup {
        let mut table = self.table.lock();
        let is_first_close = !table.is_closed();
        if is_first_close {
            self.is_abandoned.store(delegates_drops, Relaxed);
        }
        let must_wake = table.close();

        let cleanup = match (table.has_cancelled(), delegates_drops) {
            // There are cancelled closures, and the caller drops them itself.
            (true, false) => Cleanup::Drop(table.cancelled()),
            // Only the call that closed the table can hand them to another thread.
            (true, true) if is_first_close => Cleanup::Delegate,
            // There are none, or an earlier call has arranged for their drop.
            _ => Cleanup::Nothing,
        };

        self.clock.note(TimerStep::Close);
        drop(table);
        self.wake_timer_thread_if(must_wake);
        cleanup
    }

    /// Drops the closures that the shutdown has left to the timer thread or its helper.
    pub(super) fn drop_abandoned(&self) {
        if self.is_abandoned.load(Relaxed) {
            let keys = self.table.lock().cancelled();
            keys.into_iter().for_each(|key| self.drop_cancelled(key));
        }
    }

    /// Drops the closure of a timer that the shutdown has cancelled, unless another thread has
    /// taken it.
    ///
    /// The destructor of one closure may wait for the end of another timer. So the closures stay in
    /// the table until they are dropped, and a thread that needs one to be gone drops it itself.
    pub(super) fn drop_cancelled(&self, key: Key) {
        let mut table = self.table.lock();
        let Some(task) = table.take_cancelled(key) else { return };
        let _dropping = self.dropping.enter();
        drop(table);
        as_runner(&self.runners, || discard(task));
    }

    fn cancel(&self, key: Key) -> bool {
        let mut table = self.table.lock();
        let task = table.cancel(key);
        let (found, is_closed) = (task.is_some(), table.is_closed());
        self.clock.note(TimerStep::Cancel { timer: key.serial, found });
        drop(table);
        discard(task);
        if is_closed {
            self.drop_cancelled(key);
        }
        found
    }

    /// Runs the task of an expired timer, unless it has been cancelled since it expired. Then
    /// re-arms the timer if it is periodic.
    pub(super) fn run(&self, key: Key) {
        let Some(mut task) = self.begin(key) else { return };
        let returned = task.run();
        let mut table = self.table.lock();
        let finished = table.finish(self.clock.now(), key, task, returned);
        self.clock.note(TimerStep::Finish { timer: key.serial, tick: finished.tick() });
        drop(table);
        match finished {
            Finished::Again(armed) => self.wake_timer_thread_if(armed.rings),
            Finished::Over(task) => discard(task),
        }
    }

    fn begin(&self, key: Key) -> Option<Box<dyn Task>> {
        let mut table = self.table.lock();
        let task = table.begin(key);
        self.clock.note(TimerStep::Begin { timer: key.serial, found: task.is_some() });
        task
    }

    /// Waits for the next timer that expires. Returns `None` once the table is closed.
    pub(super) fn next_expired(&self) -> Option<Key> {
        loop {
            let mut table = self.table.lock();
            let polled = table.poll(self.clock.now());
            self.clock.note(TimerStep::of(polled));
            drop(table);

            match polled {
                Polled::Expired(key) => return Some(key),
                Polled::Closed => return None,
                Polled::Idle { until } => {
                    // Sleep until the tick `until`, or until a thread that has changed the table
                    // sets the wake-up flag `rung`.
                    self.clock.wait(&self.rung, until.map(table::time_of));
                    // Clear the flag before the next poll. Clearing it afterwards could erase the
                    // wake-up for a change that the poll has missed.
                    self.rung.swap(0, Relaxed);
                }
            }
        }
    }

    fn wake_timer_thread_if(&self, must_wake: bool) {
        if must_wake {
            self.rung.swap(1, Relaxed);
            sync::wake_one(&self.rung);
        }
    }
}
