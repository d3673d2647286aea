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
use std::time::Duration;

use crate::lock::Mutex;
use crate::scheduler::task::{SubmitError, discard};
use crate::sync::Ordering::Relaxed;
use crate::sync::{self, AtomicU32};
use handle::{Delayed, Periodic, Promise};
use slab::Key;
use table::{Finished, Polled, Schedule, Table, Task};

pub use handle::Timer;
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
}

impl Timers {
    pub(super) fn new() -> Self {
        Self { rung: AtomicU32::new(0), table: Mutex::new(Table::new()), clock: Clock::new() }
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
        self.ring_if(armed.rings);
        Ok(Timer::new(Arc::clone(self), key, outcome))
    }

    /// Cancels all timers, refuses new ones, and ends the timer thread. Returns the waiting tasks,
    /// for the caller to drop.
    pub(super) fn close(&self) -> impl Iterator<Item = Box<dyn Task>> + use<> {
        let mut table = self.table.lock();
        let (tasks, rings) = table.close();
        self.clock.note(TimerStep::Close);
        drop(table);
        self.ring_if(rings);
        tasks
    }

    fn cancel(&self, key: Key) -> bool {
        let mut table = self.table.lock();
        let task = table.cancel(key);
        let found = task.is_some();
        self.clock.note(TimerStep::Cancel { timer: key.serial, found });
        drop(table);
        discard(task);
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
            Finished::Again(armed) => self.ring_if(armed.rings),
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
                    self.clock.wait(&self.rung, until.map(table::time_of));
                    self.rung.swap(0, Relaxed);
                }
            }
        }
    }

    fn ring_if(&self, rings: bool) {
        if rings {
            self.rung.swap(1, Relaxed);
            sync::wake_one(&self.rung);
        }
    }
}
