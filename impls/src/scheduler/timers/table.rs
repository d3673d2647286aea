//! The state of an executor's timers. Each method is one critical section, and reads no clock.

use std::mem;
use std::time::Duration;

use super::slab::{Key, Slab};
use super::wheel::{TimerKey, TimingWheel};

/// The unit of the wheel, in nanoseconds.
const TICK: u128 = 1_000_000;
/// The value of `alarm` while the timer thread will poll again before it sleeps. No tick is
/// earlier, so no new timer wakes the thread.
const AWAKE: u64 = 0;

/// A timer's type-erased closure, with the promise that reports its outcome.
pub(super) trait Task: Send {
    /// Runs the closure, and catches its panic. Returns false if it panicked.
    fn run(&mut self) -> bool;

    /// Wakes the thread that waits in `Timer::join`, although the task has not been dropped yet.
    fn wake_joiner(&self);
}

/// The deadlines of a new timer.
#[derive(Clone, Copy)]
pub(super) enum Schedule {
    After(Duration),
    Every(Duration),
}

/// A timer that may still begin a run. It is in the wheel, or on its way to a worker, or running.
struct Record {
    /// The task, or `None` while it is running.
    task: Option<Box<dyn Task>>,
    /// The next deadline in nanoseconds; a `u128` holds any sum of durations. It is not rounded to
    /// a tick, so that periods do not drift.
    deadline: u128,
    /// The period in nanoseconds, at least one tick. It is `None` for a task that runs once.
    period: Option<u128>,
    /// The timer's key in the wheel. The key is stale once the timer has expired.
    armed: Option<TimerKey>,
}

pub(super) struct Table {
    /// The timers that may still start a run. It is empty once the table is closed.
    records: Slab<Record>,
    /// The timers that the shutdown has cancelled. Each stays here until a thread takes its task.
    cancelled: Slab<Record>,
    /// The pending deadlines. Each value is a key into `records`.
    wheel: TimingWheel<Key>,
    /// The tick by which the timer thread will poll again. No timer in the wheel expires earlier.
    alarm: u64,
    has_thread: bool,
    /// The number of tasks in `cancelled`.
    untaken: usize,
    /// Whether `cancelled` has ever held a task.
    has_cancelled: bool,
    closed: bool,
}

/// The result of inserting a timer into the wheel.
#[derive(Clone, Copy)]
pub(super) struct Armed {
    pub(super) tick: u64,
    /// True if the caller must wake the timer thread.
    pub(super) rings: bool,
}

/// The result of a poll, which tells the timer thread what to do next.
#[derive(Clone, Copy)]
pub(super) enum Polled {
    Expired(Key),
    Idle { until: Option<u64> },
    Closed,
}

/// The state of a timer after a run.
pub(super) enum Finished {
    Again(Armed),
    /// The timer has ended, and the caller must drop its task.
    Over(Box<dyn Task>),
}

impl Finished {
    pub(super) fn tick(&self) -> Option<u64> {
        match self {
            Self::Again(armed) => Some(armed.tick),
            Self::Over(_) => None,
        }
    }
}

impl Table {
    pub(super) fn new() -> Self {
        let (records, cancelled, wheel) = (Slab::new(), Slab::new(), TimingWheel::new());
        let (has_thread, has_cancelled, closed) = (false, false, false);
        Self {
            records,
            cancelled,
            wheel,
            alarm: AWAKE,
            has_thread,
            untaken: 0,
            has_cancelled,
            closed,
        }
    }

    pub(super) fn is_closed(&self) -> bool {
        self.closed
    }

    /// Calls `start` unless an earlier call has started the timer thread.
    pub(super) fn start_once(&mut self, start: impl FnOnce()) {
        if !self.has_thread {
            start();
            self.has_thread = true;
        }
    }

    /// Adds a timer to an open table.
    pub(super) fn schedule(
        &mut self,
        now: Duration,
        schedule: Schedule,
        task: Box<dyn Task>,
    ) -> (Key, Armed) {
        let (delay, is_periodic) = match schedule {
            Schedule::After(delay) => (delay.as_nanos(), false),
            Schedule::Every(period) => (period.as_nanos().max(TICK), true),
        };
        let (deadline, period) = (now.as_nanos() + delay, is_periodic.then_some(delay));
        let key = self.records.insert(Record { task: Some(task), deadline, period, armed: None });
        (key, self.arm(key))
    }

