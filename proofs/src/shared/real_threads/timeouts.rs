//! Calls with a timeout, on the real clock.
//!
//! The models and the explorers have no clock, so a deadline may pass at any step. They cannot tell
//! whether a call waits for as long as its caller has asked.

use std::sync::Arc;
use std::sync::mpsc::{self, Receiver, RecvTimeoutError};
use std::thread;
use std::time::{Duration, Instant};

/// A timeout that does not expire during a case. It has no fraction of a second.
pub(crate) const HOUR: Duration = Duration::from_hours(1);
/// The time that a thread gets to block. If it needs longer, the case checks less but still passes.
const MOMENT: Duration = Duration::from_millis(2);
/// The timeouts that each call is made with. The first two must expire, and the others must not.
const TIMEOUTS: [Duration; 4] = [Duration::ZERO, MOMENT, HOUR, Duration::MAX];
/// The number of waits of 100 ms after which a call counts as hung. A pause of the whole process
/// uses up only one of them.
const PATIENCE: u32 = 200;

/// One case: a call that cannot succeed at first, and its timeout.
#[derive(Clone, Copy)]
pub(crate) struct Timed {
    /// The index of the timed method to test, among those of the target.
    pub(crate) call: usize,
    timeout: Duration,
}

impl Timed {
    /// A description of the test cases, for the report.
    pub(crate) const SCOPE: &str =
        "each timed call is tested with timeouts from zero to Duration::MAX";

    /// Returns the case `number`. The cases cycle through all timeouts for each of `calls` methods.
    pub(crate) fn case(number: u32, calls: usize) -> Self {
        let number = number as usize;
        Self { call: number / TIMEOUTS.len() % calls, timeout: TIMEOUTS[number % TIMEOUTS.len()] }
    }

    /// Runs `call` on another thread. `call` returns whether it succeeded, which is possible only
    /// after `allow`. With a short timeout it must fail, but not early. With a long one it must
    /// block until `allow` has run, and then succeed. Returns the number of calls, which is 1.
    pub(crate) fn check<T: Send + Sync + 'static>(
        self,
        name: &str,
        shared: &Arc<T>,
        call: impl FnOnce(&T, Duration) -> bool + Send + 'static,
        allow: impl FnOnce(),
    ) -> Result<usize, String> {
        let (timeout, shared) = (self.timeout, Arc::clone(shared));
        let (sender, results) = mpsc::channel();
        // The thread is not joined, because a wrong call may never return.
        thread::spawn(move || {
            let start = Instant::now();
            let succeeded = call(&shared, timeout);
            _ = sender.send((succeeded, start.elapsed()));
        });
        let is_long = timeout >= HOUR;
        let early = if is_long { results.recv_timeout(MOMENT).ok() } else { None };
        let is_allowed = is_long && early.is_none();
        if is_allowed {
            allow();
        }
        let wrong = match early.or_else(|| patiently(&results)) {
            None => "does not return".to_owned(),
            Some((true, _)) if !is_allowed => "succeeds while it should still block".to_owned(),
            Some((false, waited)) if waited < timeout => {
                format!("times out early, after {waited:?}")
            }
            Some(_) => return Ok(1),
        };
        Err(format!("{name} with a timeout of {timeout:?} {wrong}"))
    }

    /// Gives a waiting thread the time to react to an event.
    pub(crate) fn pause() {
        thread::sleep(MOMENT);
    }

    /// Repeats an attempt that succeeds once the call under test waits, for at most about 20 s.
    pub(crate) fn retry(mut attempt: impl FnMut() -> bool) {
        for _ in 0..50 * PATIENCE {
            if attempt() {
                return;
            }
            Self::pause();
        }
    }
}

/// Waits for the result of a call. Returns `None` if the call hangs or panics.
fn patiently<R>(results: &Receiver<R>) -> Option<R> {
    let mut waits = (0..PATIENCE).map(|_| results.recv_timeout(Duration::from_millis(100)));
    waits.find(|result| !matches!(result, Err(RecvTimeoutError::Timeout)))?.ok()
}
