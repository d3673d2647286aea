//! The runtime of one async server, from a start to the next crash.

use std::panic::{self, AssertUnwindSafe};
use std::sync::Arc;
use std::time::Duration;

use tokio::runtime::{Builder, Runtime};
use tokio::sync::Notify;
use tokio::task::LocalSet;
use tokio::time;

use crate::panics;
use crate::property::Stop;

/// A runtime with a paused clock. Its tasks run only during the methods of this type.
pub(super) struct Tasks {
    local: LocalSet,
    runtime: Runtime,
    /// Notified whenever no task is ready to run, before tokio would advance the clock.
    idle: Arc<Notify>,
}

impl Tasks {
    pub(super) fn new() -> Self {
        let idle = Arc::new(Notify::new());
        let notifier = Arc::clone(&idle);
        let runtime = Builder::new_current_thread()
            .enable_time()
            .start_paused(true)
            .on_thread_park(move || notifier.notify_waiters())
            .build()
            .expect("a runtime without I/O needs no resources of the system");
        Self { local: LocalSet::new(), runtime, idle }
    }

    pub(super) fn spawn(&self, task: impl Future<Output = ()> + 'static) {
        self.local.spawn_local(task);
    }

    /// Runs the tasks for `duration` of virtual time, and then until all of them wait.
    pub(super) fn run_for(&self, duration: Duration) {
        self.block_on(async {
            if !duration.is_zero() {
                time::sleep(duration).await;
            }
            self.idle.notified().await;
        });
    }

    /// Runs the tasks until `future` completes. If that takes more than `limit` of virtual time,
    /// the test ends with the message `error`.
    pub(super) fn finish<F: Future>(&self, future: F, limit: Duration, error: &str) -> F::Output {
        self.block_on(async { time::timeout(limit, future).await })
            .unwrap_or_else(|_| panic::resume_unwind(Box::new(Stop::Unusable(error.to_owned()))))
    }

    /// Drops `server` and all tasks. A real crash runs no destructor, so their panics are ignored.
    pub(super) fn crash<S>(self, server: S) {
        let _context = self.runtime.enter();
        _ = panic::catch_unwind(AssertUnwindSafe(|| drop((server, self.local))));
    }

    fn block_on<F: Future>(&self, future: F) -> F::Output {
        panics::propagate_first(|| self.local.block_on(&self.runtime, future))
    }
}