    fn arm(&mut self, key: Key) -> Armed {
        let record = &mut self.records[key.index];
        // Deadlines round up and the clock rounds down, so no timer expires early.
        let tick = saturating(record.deadline.div_ceil(TICK));
        record.armed = Some(self.wheel.insert(tick, key));
        let rings = tick < self.alarm;
        if rings {
            self.alarm = AWAKE;
        }
        Armed { tick, rings }
    }

    /// Removes a timer. Returns `None` if it can no longer start a run, `Some(None)` if its task is
    /// running, and otherwise the task.
    pub(super) fn cancel(&mut self, key: Key) -> Option<Option<Box<dyn Task>>> {
        let record = self.records.remove(self.records.find(key)?);
        record.armed.and_then(|armed| self.wheel.cancel(armed));
        Some(record.task)
    }

    /// Takes one expired timer from the wheel. If none has expired, sets `alarm` to the tick until
    /// which the timer thread may sleep.
    pub(super) fn poll(&mut self, now: Duration) -> Polled {
        self.alarm = AWAKE;
        if self.closed {
            return Polled::Closed;
        }
        if let Some(key) = self.wheel.pop(saturating(now.as_nanos() / TICK)) {
            return Polled::Expired(key);
        }
        let until = self.wheel.next_event();
        self.alarm = until.unwrap_or(u64::MAX);
        Polled::Idle { until }
    }

    /// Takes the task of an expired timer in order to run it. Returns `None` if the timer was
    /// cancelled. After this, a task that runs once can no longer be cancelled.
    pub(super) fn begin(&mut self, key: Key) -> Option<Box<dyn Task>> {
        let index = self.records.find(key)?;
        match self.records[index].period {
            Some(_) => self.records[index].task.take(),
            None => self.records.remove(index).task,
        }
    }

    /// Ends a run, and re-arms the timer if it is periodic and was not cancelled meanwhile.
    /// `returned` is `false` if the run panicked, which ends the timer.
    pub(super) fn finish(
        &mut self,
        now: Duration,
        key: Key,
        task: Box<dyn Task>,
        returned: bool,
    ) -> Finished {
        let Some(index) = self.records.find(key) else { return Finished::Over(task) };
        let record = &mut self.records[index];
        let Some(period) = record.period.filter(|_| returned) else {
            self.records.remove(index);
            return Finished::Over(task);
        };
        // Skip every period whose tick has already been reached.
        let missed = (now.as_nanos() / TICK * TICK).saturating_sub(record.deadline) / period;
        record.deadline += (missed + 1) * period;
        record.task = Some(task);
        Finished::Again(self.arm(key))
    }

    /// Cancels all timers, and wakes the threads that join them. Returns whether the caller must
    /// wake the timer thread.
    pub(super) fn close(&mut self) -> bool {
        if self.closed {
            return false;
        }
        let open = mem::replace(self, Self { closed: true, ..Self::new() });
        for task in open.records.iter().filter_map(|(_, record)| record.task.as_ref()) {
            task.wake_joiner();
            self.untaken += 1;
        }
        self.has_cancelled = self.untaken > 0;
        self.cancelled = open.records;
        open.alarm != AWAKE
    }

    /// Returns whether the shutdown has found a waiting task. If not, no thread is dropping one.
    pub(super) fn has_cancelled(&self) -> bool {
        self.has_cancelled
    }

    /// Returns the keys of the cancelled tasks that no thread has taken yet. Takes constant time
    /// once there are none.
    pub(super) fn cancelled(&self) -> Vec<Key> {
        let waiting = self.cancelled.iter().filter(|(_, record)| record.task.is_some());
        waiting.take(self.untaken).map(|(key, _)| key).collect()
    }

    /// Takes the task of a timer that the shutdown has cancelled, unless another thread has it.
    pub(super) fn take_cancelled(&mut self, key: Key) -> Option<Box<dyn Task>> {
        let task = self.cancelled.remove(self.cancelled.find(key)?).task?;
        self.untaken -= 1;
        Some(task)
    }
}

/// Returns the time at which `tick` begins.
pub(super) fn time_of(tick: u64) -> Duration {
    Duration::from_nanos_u128(u128::from(tick) * TICK)
}

/// Converts a tick to `u64`. Saturates at `u64::MAX`, which is 584 million years away.
fn saturating(tick: u128) -> u64 {
    u64::try_from(tick).unwrap_or(u64::MAX)
}

#[cfg(all(test, not(any(model_loom, model_shuttle))))]
mod tests;
