//! Early ends of a command: at a time limit, or at a signal without a partial verdict.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::Duration;

use super::exit::Exit;
use super::say;

/// The time between two looks at a flag or at the clock.
const POLL: Duration = Duration::from_millis(50);

/// Calls `run` with a flag that is set soon after `must_stop` returns true.
pub(super) fn until<T>(
    must_stop: impl Fn() -> bool + Send,
    run: impl FnOnce(&Arc<AtomicBool>) -> T,
) -> T {
    let stop = &Arc::new(AtomicBool::new(must_stop()));
    std::thread::scope(|scope| {
        // The watcher ends with this sender, also after a panic.
        let (_running, ended) = mpsc::channel::<()>();
        scope.spawn(move || {
            while ended.recv_timeout(POLL) == Err(RecvTimeoutError::Timeout) {
                stop.fetch_or(must_stop(), Ordering::Relaxed);
            }
        });
        run(stop)
    })
}

/// Ends the process soon after the flag is set, with a line that says what is missing: for commands
/// that have no partial verdict.
pub(super) fn end_without_verdict(interrupt: &Arc<AtomicBool>, line: &'static str) {
    let interrupt = Arc::clone(interrupt);
    std::thread::spawn(move || {
        while !interrupt.load(Ordering::Relaxed) {
            std::thread::sleep(POLL);
        }
        say(line);
        std::process::exit(Exit::Interrupted as i32);
    });
}
