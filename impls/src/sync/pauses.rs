//! The spin hint and the yield of the unit tests, which can count a thread's pauses or hold it in
//! one.

use std::cell::Cell;
use std::{hint, thread};

thread_local! {
    static YIELDS: Cell<u32> = const { Cell::new(0) };
    static HOOK: Cell<Option<Box<dyn FnOnce()>>> = const { Cell::new(None) };
}

/// Spins like the standard library's `spin_loop`.
pub fn spin_loop() {
    pause();
    hint::spin_loop();
}

/// Yields like the standard library's `yield_now`, and counts the call.
pub fn yield_now() {
    pause();
    YIELDS.set(YIELDS.get() + 1);
    thread::yield_now();
}

/// Returns this thread's number of yields, and resets it to zero.
pub(crate) fn take_yields() -> u32 {
    YIELDS.take()
}

/// Makes this thread call `hook` once, just before it next spins, yields or sleeps.
pub(crate) fn before_next(hook: impl FnOnce() + 'static) {
    HOOK.set(Some(Box::new(hook)));
}

/// Calls this thread's hook, if it has one.
pub(super) fn pause() {
    // The destructor of another thread-local may wait after the hook's has run.
    if let Ok(Some(hook)) = HOOK.try_with(Cell::take) {
        hook();
    }
}
