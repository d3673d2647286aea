//! Progress messages that bypass the test harness's capture, and so survive an abort or a hang.

use std::io::{Write as _, stderr};
use std::sync::mpsc::{self, RecvTimeoutError, Sender};
use std::sync::{Arc, LazyLock, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use std::{env, fmt, thread};

/// The environment variable that overrides the seed.
pub(super) const SEED: &str = "BISIM_SEED";
/// The environment variable that makes a test print each seed and each step before it runs.
pub(super) const VERBOSE: &str = "BISIM_VERBOSE";

/// The time after which a [`Watchdog`] reports a step that has not ended.
const STALL: Duration = Duration::from_secs(5);

/// The point that the check on one thread has reached.
#[derive(Clone, Copy, Default, PartialEq)]
struct Position {
    /// The seed of the latest test case that has started.
    seed: Option<u64>,
    /// The number of the latest step of the current run, or 0 before its first.
    step: usize,
    /// The number of steps in all runs, which tells a repeated step from a stalled one.
    total: u64,
}

thread_local!(static CURRENT: Arc<Mutex<Position>> = Arc::default());

fn lock(position: &Mutex<Position>) -> MutexGuard<'_, Position> {
    position.lock().unwrap_or_else(PoisonError::into_inner)
}

fn current_seed() -> Option<u64> {
    CURRENT.with(|current| lock(current).seed)
}

/// A thread that names each stalled step of the current thread once, until this guard is dropped.
/// It never ends the step, which may only be slow.
pub(super) struct Watchdog {
    _stop: Sender<()>,
}

impl Watchdog {
    pub(super) fn start() -> Self {
        let ((stop, stopped), current) = (mpsc::channel(), CURRENT.with(Arc::clone));
        let watch = move || {
            let (mut earlier, mut reported) = (*lock(&current), None);
            while stopped.recv_timeout(STALL) == Err(RecvTimeoutError::Timeout) {
                let now = *lock(&current);
                if now == earlier && reported.replace(now) != Some(now) {
                    say_stalled(now);
                }
                earlier = now;
            }
        };
        // The check needs no watchdog for its verdict, so it goes on if none can be started.
        _ = thread::Builder::new().name(test_name()).spawn(watch);
        Self { _stop: stop }
    }
}

fn say_stalled(Position { seed, step, .. }: Position) {
    let place = if step == 0 { "the start".to_owned() } else { format!("step {step}") };
    say(format_args!(
        "{place} of the case {SEED}={} has not ended after {STALL:?}. If it is blocked, run that \
         seed with {VERBOSE}=1 to see its actions",
        seed.unwrap_or_default()
    ));
}

/// Returns the name of the current test, which is that of its thread.
pub(super) fn test_name() -> String {
    thread::current().name().unwrap_or("a test").to_owned()
}

/// Writes `line` to stderr, prefixed with the name of the current test.
pub(super) fn say(line: fmt::Arguments<'_>) {
    let line = format!("{}: {line}\n", test_name());
    // Ignore write errors: a closed stderr must not fail the test.
    _ = stderr().write_all(line.as_bytes());
}

/// Writes the command that repeats the current case.
pub(super) fn say_seed() {
    if let Some(seed) = current_seed() {
        say(format_args!("replay: {SEED}={seed} cargo test"));
    }
}

/// Returns whether `BISIM_VERBOSE` is on.
pub(super) fn is_verbose() -> bool {
    static IS_ON: LazyLock<bool> =
        LazyLock::new(|| env::var_os(VERBOSE).is_some_and(|on| !on.is_empty() && on != "0"));
    *IS_ON
}

/// Writes `line` to stderr with the current seed, if `BISIM_VERBOSE` is on.
pub(super) fn log(line: fmt::Arguments<'_>) {
    if let Some(seed) = is_verbose().then(current_seed).flatten() {
        say(format_args!("{SEED}={seed} {line}"));
    }
}

/// Records `seed` as that of the current test case, and logs that the case begins.
pub(super) fn begin(seed: u64) {
    CURRENT.with(|current| lock(current).seed = Some(seed));
    log(format_args!("begins"));
}

/// Records that the step with this number begins. Step 0 builds the implementation.
pub(super) fn begin_step(step: usize) {
    CURRENT.with(|current| {
        let mut position = lock(current);
        (position.step, position.total) = (step, position.total + 1);
    });
}
