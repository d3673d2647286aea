//! The runtime in which a member, or a backup from folders, replays a log.

use std::sync::mpsc::RecvTimeoutError;
use std::sync::{Arc, mpsc};
use std::thread;

use tokio::sync::oneshot;

use super::no_resources;
use super::watchdog::{PERIOD, Sample};
use crate::Error;
use crate::machine::{APPLYING, STACK};

/// A handle to the thread that drives the tasks and timers of a replay. Dropping it ends them.
///
/// Nothing waits for that thread, because a task may block until `open` or the backup has returned.
/// For the same reason, the member's own runtime must not run these tasks.
pub(crate) struct ReplayRuntime {
    /// This field is dropped first, so that the drop of `hold` then starts no task.
    _stop: oneshot::Sender<()>,
    /// The tasks wait while this sender exists. As in the live run, they start anyway if a call of
    /// `apply` outlasts the watchdog's `PERIOD`, because that call may be waiting for a timer.
    hold: Option<mpsc::Sender<()>>,
}

impl ReplayRuntime {
    /// Runs `replay` in the context of a new Tokio runtime, as `apply` has one in the live run.
    pub(crate) fn run<T>(replay: impl FnOnce() -> T) -> Result<(T, Self), Error> {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
        let runtime = runtime.map_err(no_resources)?;
        let (handle, applying) = (runtime.handle().clone(), APPLYING.with(Arc::clone));

        let ((stop, stopped), (hold, released)) = (oneshot::channel(), mpsc::channel());
        let drive = move || {
            let mut sample = Sample::new();
            while released.recv_timeout(PERIOD) == Err(RecvTimeoutError::Timeout) {
                if sample.age(&applying) >= PERIOD {
                    break;
                }
            }
            _ = runtime.block_on(stopped);
            runtime.shutdown_background();
        };
        // The tasks get as much stack as on the member's thread, which runs them in the live run.
        let builder = thread::Builder::new().name("bisim-replay".into()).stack_size(STACK);
        builder.spawn(drive).map_err(no_resources)?;

        let (this, _entered) = (Self { _stop: stop, hold: Some(hold) }, handle.enter());
        Ok((replay(), this))
    }

    /// Starts the tasks. Those of a whole log can use up the process's file descriptors, so call
    /// this only when the member has its own.
    pub(crate) fn start_tasks(&mut self) {
        self.hold = None;
    }
}
