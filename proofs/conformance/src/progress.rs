//! Lines that outlive a process that aborts or hangs: they bypass the capture of the test harness.

use std::cell::Cell;
use std::io::{Write as _, stderr};
use std::sync::LazyLock;
use std::{env, fmt, thread};

/// The environment variable that overrides the seed.
pub(super) const SEED: &str = "BISIM_SEED";
/// The environment variable that asks for each seed and each step before it runs.
const VERBOSE: &str = "BISIM_VERBOSE";

thread_local! {
    /// The seed of the case that this thread has begun last.
    static CURRENT: Cell<Option<u64>> = const { Cell::new(None) };
}

/// Writes a line under the name of the test.
pub(super) fn say(line: fmt::Arguments<'_>) {
    let line = format!("{}: {line}\n", thread::current().name().unwrap_or("a test"));
    // A closed pipe must not fail the case.
    _ = stderr().write_all(line.as_bytes());
}

/// Writes the command that repeats the current case.
pub(super) fn say_seed() {
    if let Some(seed) = CURRENT.get() {
        say(format_args!("replay: {SEED}={seed} cargo test"));
    }
}

/// Writes a line with the current seed, if the user has asked for that.
pub(super) fn log(line: fmt::Arguments<'_>) {
    static IS_ON: LazyLock<bool> =
        LazyLock::new(|| env::var_os(VERBOSE).is_some_and(|on| !on.is_empty() && on != "0"));
    if let Some(seed) = CURRENT.get().filter(|_| *IS_ON) {
        say(format_args!("{SEED}={seed} {line}"));
    }
}

/// Notes the seed of the case that begins.
pub(super) fn begin(seed: u64) {
    CURRENT.set(Some(seed));
    log(format_args!("begins"));
}
