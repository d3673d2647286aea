//! Panics of the code under test, as failures of a case.

use std::cell::Cell;
use std::panic::{self, AssertUnwindSafe};
use std::sync::Once;

thread_local! {
    /// True while this thread runs a case.
    static CATCHING: Cell<bool> = const { Cell::new(false) };
    /// The location of the last panic in a case.
    static LOCATION: Cell<Option<String>> = const { Cell::new(None) };
}

/// Runs a case, and turns a panic into its error. The panic is not printed, because shrinking
/// repeats it hundreds of times. Panics outside a case reach the previous hook.
pub(super) fn caught<T>(case: impl FnOnce() -> Result<T, String>) -> Result<T, String> {
    static HOOK: Once = Once::new();
    HOOK.call_once(|| {
        let previous = panic::take_hook();
        panic::set_hook(Box::new(move |info| match CATCHING.get() {
            true => LOCATION.set(info.location().map(|at| format!(" at {at}"))),
            false => previous(info),
        }));
    });
    let outer = CATCHING.replace(cfg!(panic = "unwind"));
    let result = panic::catch_unwind(AssertUnwindSafe(case));
    CATCHING.set(outer);
    result.unwrap_or_else(|payload| {
        let text = payload.downcast_ref::<String>().map(String::as_str);
        let text = text.or_else(|| payload.downcast_ref().copied()).unwrap_or("no message");
        Err(format!("panicked{}: {text}", LOCATION.take().unwrap_or_default()))
    })
}
