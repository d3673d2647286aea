//! The stacks of threads: a thread that has used half of its own continues on another one.

use std::cell::Cell;
use std::env;
use std::panic::resume_unwind;
use std::sync::atomic::AtomicPtr;
use std::thread::{self, Builder};

use super::{LOCAL, NAME, local, thread_id};

/// The smallest stack of a thread, in bytes.
const LEAST: usize = 64 << 10;
/// The room for closures on the stack of a thread that this crate has not started: the size of that
/// stack is unknown, so the thread counts as having the smallest one left.
const OUTSIDE: usize = LEAST / 2;

thread_local! {
    /// The address at which half of the stack is used; 0 if the size of the stack is unknown.
    static HALF: Cell<usize> = const { Cell::new(0) };
}

/// The size of a stack for which the standard library gets no size: 2 MiB, or the value of its
/// environment variable.
pub(crate) fn usual_stack() -> usize {
    let size = env::var("RUST_MIN_STACK").ok().and_then(|size| size.parse().ok());
    size.unwrap_or(2 << 20)
}

/// The settings of a thread with a stack of this size.
pub(super) fn with_stack(size: usize) -> Builder {
    Builder::new().stack_size(size.max(LEAST))
}

/// Notes that the stack of this thread begins here, and has this size.
pub(super) fn begin(size: usize) {
    HALF.set(here().saturating_sub(size.max(LEAST) / 2));
}

/// An address on the stack, which grows towards lower ones.
#[inline(always)]
fn here() -> usize {
    let here = 0_u8;
    (&raw const here).addr()
}

/// Returns whether this thread has half of its stack left. False if the size is unknown.
#[inline]
pub(crate) fn has_room() -> bool {
    // An unknown size, which is 0, becomes the highest address.
    here() > HALF.get().wrapping_sub(1)
}

/// Runs a closure in the middle of others. If this thread has used half of its stack, the closure
/// runs on a new one of the given size.
///
/// Each stack belongs to a thread of the system. That thread takes the place of this one, which
/// waits: it has the same [`local`] pointer and the same [`thread_id`]. If the system has no more
/// threads, the closure uses the second half of this stack.
pub(crate) fn with_room<R: Send>(size: usize, run: impl FnOnce() -> R + Send) -> R {
    if has_room() {
        return run();
    }
    let (mut run, mut result) = (Some(run), None);
    make_room(size, &mut || result = run.take().map(|run| run()));
    result.expect("the closure has run")
}

/// Resets the stack's size to unknown when a thread from outside has left its first closure.
struct Outermost;

impl Drop for Outermost {
    fn drop(&mut self) {
        HALF.set(0);
    }
}

#[cold]
fn make_room(size: usize, run: &mut (dyn FnMut() + Send)) {
    if HALF.get() == 0 {
        let _outermost = Outermost;
        HALF.set(here().saturating_sub(OUTSIDE).max(1));
        return run();
    }
    let (place, name) = (AtomicPtr::new(local().cast_mut()), thread_id());
    let has_run = thread::scope(|scope| {
        let there = || {
            LOCAL.set(place.into_inner());
            NAME.set(Some(name));
            begin(size);
            run();
        };
        let Ok(thread) = with_stack(size).spawn_scoped(scope, there) else { return false };
        thread.join().unwrap_or_else(|payload| resume_unwind(payload));
        true
    });
    if !has_run {
        run();
    }
}

#[cfg(test)]
mod tests {
    use std::panic::{catch_unwind, resume_unwind};

    use super::{usual_stack, with_room};
    use crate::sync::{local, set_local, thread_id};

    /// Calls itself through `with_room`, with a frame of a kilobyte and more.
    fn deep(left: usize) -> usize {
        let frame = std::hint::black_box([left; 128]);
        let one = usize::from(frame[left % 128] == left);
        if left == 0 { 0 } else { with_room(0, || deep(left - 1)) + one }
    }

    #[test]
    fn no_depth_overflows_a_stack() {
        assert_eq!(deep(20_000), 20_000);
    }

    /// The thread, as the crate and as the system see it, at this depth.
    fn threads(depth: usize) -> [String; 2] {
        let _frame = std::hint::black_box([0_u64; 128]);
        if depth > 0 {
            return with_room(usual_stack(), || threads(depth - 1));
        }
        let own = format!("{:?} {:?}", thread_id(), local());
        [own, format!("{:?}", std::thread::current().id())]
    }

    #[test]
    fn a_new_stack_belongs_to_the_same_thread() {
        std::thread::spawn(|| {
            set_local((&raw const HERE).cast());
            let ([own, system], [own_below, system_below]) = (threads(0), threads(1_000));
            assert_eq!(own, own_below);
            assert_ne!(system, system_below);
        })
        .join()
        .unwrap();
    }

    static HERE: u8 = 0;

    fn panics(depth: usize) {
        let _frame = std::hint::black_box([0_u64; 128]);
        match depth {
            0 => resume_unwind(Box::new("at the bottom")),
            _ => with_room(0, || panics(depth - 1)),
        }
    }

    #[test]
    fn a_panic_passes_through_all_stacks() {
        let payload = catch_unwind(|| panics(1_000)).unwrap_err();
        assert_eq!(payload.downcast_ref(), Some(&"at the bottom"));
    }
}
