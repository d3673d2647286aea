//! Progress messages that bypass the test harness's capture, and so survive an abort or a hang.

use std::cell::Cell;
use std::io::{Write as _, stderr};
use std::sync::LazyLock;
use std::{env, fmt, thread};

/// The environment variable that overrides the seed.
pub(super) const SEED: &str = "BISIM_SEED";
/// The environment variable that makes a test print each seed and each step before it runs.
pub(super) const VERBOSE: &str = "BISIM_VERBOSE";

thread_local! {
    /// The seed of the latest test case that started on this thread.
    static CURRENT: Cell<Option<u64>> = const { Cell::new(None) };
}

/// Writes `line` to stderr, prefixed with the name of the current test.
pub(super) fn say(line: fmt::Arguments<'_>) {
    let line = format!("{}: {line}\n", thread::current().name().unwrap_or("a test"));
    // Ignore write errors: a closed stderr must not fail the test.
    _ = stderr().write_all(line.as_bytes());
}

/// Writes the command that repeats the current case.
pub(super) fn say_seed() {
    if let Some(seed) = CURRENT.get() {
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
    if let Some(seed) = CURRENT.get().filter(|_| is_verbose()) {
        say(format_args!("{SEED}={seed} {line}"));
    }
}

/// Records `seed` as that of the current test case, and logs that the case begins.
pub(super) fn begin(seed: u64) {
    CURRENT.set(Some(seed));
    log(format_args!("begins"));
}
