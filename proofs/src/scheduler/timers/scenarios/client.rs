//! A client that makes a scenario's calls, and checks when and how often its tasks run. It needs no
//! model, so it also checks the mutants.

use std::collections::BTreeMap;
use std::marker::PhantomData;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use bisim_models::scheduler::timers::TICK;

use super::super::mapping::{Call, Ended, HORIZON, Outcome, Task, TimerStep, TimersAlgorithm};
use super::{Script, UNIT};
use crate::threads::{Check, Runtime, System, Tell, Word};

/// The closure of a task. It is given the time of its run.
pub(in super::super) type Body = Box<dyn FnMut(Duration) + Send>;

/// A scheduler under test, whose timers run on a virtual clock.
pub(in super::super) trait Scheduler: Send + Sync {
    fn schedule(&self, time: Duration, is_periodic: bool, body: Body) -> Option<Box<dyn Handle>>;
    fn now(&self) -> Duration;
    fn advance_to(&self, time: Duration);
    fn shut_down(&self);
}

pub(in super::super) trait Handle: Send + Sync {
    fn cancel(&self) -> bool;
    fn join(self: Box<Self>) -> Ended;
}

/// A factory for a scheduler under test, which reports its steps to `tell`.
pub(in super::super) trait Start: 'static {
    type Runtime: Runtime;

    fn start(workers: u8, tell: impl Fn(TimerStep) + Send + 'static) -> Box<dyn Scheduler>;
}

/// The history of a task.
struct Record {
    task: Task,
    /// The virtual time just before the task was scheduled.
    since: Duration,
    /// The time of each run. The closure shares it until it is dropped.
    runs: Arc<Mutex<Vec<Duration>>>,
    /// The number of runs when a successful `cancel` returned, or `None` if none has.
    cancelled: Option<usize>,
    /// Whether the task ends without a cancel before the virtual clock stops.
    ends: bool,
    /// Whether a destructor panicked or deadlocked while it cancelled and joined this task.
    blocks_destructor: bool,
    handle: Option<Arc<Box<dyn Handle>>>,
}

/// Locks a std mutex. Loom and shuttle do not model it, and never switch threads while it is held.
fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

pub(in super::super) const ON_TIME: Check = Check::Own("no task runs early");
pub(in super::super) const CANCELLED: Check = Check::Own("no task runs after a successful cancel");
pub(in super::super) const ONCE_A_TICK: Check = Check::Own("no task runs twice in one tick");

impl Record {
    fn judge(&self) -> Result<(), String> {
        let (runs, Task { time, is_periodic, .. }) = (lock(&self.runs), self.task);
        // A periodic task may run once more, if a thread claimed that run before the cancel.
        let allowed = self.cancelled.map(|before| if is_periodic { before + 1 } else { 0 });
        let (check, wrong) =
            if (1..).zip(&*runs).any(|(n, at)| *at < self.since + UNIT * time.into() * n) {
                (ON_TIME, "runs early")
            } else if allowed.is_some_and(|allowed| runs.len() > allowed) {
                (CANCELLED, "runs after a successful cancel")
            } else if !is_periodic && runs.len() > 1 {
                (Check::Panic, "runs twice")
            } else if !runs.is_sorted_by(|one, next| one.as_millis() < next.as_millis()) {
                (ONCE_A_TICK, "runs twice in one tick")
            } else if self.blocks_destructor {
                (Check::Panic, "blocks the destructor that cancels and joins it")
            } else if Arc::strong_count(&self.runs) > 1 {
                (Check::Panic, "keeps its closure after the shutdown")
            } else {
                return Ok(());
            };
        Err(check.fails(format_args!("task {} {wrong}", self.task.number)))
    }
}

/// The histories of all tasks, by their numbers.
#[derive(Clone, Default)]
struct Records(Arc<Mutex<BTreeMap<u8, Record>>>);

impl Records {
    fn cancel(&self, task: u8) -> Option<Outcome> {
        let handle = lock(&self.0).get(&task)?.handle.clone()?;
        let cancelled = handle.cancel();
        if cancelled {
            let mut records = lock(&self.0);
            let record = records.get_mut(&task)?;
            record.cancelled = Some(lock(&record.runs).len());
        }
        Some(Outcome::Cancelled(cancelled))
    }

    /// Joins `task` if it has a handle and its record satisfies `ends`.
    fn join(&self, task: u8, ends: fn(&Record) -> bool) -> Option<Outcome> {
        let handle = lock(&self.0).get_mut(&task).filter(|record| ends(record))?.handle.take()?;
        Some(Outcome::Joined(Arc::into_inner(handle)?.join()))
    }
}

