//! The time slice of one poll, so that a task whose calls never wait still lets other tasks run.

use std::cell::Cell;
use std::task::{Poll, Waker};
use std::time::Duration;

use super::{Deadline, KIND, Kind};

/// The number of calls from one reading of the clock to the next.
const CALLS: u32 = 16;
/// The time for which a poll may go on after its first reading of the clock. A receiver that yields
/// much sooner never empties a full channel, so each of its senders would keep waiting.
const SLICE: Duration = Duration::from_micros(250);
/// The number of calls that yield once the slice is over. A task may try several calls before it
/// returns to its worker. It may also never return, if it polls them in a loop of its own.
const YIELDS: u32 = 64;

#[derive(Clone, Copy)]
enum Slice {
    /// The thread is not polling a task of an `Executor`.
    Unlimited,
    /// The poll has not read the clock yet.
    Unmeasured,
    Until(Deadline),
    /// The slice is over, and this many further calls yield before a new one begins.
    Over(u32),
}

thread_local! {
    /// The number of calls that may skip `check`.
    static UNCHECKED: Cell<u32> = const { Cell::new(0) };
    static CURRENT: Cell<Slice> = const { Cell::new(Slice::Unlimited) };
}

/// Runs `poll`, which must not unwind, in a new time slice.
#[inline]
pub(crate) fn limit<R>(poll: impl FnOnce() -> R) -> R {
    // All threads of an explorer would share the slice, so there is none.
    if KIND == Kind::Std {
        UNCHECKED.set(CALLS);
        CURRENT.set(Slice::Unmeasured);
    }
    let result = poll();
    CURRENT.set(Slice::Unlimited);
    result
}

/// Counts a call that is about to begin. Wakes `waker` and returns `Pending` if the task must yield
/// first.
#[inline]
pub(crate) fn spend(waker: &Waker) -> Poll<()> {
    let Some(left) = UNCHECKED.get().checked_sub(1) else { return check(waker) };
    UNCHECKED.set(left);
    Poll::Ready(())
}

#[cold]
fn check(waker: &Waker) -> Poll<()> {
    let slice = match CURRENT.get() {
        Slice::Unmeasured | Slice::Over(0) => Slice::Until(Deadline::after(SLICE)),
        Slice::Until(end) if end.has_passed() => Slice::Over(YIELDS),
        Slice::Over(left) => Slice::Over(left - 1),
        unchanged => unchanged,
    };
    CURRENT.set(slice);
    if let Slice::Over(_) = slice {
        waker.wake_by_ref();
        return Poll::Pending;
    }
    UNCHECKED.set(CALLS);
    Poll::Ready(())
}
