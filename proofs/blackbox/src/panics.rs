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
    /// The same for the first panic inside `propagate_first`.
    static FIRST: Cell<Option<String>> = const { Cell::new(None) };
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
            let text = format!("{location}: {message}");
            FIRST.set(FIRST.take().or_else(|| Some(text.clone())));
            CAUGHT.set(text);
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

/// Runs a part of a call inside [`catch`], and unwinds with its first panic, caught or not.
/// tokio catches the panic of a task, and later panics are often only its consequences.
#[cfg(feature = "tokio")]
pub(crate) fn propagate_first<T>(part: impl FnOnce() -> T) -> T {
    FIRST.set(None);
    let result = panic::catch_unwind(AssertUnwindSafe(part));
    if let Some(first) = FIRST.take() {
        CAUGHT.set(first);
        panic::resume_unwind(Box::new(()));
    }
    result.unwrap_or_else(|payload| panic::resume_unwind(payload))
}
