//! The thread that shows the progress of a search, and notices a call that never returns.

use std::panic;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::thread;
use std::time::{Duration, Instant};

use crate::report::Kind;
use crate::run::Execute;
use crate::runner::Runner;
use crate::search::search;
use crate::{Failure, Property, Summary, Test};

/// The time between two polls.
const POLL: Duration = Duration::from_millis(100);
/// The time between two lines of progress.
const PROGRESS: Duration = Duration::from_secs(5);
/// The size of a main thread's stack, which is what a server may expect.
const STACK: usize = 8 << 20;

/// The reason why [`watch`] has given up.
enum Abandoned {
    Stalled,
    Interrupted,
}

/// Runs a test on another thread. That thread is left behind after a hang or an interrupt.
pub(crate) fn supervise(
    test: Test,
    execute: Execute,
    show_progress: &dyn Fn(&str),
    is_interrupted: &dyn Fn() -> bool,
) -> Result<Summary, Failure> {
    let patience = if test.checks(Property::NoHang) { test.patience } else { Duration::MAX };
    let runner = Arc::new(Runner::new(test, execute));
    let (worker, mut shown) = (Arc::clone(&runner), Instant::now());
    let pulse = || {
        let status = runner.status();
        if shown.elapsed() >= PROGRESS {
            show_progress(&match status.failure {
                Some((first, _)) => {
                    format!("shrinking a failing run: {} attempts so far", status.serial - first)
                }
                None => format!("{} of {} runs have passed", status.summary.runs, runner.test.runs),
            });
            shown = Instant::now();
        }
        (!is_interrupted()).then(|| (status.serial, runner.calls.load(Relaxed)))
    };
    let reason = match watch(move || search(&worker), patience, pulse) {
        Ok(result) => return result,
        Err(reason) => reason,
    };
    let smallest = runner.status().failure.clone().map(|(_, failure)| failure);
    let mut failure = match (&reason, smallest) {
        (Abandoned::Interrupted, Some(failure)) => {
            failure.with("interrupted: this is the smallest failing run so far")
        }
        (Abandoned::Interrupted, None) => {
            Failure::new(Kind::Interrupted, format!("interrupted: {}", runner.status().summary))
        }
        (Abandoned::Stalled, Some(failure)) => {
            failure.with("Shrinking has stopped early, because a call to a server does not return.")
        }
        (Abandoned::Stalled, None) => explain_hang(runner, patience, is_interrupted),
    };
    match reason {
        Abandoned::Interrupted => failure.is_interrupted = true,
        Abandoned::Stalled => failure.has_hung = true,
    }
    Err(failure)
}

/// Reports the run in which a call hangs. Its repetition may hang too, so it is watched.
fn explain_hang(
    runner: Arc<Runner>,
    patience: Duration,
    is_interrupted: &dyn Fn() -> bool,
) -> Failure {
    let unrepeated = runner.unrepeated_hang();
    let calls = Arc::new(AtomicU64::new(0));
    let counter = Arc::clone(&calls);
    let pulse = || (!is_interrupted()).then(|| (0, calls.load(Relaxed)));
    let failure = watch(move || runner.explain_hang(&counter), patience, pulse);
    failure.ok().flatten().unwrap_or(unrepeated)
}

/// Runs `work` on a new thread, for as long as `pulse` keeps returning new values.
fn watch<T: Send + 'static>(
    work: impl FnOnce() -> T + Send + 'static,
    patience: Duration,
    mut pulse: impl FnMut() -> Option<(u64, u64)>,
) -> Result<T, Abandoned> {
    let (sender, receiver) = mpsc::channel();
    let worker = thread::Builder::new().stack_size(STACK).spawn(move || _ = sender.send(work()));
    let worker = worker.expect("the system can start a thread");
    // The sum of the polls is no wall time: it stands still while this process does not run.
    let (mut last, mut stalled) = (None, Duration::ZERO);
    while stalled < patience {
        match receiver.recv_timeout(POLL) {
            Ok(result) => return Ok(result),
            Err(RecvTimeoutError::Disconnected) => {
                panic::resume_unwind(worker.join().expect_err("only a panic sends nothing"))
            }
            Err(RecvTimeoutError::Timeout) => {}
        }
        let now = Some(pulse().ok_or(Abandoned::Interrupted)?);
        stalled = if now == last { stalled + POLL } else { Duration::ZERO };
        last = now;
    }
    Err(Abandoned::Stalled)
}
