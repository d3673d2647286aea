//! Runs each check in a process of its own.
//!
//! Nothing can end a thread that hangs, and a stack overflow or a second panic aborts its whole
//! process. So a test starts this program again, and the child prints one line for each result.

use std::io::{self, Write as _};
use std::panic::{self, AssertUnwindSafe};
use std::process::{self, Command, Stdio};
use std::sync::{Mutex, MutexGuard, OnceLock, PoisonError};
use std::{env, thread};

use bisim_proofs::checker::heartbeat;
use bisim_proofs::threads::TOO_LARGE;
use libtest_mimic::Completion;

use super::watchdog::{Limits, wait_for_hang};
use super::{Check, Failure};

/// The variable that names the checks of a child, separated by commas.
const CHECKS: &str = "BISIM_CHECKS";
/// Precedes a result in a child's output, to which the code under test may print too.
const RESULT: &str = "bisim-result ";
/// The most lines of a child's error output that a failure shows.
const ERROR_LINES: usize = 6;

static LATEST_PANIC: Mutex<Option<String>> = Mutex::new(None);

/// The result of a check. `Ok` holds the reason why the test is ignored, if it is.
pub(super) type Outcome = Result<Option<String>, Failure>;

/// The checks that share a child. The first test that needs an outcome starts it.
#[derive(Default)]
pub(super) struct Job {
    names: Mutex<Vec<String>>,
    outcomes: OnceLock<Vec<Outcome>>,
}

impl Job {
    /// Adds a check, and returns its index.
    pub(super) fn add(&self, name: &str) -> usize {
        let mut names = lock(&self.names);
        names.push(name.to_owned());
        names.len() - 1
    }

    pub(super) fn outcome(&self, index: usize, shows_errors: bool) -> Outcome {
        self.outcomes.get_or_init(|| run_child(&lock(&self.names), shows_errors))[index].clone()
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Runs these checks in one child, and returns an outcome for each.
pub(super) fn run_child(names: &[String], shows_errors: bool) -> Vec<Outcome> {
    let ended = env::current_exe().and_then(|program| {
        let errors = if shows_errors { Stdio::inherit() } else { Stdio::piped() };
        let mut command = Command::new(program);
        command.env(CHECKS, names.join(",")).stdin(Stdio::piped()).stdout(Stdio::piped());
        let mut child = command.stderr(errors).spawn()?;
        // The child ends when its input does, so it does not outlive a parent that is killed.
        let _input = child.stdin.take();
        child.wait_with_output()
    });
    let output = match ended {
        Ok(output) => output,
        Err(why) => {
            return vec![
                Err(format!("the test cannot start a process: {why}").into());
                names.len()
            ];
        }
    };
    let (printed, errors) = (&output.stdout, &output.stderr);
    let (printed, errors) = (String::from_utf8_lossy(printed), String::from_utf8_lossy(errors));
    let results = printed.lines().filter_map(|line| line.strip_prefix(RESULT));
    let mut outcomes: Vec<Outcome> = results.flat_map(serde_json::from_str).collect();
    let errors: Vec<_> = errors.lines().filter(|line| !line.trim().is_empty()).collect();
    let errors = errors[errors.len().saturating_sub(ERROR_LINES)..].join("\n");
    let crash = Err(format!("the test's process ended with {}\n{errors}", output.status).into());
    // A sanitizer reports through the exit status, after the check has passed.
    if !output.status.success() {
        outcomes.iter_mut().filter(|it| it.is_ok()).for_each(|it| it.clone_from(&crash));
    }
    // A hang or an abort also ends the checks that have not begun.
    let unfinished = outcomes.last().filter(|last| last.is_err()).cloned().unwrap_or(crash);
    outcomes.resize(names.len(), unfinished);
    outcomes
}

/// Returns the names of the checks to run, if this process is a child.
pub(super) fn wanted() -> Option<String> {
    env::var(CHECKS).ok()
}

/// Returns the name of the target whose checks this child runs.
fn target() -> String {
    wanted().unwrap_or_default().split("::").next().unwrap_or_default().replace('_', "-")
}

/// Runs the wanted checks in this process, and prints their results.
pub(super) fn serve(wanted: &str, mut checks: Vec<Check>) {
    let find = |name| {
        let index = checks.iter().position(|check| check.name == name);
        checks.swap_remove(index.unwrap_or_else(|| panic!("{CHECKS} names no check: {name}")))
    };
    let checks: Vec<_> = wanted.split(',').map(find).collect();
    heartbeat::watch();
    watch(checks[0].limits);
    // Mutants panic on purpose, and a panic of the code is part of its counterexample.
    panic::set_hook(Box::new(|info| {
        let message = info.payload_as_str().unwrap_or("no message");
        let location = info.location().map(|at| format!(" at {at}")).unwrap_or_default();
        if format!("{info:?}").contains("can_unwind: false") {
            abandon(&format!("the code aborts: {message}"));
        }
        *lock(&LATEST_PANIC) = Some(format!("panicked{location}: {message}"));
    }));
    for check in checks {
        let outcome = match panic::catch_unwind(AssertUnwindSafe(check.run)) {
            Ok(Ok(Completion::Completed)) => Ok(None),
            Ok(Ok(Completion::Ignored { reason })) => Ok(Some(reason.unwrap_or_default())),
            Ok(Err(failure)) => Err(failure),
            Err(_) => Err(latest_panic().unwrap_or_else(|| "the check panics".to_owned()).into()),
        };
        print(&outcome);
    }
}

/// Returns the latest panic that no check has recorded itself, with its location.
pub(super) fn latest_panic() -> Option<String> {
    lock(&LATEST_PANIC).clone()
}

/// Starts the threads that end this process if its check hangs or its parent ends.
fn watch(limits: Limits) {
    thread::spawn(move || abandon(&wait_for_hang(limits)));
    thread::spawn(|| {
        _ = io::copy(&mut io::stdin(), &mut io::sink());
        process::exit(1);
    });
}

/// Reports a check that cannot return, and ends the process.
fn abandon(why: &str) -> ! {
    let (remarks, trace) = heartbeat::current_run().unzip();
    if let Some(too_large) = remarks.as_ref().filter(|it| it.starts_with(TOO_LARGE)) {
        print(&Err(too_large.clone().into()));
        process::exit(1)
    }
    // A thread that panics may leave the others waiting for it.
    let panic = latest_panic().map(|panic| format!("before that, a thread {panic}"));
    let lines: Vec<_> = [Some(why.to_owned()), panic, remarks].into_iter().flatten().collect();
    print(&Err(Failure::of_run(&target(), &lines.join("\n").into(), trace.as_ref())));
    process::exit(1)
}

fn print(outcome: &Outcome) {
    let json = serde_json::to_string(outcome).expect("an outcome has only strings");
    // If the parent has ended, nobody reads the result.
    _ = writeln!(io::stdout(), "\n{RESULT}{json}");
}
