//! One run of a program, on a thread of its own, and the ways in which it can fail.
//!
//! A failed run sends its counterexample, and then sleeps until the process ends. If it unwound
//! instead, the destructors of the code under test could block, or panic again and abort.

use std::cell::{Cell, OnceCell};
use std::collections::BTreeSet;
use std::panic::{self, AssertUnwindSafe, PanicHookInfo};
use std::sync::mpsc::Sender;
use std::sync::{Arc, Mutex, MutexGuard, Once, PoisonError};
use std::{fmt, mem, thread};

use crate::watchdog::{self, beat};

/// The most events that a counterexample prints.
const SHOWN: usize = 60;

/// The events of a failed run.
#[derive(Clone, Debug)]
pub(crate) struct Counterexample {
    /// The events, each as a sentence.
    pub(crate) events: Vec<String>,
    /// The cause of the failure.
    pub(crate) why: String,
    /// The title of the rule in the book that applies to the last event.
    pub(crate) rule: &'static str,
    /// The kind of the failure.
    pub(crate) ending: Ending,
}

/// The way in which a run has failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Ending {
    /// The code has violated a property, differed from the model, or panicked.
    Violation,
    /// The run stopped making progress. Its thread may still be running.
    Hang,
    /// The run exceeded a limit of the check. That says nothing about the code.
    Limit,
}

impl fmt::Display for Counterexample {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "counterexample:")?;
        for (number, event) in (1..).zip(&self.events).take(SHOWN) {
            writeln!(f, "{number:>4}  {event}")?;
        }
        if self.events.len() > SHOWN {
            writeln!(f, "      and {} more events", self.events.len() - SHOWN)?;
        }
        write!(f, "{}", self.why)
    }
}

/// The extent of runs that passed.
#[derive(Default)]
pub(crate) struct Coverage {
    /// The actions that the model has taken, and the situations that have occurred.
    pub(crate) reached: BTreeSet<&'static str>,
    /// The number of schedules that loom has explored.
    pub(crate) schedules: u64,
    /// The number of events in those schedules.
    pub(crate) events: u64,
}

/// The result of a run.
pub(crate) type Outcome = Result<Coverage, Counterexample>;

/// The part of a run that the waiting test can also see.
#[derive(Default)]
struct Log {
    /// The events of the current schedule.
    events: Vec<String>,
    /// The rule that a panic, a deadlock or a hang would break now.
    suspect: &'static str,
    coverage: Coverage,
    is_narrow: bool,
    has_failed: bool,
}

impl Log {
    fn counterexample(&self, ending: Ending, why: String) -> Counterexample {
        Counterexample { events: self.events.clone(), why, rule: self.suspect, ending }
    }
}

#[derive(Clone)]
struct Run {
    log: Arc<Mutex<Log>>,
    outcome: Sender<Outcome>,
}

thread_local! {
    /// The run of this thread. loom runs all its threads as coroutines of one real thread.
    static RUN: OnceCell<Run> = const { OnceCell::new() };
    /// While [`caught`] runs on this thread, the description of the latest panic.
    static CAUGHT: Cell<Option<String>> = const { Cell::new(None) };
}

impl Run {
    fn current() -> Self {
        RUN.with(|run| run.get().cloned()).expect("the stand-in works only inside a check")
    }

    fn log(&self) -> MutexGuard<'_, Log> {
        self.log.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Sends a counterexample. The test reads only the first outcome of a run.
    fn fail(&self, ending: Ending, why: String) {
        let mut log = self.log();
        _ = self.outcome.send(Err(log.counterexample(ending, why)));
        log.has_failed = true;
    }
}

/// Runs `body` on a new thread. A panic or a hang breaks `rule`, until `body` calls [`suspect`].
/// In a run that `is_narrow`, a schedule has one preemption fewer.
pub(crate) fn isolated(
    rule: &'static str,
    is_narrow: bool,
    body: impl FnOnce() + Send + 'static,
) -> Outcome {
    install_panic_hook();
    let log = Arc::new(Mutex::new(Log { suspect: rule, is_narrow, ..Log::default() }));
    let shared = Arc::clone(&log);
    let outcome = watchdog::first_result(move |outcome| {
        let run = Run { log: shared, outcome };
        RUN.with(|slot| _ = slot.set(run.clone()));
        body();
        let coverage = mem::take(&mut run.log().coverage);
        _ = run.outcome.send(Ok(coverage));
    });
    outcome.unwrap_or_else(|why| {
        Err(log.lock().unwrap_or_else(PoisonError::into_inner).counterexample(Ending::Hang, why))
    })
}

