//! The runtime in which a member, or a backup from folders, replays a log.

use std::thread;

use tokio::sync::oneshot;

use super::no_resources;
use crate::Error;
use crate::machine::STACK;

/// Runs `replay` in the context of a new Tokio runtime, because `apply` has one in the live run.
///
/// Another thread drives that runtime's tasks and timers until the returned sender is dropped, or
/// until `replay` fails. Nothing waits for that thread, because a task may block until `open` or
/// the backup has returned. For the same reason, the member's own runtime must not run these tasks.
pub(crate) fn in_replay_runtime<T>(
    replay: impl FnOnce() -> Result<T, Error>,
) -> Result<(T, oneshot::Sender<()>), Error> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    let runtime = runtime.map_err(no_resources)?;
    let handle = runtime.handle().clone();

    let (keep_running, stopped) = oneshot::channel();
    let drive = move || {
        _ = runtime.block_on(stopped);
        runtime.shutdown_background();
    };
    // The tasks get as much stack as on the member's thread, which runs them in the live run.
    let builder = thread::Builder::new().name("bisim-replay".into()).stack_size(STACK);
    builder.spawn(drive).map_err(no_resources)?;

    let _entered = handle.enter();
    Ok((replay()?, keep_running))
}
