//! Helpers for the unit tests of the schedulers.

use std::any::Any;
use std::panic::resume_unwind;

/// The text of a panic, if its payload is one.
pub(super) fn told(payload: &(dyn Any + Send)) -> &'static str {
    payload.downcast_ref::<&'static str>().copied().expect("the tests panic with texts")
}

/// A value that panics when it is dropped, unless its thread panics already.
pub(super) struct PanicsWhenDropped;

impl Drop for PanicsWhenDropped {
    fn drop(&mut self) {
        if !std::thread::panicking() {
            resume_unwind(Box::new("dropped"));
        }
    }
}

/// Calls a closure when it is dropped.
pub(super) struct OnDrop<F: FnOnce()>(Option<F>);

pub(super) fn on_drop<F: FnOnce()>(last: F) -> OnDrop<F> {
    OnDrop(Some(last))
}

impl<F: FnOnce()> Drop for OnDrop<F> {
    fn drop(&mut self) {
        self.0.take().into_iter().for_each(|last| last());
    }
}
