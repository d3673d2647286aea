//! Stops a command early, at a time limit or on a signal.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::Duration;

use super::exit::Exit;
use super::say;

/// The interval at which a watcher thread polls its stop condition.
const POLL: Duration = Duration::from_millis(50);

/// Calls `run` with a flag that is set soon after `must_stop` returns true.
pub(super) fn until<T>(
    must_stop: impl Fn() -> bool + Send,
    run: impl FnOnce(&Arc<AtomicBool>) -> T,
) -> T {
    let stop = &Arc::new(AtomicBool::new(must_stop()));
    std::thread::scope(|scope| {
        // Dropping this sender stops the watcher thread, even if `run` panics.
        let (_running, ended) = mpsc::channel::<()>();
        scope.spawn(move || {
            while ended.recv_timeout(POLL) == Err(RecvTimeoutError::Timeout) {
                stop.fetch_or(must_stop(), Ordering::Relaxed);
            }
        });
        run(stop)
    })
}

/// Spawns a thread that prints `line` and exits the process once `interrupt` is set. Commands that
/// have no partial result to report use this.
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