/// Calls `body` outside any run. A panic prints nothing, and its description is the error.
pub(crate) fn caught<T>(body: impl FnOnce() -> T) -> Result<T, String> {
    install_panic_hook();
    CAUGHT.set(Some("panic".to_owned()));
    let result = panic::catch_unwind(AssertUnwindSafe(body));
    let description = CAUGHT.take();
    result.map_err(|_| description.unwrap_or_default())
}

/// Adds an event to the counterexample of the current run, and shows that the run makes progress.
pub(crate) fn record(event: String) {
    Run::current().log().events.push(event);
    beat("the code");
}

/// Forgets the events of the previous schedule, and returns the number of all events so far.
pub(crate) fn next_schedule() -> u64 {
    let run = Run::current();
    let mut log = run.log();
    log.coverage.events += log.events.len() as u64;
    log.events.clear();
    log.coverage.schedules += 1;
    log.coverage.events
}

/// Returns whether the current run must search with one preemption fewer.
pub(crate) fn is_narrow() -> bool {
    Run::current().log().is_narrow
}

/// Notes that the model has taken an action with this name, or that a situation has occurred.
pub(crate) fn reach(goal: &'static str) {
    Run::current().log().coverage.reached.insert(goal);
}

/// Sets the rule that a panic, a deadlock or a hang breaks from now on.
pub(crate) fn suspect(rule: &'static str) {
    Run::current().log().suspect = rule;
}

/// Ends the current run, because a step differs from the model's and breaks `rule`.
pub(crate) fn fail(rule: &'static str, why: String) -> ! {
    suspect(rule);
    violate(why)
}

/// Ends the current run with a counterexample.
pub(crate) fn violate(why: String) -> ! {
    Run::current().fail(Ending::Violation, why);
    sleep_for_ever()
}

/// Ends the current run without a verdict, because it exceeds a limit of the check.
pub(crate) fn give_up(why: String) -> ! {
    Run::current().fail(Ending::Limit, why);
    sleep_for_ever()
}

/// Stops a run that has panicked. Each operation of the stand-in begins with this, because the
/// panic hook cannot stop the thread: it would keep the lock of the hook.
pub(crate) fn stop_if_failed() {
    if Run::current().log().has_failed {
        sleep_for_ever();
    }
}

fn sleep_for_ever() -> ! {
    loop {
        thread::park();
    }
}

/// Makes a panic fail its run. A task that panics on purpose skips the hook with `resume_unwind`.
fn install_panic_hook() {
    static INSTALL: Once = Once::new();
    INSTALL.call_once(|| {
        let previous = panic::take_hook();
        panic::set_hook(Box::new(move |panic| {
            match RUN.try_with(|run| run.get().cloned()).ok().flatten() {
                Some(run) => run.fail(Ending::Violation, explain(panic)),
                None if CAUGHT.try_with(Cell::take).is_ok_and(|it| it.is_some()) => {
                    CAUGHT.set(Some(explain(panic)));
                }
                None => previous(panic),
            }
        }));
        // loom ends each coroutine with a panic. Its first exploration puts a hook in front of
        // this one, which hides those panics.
        loom::model::Builder::new().check(|| {});
    });
}

/// Describes a panic. loom reports its own findings as panics, too.
fn explain(panic: &PanicHookInfo<'_>) -> String {
    let message = panic.payload_as_str().unwrap_or("no message");
    if message.starts_with("deadlock") {
        "deadlock: every remaining thread waits, and none can wake another".to_owned()
    } else if message.contains("Causality violation") {
        "data race: no release and acquire order this access after the previous one".to_owned()
    } else if message.contains("exceeded maximum number of branches") {
        "a thread loops without end".to_owned()
    } else {
        // The folder would be that of the copy, whose lines are those of the original.
        let place = panic.location().map(|at| at.to_string()).unwrap_or_default();
        format!("panic at {}: {message}", place.rsplit(['/', '\\']).next().unwrap_or_default())
    }
}
