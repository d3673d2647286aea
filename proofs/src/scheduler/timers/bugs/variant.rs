//! A simple timer thread on the library's wheel, with one seeded bug. It runs the tasks itself.

use std::sync::Arc;
use std::time::Duration;

use bisim_loom::lock::{Mutex, Semaphore};
use bisim_loom::scheduler::{Clock, TimingWheel};
use bisim_loom::sync::Ordering::Relaxed;
use bisim_loom::sync::{self, AtomicU32};

use super::super::mapping::{Ended, HORIZON, TimerStep};
use super::super::scenarios::{Body, Handle, Scheduler, Start, UNIT};
use crate::threads::{Loom, Runtime as _};

/// A deadline is rounded down to its tick.
pub(super) const ROUNDS_DOWN: u8 = 0;
/// A new timer wakes the timer thread only if the wheel was empty.
pub(super) const RINGS_ONLY_IF_EMPTY: u8 = 1;
/// The timer thread clears its wake-up flag after it has polled the wheel.
pub(super) const CLEARS_LATE: u8 = 2;
/// An expired timer runs, although a cancel has succeeded since.
pub(super) const IGNORES_LATE_CANCEL: u8 = 3;
/// A periodic timer is armed again, although a cancel has succeeded during its run.
pub(super) const REARMS_CANCELLED: u8 = 4;
/// The shutdown does not wake the timer thread.
pub(super) const SILENT_SHUTDOWN: u8 = 5;
/// A periodic timer is armed one period after its last tick, even if that has passed.
pub(super) const BURSTS: u8 = 6;

struct Task {
    /// The task's closure, or `None` while it runs and after the task has ended.
    body: Option<Body>,
    period: Option<Duration>,
    is_cancellable: bool,
    ended: Arc<Semaphore>,
}

impl Task {
    fn end(&mut self) {
        self.is_cancellable = false;
        if self.body.take().is_some() {
            self.ended.release();
        }
    }
}

#[derive(Default)]
struct Table {
    tasks: Vec<Task>,
    wheel: TimingWheel<usize>,
    alarm: u64,
    closed: bool,
}

struct Shared {
    fault: u8,
    rung: AtomicU32,
    table: Mutex<Table>,
    clock: Clock,
    /// Gets a permit when the timer thread ends.
    stopped: Semaphore,
}

impl Shared {
    fn tick_after(&self, delay: Duration) -> u64 {
        let micros = (self.clock.now() + delay).as_micros() as u64;
        if self.fault == ROUNDS_DOWN { micros / 1_000 } else { micros.div_ceil(1_000) }
    }

    fn ring(&self) {
        self.rung.swap(1, Relaxed);
        sync::wake_one(&self.rung);
    }

    fn drive(&self) {
        loop {
            let mut table = self.table.lock();
            if table.closed {
                return;
            }
            if let Some(task) = table.wheel.pop(self.clock.now().as_millis() as u64) {
                let is_late = self.fault == IGNORES_LATE_CANCEL;
                let body = table.tasks[task].body.take_if(|_| is_late);
                drop(table);
                self.run(task, body);
                continue;
            }
            let until = table.wheel.next_event();
            table.alarm = until.unwrap_or(u64::MAX);
            drop(table);
            if self.fault == CLEARS_LATE {
                self.rung.swap(0, Relaxed);
            }
            self.clock.wait(&self.rung, until.map(Duration::from_millis));
            self.rung.swap(0, Relaxed);
        }
    }

    fn run(&self, number: usize, claimed: Option<Body>) {
        let mut table = self.table.lock();
        let task = &mut table.tasks[number];
        let Some(mut body) = claimed.or_else(|| task.body.take()) else { return };
        task.is_cancellable &= task.period.is_some();
        drop(table);
        body(self.clock.now());
        let mut table = self.table.lock();
        let ignores_cancel = self.fault == REARMS_CANCELLED && !table.closed;
        let task = &mut table.tasks[number];
        task.body = Some(body);
        match task.period.filter(|_| task.is_cancellable || ignores_cancel) {
            Some(period) if self.fault == BURSTS => {
                let tick = table.wheel.now() + period.as_millis() as u64;
                table.wheel.insert(tick, number);
            }
            Some(period) => _ = table.wheel.insert(self.tick_after(period), number),
            None => task.end(),
        }
    }
}

pub(super) struct Varied<const FAULT: u8>;

impl<const FAULT: u8> Start for Varied<FAULT> {
    type Runtime = Loom;

    fn start(_workers: u8, _tell: impl Fn(TimerStep) + Send + 'static) -> Box<dyn Scheduler> {
        start(FAULT)
    }
}

/// Starts the timer thread of a scenario with one caller.
fn start(fault: u8) -> Box<dyn Scheduler> {
    let (rung, table, clock) = (AtomicU32::new(0), Mutex::new(Table::default()), Clock::new());
    clock.start(UNIT * HORIZON.into(), |_| {});
    let shared = Arc::new(Shared { fault, rung, table, clock, stopped: Semaphore::new(0) });
    let driven = Arc::clone(&shared);
    Loom::spawn(Box::new(move || {
        Loom::enter(1);
        driven.drive();
        driven.stopped.release();
        Loom::leave();
    }));
    Box::new(shared)
}

impl Scheduler for Arc<Shared> {
    fn schedule(&self, time: Duration, is_periodic: bool, body: Body) -> Option<Box<dyn Handle>> {
        let mut table = self.table.lock();
        let (number, tick, was_empty) =
            (table.tasks.len(), self.tick_after(time), table.wheel.is_empty());
        let (period, ended) = (is_periodic.then_some(time), Arc::new(Semaphore::new(0)));
        let task = Task { body: Some(body), period, is_cancellable: true, ended: ended.clone() };
        table.tasks.push(task);
        table.wheel.insert(tick, number);
        let rings = tick < table.alarm && (was_empty || self.fault != RINGS_ONLY_IF_EMPTY);
        drop(table);
        if rings {
            self.ring();
        }
        Some(Box::new(Timer { shared: Self::clone(self), number, ended }))
    }

    fn now(&self) -> Duration {
        self.clock.now()
    }

    fn advance_to(&self, time: Duration) {
        self.clock.advance_to(time);
    }

    fn shut_down(&self) {
        let mut table = self.table.lock();
        table.closed = true;
        table.tasks.iter_mut().for_each(Task::end);
        drop(table);
        if self.fault != SILENT_SHUTDOWN {
            self.ring();
        }
        self.stopped.acquire();
    }
}

struct Timer {
    shared: Arc<Shared>,
    number: usize,
    ended: Arc<Semaphore>,
}

impl Handle for Timer {
    fn cancel(&self) -> bool {
        let task = &mut self.shared.table.lock().tasks[self.number];
        let was_cancellable = task.is_cancellable;
        task.end();
        was_cancellable
    }

    /// Waits for the task. Always reports `Returned`, because no mutant's check reads the result.
    fn join(self: Box<Self>) -> Ended {
        self.ended.acquire();
        Ended::Returned
    }
}
