//! The functions that the script calls. Text travels in both directions through one buffer.

use std::cell::RefCell;
use std::panic;

thread_local! {
    static BUFFER: RefCell<Vec<u8>> = const { RefCell::new(Vec::new()) };
}

/// Resizes the buffer, and returns its address. The script then writes a link there.
// SAFETY: No other symbol of the module starts with `play_`.
#[unsafe(no_mangle)]
extern "C" fn play_buffer(length: usize) -> *mut u8 {
    BUFFER.with_borrow_mut(|buffer| {
        buffer.resize(length, 0);
        buffer.as_mut_ptr()
    })
}

/// Returns the length of the buffer.
// SAFETY: No other symbol of the module starts with `play_`.
#[unsafe(no_mangle)]
extern "C" fn play_length() -> usize {
    BUFFER.with_borrow(Vec::len)
}

/// Replaces the link in the buffer by its view, as JSON. A reader's edit of a small file may panic.
/// The call then traps, and the buffer holds the panic's message.
// SAFETY: No other symbol of the module starts with `play_`.
#[unsafe(no_mangle)]
extern "C" fn play_view() {
    panic::set_hook(Box::new(|panic| BUFFER.set(panic.to_string().into_bytes())));
    let view = crate::view(&String::from_utf8_lossy(&BUFFER.take()));
    BUFFER.set(view.to_string().into_bytes());
}
