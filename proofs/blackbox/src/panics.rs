//! Panics of the code under test, as values.

use std::cell::Cell;
use std::panic::{self, AssertUnwindSafe};
use std::sync::Once;

use crate::Property;
use crate::property::Stop;
use crate::transcript::shorten;

thread_local! {
    static IS_CATCHING: Cell<bool> = const { Cell::new(false) };
    /// The location and the message of the latest panic inside [`catch`].
    static CAUGHT: Cell<String> = const { Cell::new(String::new()) };
}

/// Runs a call of the server `id`. A panic prints nothing, and becomes the error.
pub(crate) fn catch<T>(id: usize, call: impl FnOnce() -> T) -> Result<T, Stop> {
    static HOOK: Once = Once::new();
    HOOK.call_once(|| {
        let previous = panic::take_hook();
        panic::set_hook(Box::new(move |info| {
            if !IS_CATCHING.get() {
                return previous(info);
            }
            let location = info.location().map_or(String::new(), |it| format!(" at {it}"));
            let message = shorten(info.payload_as_str().unwrap_or("no message"), 400);
            CAUGHT.set(format!("{location}: {message}"));
        }));
    });
    IS_CATCHING.set(true);
    let result = panic::catch_unwind(AssertUnwindSafe(call));
    IS_CATCHING.set(false);
    // The bridge to child processes unwinds with its own reason.
    result.map_err(|payload| match payload.downcast::<Stop>() {
        Ok(stop) => *stop,
        Err(_) => {
            Stop::broken(Property::NoPanic, None, format!("server {id} panics{}", CAUGHT.take()))
        }
    })
}