/// A value that cancels and joins a task when it is dropped, if that task has a handle by then.
struct Stopper(Records, u8);

impl Drop for Stopper {
    fn drop(&mut self) {
        // Loom and shuttle must not switch threads while a failed execution unwinds.
        if std::thread::panicking() {
            return;
        }
        let Self(records, task) = self;
        let stop = || records.cancel(*task).and_then(|_| records.join(*task, |_| true));
        // The executor ignores a panic in a destructor, even one that reports a lost wake-up.
        if catch_unwind(AssertUnwindSafe(stop)).is_err() {
            lock(&records.0).entry(*task).and_modify(|record| record.blocks_destructor = true);
        }
    }
}

/// The non-generic part of `Client`, split off so that it is compiled only once.
struct Calls {
    scheduler: Box<dyn Scheduler>,
    records: Records,
    /// Lets loom or shuttle switch threads, and then reports the given step, if any.
    step: Arc<dyn Fn(Option<TimerStep>) + Send + Sync>,
}

impl Calls {
    fn schedule(&self, task: Task) -> Outcome {
        let (since, runs) = (self.scheduler.now(), Arc::<Mutex<Vec<_>>>::default());
        let (shared, step) = (Arc::clone(&runs), Arc::clone(&self.step));
        let stopper = task.stops.map(|other| Stopper(self.records.clone(), other));
        let body = Box::new(move |now| {
            let _owned = &stopper;
            lock(&shared).push(now);
            step(Some(TimerStep::Runs(task.number)));
            if task.panics {
                resume_unwind(Box::new("the task panics"));
            }
        });
        let handle = self.scheduler.schedule(UNIT * task.time.into(), task.is_periodic, body);
        let first = if task.is_periodic { task.time.max(TICK) } else { task.time };
        let is_due = self.scheduler.now() + UNIT * first.into() <= UNIT * HORIZON.into();
        let (ends, accepted) = (is_due && (task.panics || !task.is_periodic), handle.is_some());
        let record = Record {
            task,
            since,
            runs,
            cancelled: None,
            ends,
            blocks_destructor: false,
            handle: handle.map(Arc::new),
        };
        lock(&self.records.0).insert(task.number, record);
        Outcome::Scheduled(accepted)
    }

    fn elapse(&self, thread: usize, tell: &Tell<TimersAlgorithm>) {
        (self.step)(None);
        let before = self.scheduler.now();
        self.scheduler.advance_to(before + UNIT);
        if self.scheduler.now() > before {
            tell(thread, TimerStep::Elapse);
        }
    }
}

/// A scheduler, with the history of its tasks.
pub(in super::super) struct Client<S> {
    calls: Calls,
    tell: Tell<TimersAlgorithm>,
    kind: PhantomData<fn() -> S>,
}

impl<S: Start> System<TimersAlgorithm> for Client<S> {
    type Runtime = S::Runtime;

    fn new(scenario: &Script, tell: &Tell<TimersAlgorithm>) -> Self {
        let told = Arc::clone(tell);
        // Skip the steps of the scheduler's final drop, whose thread has no number.
        let report = move |step| S::Runtime::thread().into_iter().for_each(|it| told(it, step));
        let scheduler = S::start(scenario.setup.0, report.clone());
        let turn = <S::Runtime as Runtime>::Word::new(0);
        let step = Arc::new(move |step: Option<TimerStep>| {
            turn.fetch_add(1, Relaxed);
            step.into_iter().for_each(&report);
        });
        let calls = Calls { scheduler, records: Records::default(), step };
        Self { calls, tell: Arc::clone(tell), kind: PhantomData }
    }

    fn call(&self, thread: usize, call: Call) -> Outcome {
        let records = &self.calls.records;
        let ends = |record: &Record| record.ends || record.cancelled.is_some();
        match call {
            Call::Schedule(task) => return self.calls.schedule(task),
            Call::Cancel(task) => return records.cancel(task).unwrap_or(Outcome::Nothing),
            Call::Join(task) => return records.join(task, ends).unwrap_or(Outcome::Nothing),
            Call::Elapse => self.calls.elapse(thread, &self.tell),
            Call::ShutDown => self.calls.scheduler.shut_down(),
        }
        Outcome::Nothing
    }

    fn end(self, _results: &[(Call, Outcome)]) -> Result<(), String> {
        lock(&self.calls.records.0).values().try_for_each(Record::judge)
    }
}
