//! The thread that runs all connections of the process.
//!
//! Callers share connections, and one caller's runtime may idle, block or end while another caller
//! waits for a response. Leases are not renewed here: a program that hangs must lose its locks.

use std::future::pending;
use std::sync::{Mutex, PoisonError, mpsc};
use std::{io, process, thread};

use tokio::runtime::{Builder, Handle};

/// Returns the thread's runtime. Starts the thread unless an earlier call in this process has
/// succeeded. The error is a message for the user.
pub(crate) fn handle() -> Result<Handle, String> {
    static STARTED: Mutex<Option<(u32, Handle)>> = Mutex::new(None);
    let mut started = STARTED.lock().unwrap_or_else(PoisonError::into_inner);
    // A forked child inherits the handle, but not the thread.
    let own = started.clone().filter(|(process, _)| *process == process::id());
    let handle = own.map_or_else(start, |(_, handle)| Ok(handle)).map_err(|why| {
        format!(
            "cannot start the client's thread: {why}; check the limits on threads and open files"
        )
    })?;
    *started = Some((process::id(), handle.clone()));
    Ok(handle)
}

fn start() -> io::Result<Handle> {
    let (sender, receiver) = mpsc::channel();
    // The new thread builds the runtime. Otherwise a failed spawn would drop the runtime in the
    // caller's async code, where Tokio panics.
    thread::Builder::new().name("bisim-client".into()).spawn(move || {
        match Builder::new_current_thread().enable_all().build() {
            Ok(runtime) => {
                _ = sender.send(Ok(runtime.handle().clone()));
                runtime.block_on(pending())
            }
            Err(why) => _ = sender.send(Err(why)),
        }
    })?;
    receiver.recv().map_err(io::Error::other)?
}
