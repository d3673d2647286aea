//! Helpers for the unit tests of the schedulers.

use std::any::Any;
use std::panic::resume_unwind;
use std::sync::atomic::{AtomicBool, Ordering::SeqCst};
use std::sync::{Arc, mpsc};
use std::time::Duration;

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

/// Returns a value whose destructor takes a while, a channel that reports the start of that
/// destructor, and a flag that its end sets.
pub(super) fn slow_to_drop() -> (impl Send, mpsc::Receiver<()>, Arc<AtomicBool>) {
    let ((begins, begun), is_dropped) = (mpsc::channel(), Arc::new(AtomicBool::new(false)));
    let flag = Arc::clone(&is_dropped);
    let slow = on_drop(move || {
        begins.send(()).expect("the test waits");
        std::thread::sleep(Duration::from_millis(50));
        flag.store(true, SeqCst);
    });
    (slow, begun, is_dropped)
}
