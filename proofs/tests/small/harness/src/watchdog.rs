//! Runs a check on a thread of its own, and stops waiting if the code under test hangs.

use std::sync::mpsc::{self, RecvTimeoutError, Sender};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;
use std::{panic, thread};

use crate::Answer;

/// A check hangs if it shows no progress during `POLLS` waits of this length. Counting short waits
/// keeps a suspended machine from looking like a hang.
const POLL: Duration = Duration::from_millis(100);
const POLLS: u32 = 100;

thread_local! {
    /// The work that this thread has begun last, unless the watchdog has seen it already.
    static LATEST: Arc<Mutex<Option<&'static str>>> = Arc::default();
}

/// Tells the watchdog that the current check makes progress, and names the work that begins.
pub fn beat(work: &'static str) {
    LATEST.with(|latest| *latest.lock().unwrap_or_else(PoisonError::into_inner) = Some(work));
}

/// Runs a check that calls [`beat`] before each call into the file. A hang is a violation.
pub fn watched(check: impl FnOnce() -> Answer + Send + 'static) -> Answer {
    first_result(move |answer| _ = answer.send(check())).unwrap_or_else(Answer::Violated)
}

/// Runs `body` on a new thread, and returns the first value that it sends.
///
/// # Errors
/// If the thread hangs. It then keeps running until the process ends.
pub(crate) fn first_result<T: Send + 'static>(
    body: impl FnOnce(Sender<T>) + Send + 'static,
) -> Result<T, String> {
    let ((sender, results), (announce, announced)) = (mpsc::channel(), mpsc::channel());
    let thread = thread::spawn(move || {
        _ = announce.send(LATEST.with(Arc::clone));
        body(sender);
    });
    let latest = announced.recv().expect("the thread sends this first");

    let (mut work, mut idle_polls) = ("the code", 0);
    while idle_polls < POLLS {
        match results.recv_timeout(POLL) {
            Ok(result) => return Ok(result),
            Err(RecvTimeoutError::Timeout) => idle_polls += 1,
            Err(RecvTimeoutError::Disconnected) => {
                panic::resume_unwind(thread.join().expect_err("only a panic sends no result"));
            }
        }
        if let Some(begun) = latest.lock().unwrap_or_else(PoisonError::into_inner).take() {
            (work, idle_polls) = (begun, 0);
        }
    }
    Err(format!("{work} hangs: nothing happened for {:?}", POLL * POLLS))
}
