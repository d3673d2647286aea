//! Threads and thread-local data under loom and shuttle.

#[cfg(model_loom)]
use loom as explorer;
#[cfg(model_shuttle)]
use shuttle as explorer;

use std::cell::Cell;
use std::io;
use std::ptr;

use explorer::thread::{self, JoinHandle};

use crate::sync::probe;

/// The size of a thread's stack: 1 MiB, which loom counts in words. Its own 32 KiB are too few for
/// code that is not optimized.
const STACK: usize = (1 << 20) / if cfg!(model_loom) { size_of::<usize>() } else { 1 };

/// A handle to a spawned thread.
#[derive(Debug)]
pub(crate) struct Thread(JoinHandle<()>);

impl Thread {
    /// Spawns a thread that runs `body`. The name and the stack size are ignored.
    ///
    /// # Errors
    /// Never returns an error. The explorer panics if it runs out of threads.
    pub(crate) fn start(
        _name: String,
        _stack: usize,
        body: impl FnOnce() + Send + 'static,
    ) -> io::Result<Self> {
        let number = probe::next_started();
        let body = move || {
            number.inspect(|number| probe::enter(*number));
            body();
            number.inspect(|_| probe::leave());
        };
        thread::Builder::new().stack_size(STACK).spawn(body).map(Self)
    }

    /// Waits for the thread to finish, and ignores whether it panicked.
    pub(crate) fn join(self) {
        if !std::thread::panicking() {
            drop(self.0.join());
        }
    }
}

/// Returns 0, because the explorer chooses the stack size.
pub(crate) fn usual_stack() -> usize {
    0
}

/// Returns `true`, because no explored execution recurses deeply enough to need another stack.
pub(crate) fn has_room() -> bool {
    true
}

/// Calls `run` on the current stack.
pub(crate) fn with_room<R: Send>(_size: usize, run: impl FnOnce() -> R + Send) -> R {
    run()
}

explorer::thread_local! {
    static LOCAL: Cell<*const ()> = Cell::new(ptr::null());
}

/// Returns the thread-local pointer, or null if none is set.
pub(crate) fn local() -> *const () {
    LOCAL.with(Cell::get)
}

/// Stores a thread-local pointer, by which an executor's thread finds its own worker.
///
/// # Safety
/// Whenever this thread uses an executor, the pointer must be null or point to its live worker.
#[expect(unsafe_code, reason = "the executor dereferences the pointer")]
pub(crate) unsafe fn set_local(pointer: *const ()) {
    LOCAL.with(|local| local.set(pointer));
}
