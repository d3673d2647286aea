//! The time slice of one poll, so that a task whose calls never wait still lets other tasks run.

use std::cell::Cell;
use std::future::poll_fn;
use std::mem;
use std::task::{Poll, Waker};
use std::time::Duration;

use super::{Deadline, KIND, Kind};

/// The number of calls before the first reading of the clock. Most polls make fewer.
const FIRST_CALLS: u32 = 8;
/// The most calls between two readings. The number starts at 2, in case each step is slow, and
/// doubles.
const MAX_CALLS: u32 = 64;
/// The time for which a poll may go on after its first reading of the clock. A receiver that yields
/// much sooner never empties a full channel, so each of its senders would keep waiting.
const SLICE: Duration = Duration::from_micros(250);
/// The number of calls that yield once the slice is over. A task may try several calls before it
/// returns to its worker. It may also never return, if it polls new calls in a loop of its own.
const YIELDS: u32 = 64;

#[derive(Clone, Copy)]
enum Slice {
    /// The thread is not polling a task of an `Executor`.
    Unlimited,
    /// The poll has not read the clock yet.
    Unmeasured,
    /// The end of the slice, and the number of calls between two readings of the clock.
    Until(Deadline, u32),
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
        UNCHECKED.set(FIRST_CALLS);
        CURRENT.set(Slice::Unmeasured);
    }
    let result = poll();
    CURRENT.set(Slice::Unlimited);
    result
}

/// The right of one call to begin. A future holds this, and polls it before anything else.
///
/// A call yields at most once. Otherwise it would starve if its task always polled it after a
/// future that uses up the slice.
#[derive(Default)]
pub(crate) struct Admission {
    is_counted: bool,
}

impl Admission {
    /// Counts the call in its first poll. Wakes `waker` and returns `Pending` if it must yield.
    #[inline]
    pub(crate) fn poll(&mut self, waker: &Waker) -> Poll<()> {
        if mem::replace(&mut self.is_counted, true) { Poll::Ready(()) } else { spend(waker) }
    }
}

/// Counts a call, and yields if the slice is over.
pub(crate) fn admit() -> impl Future<Output = ()> {
    let mut admission = Admission::default();
    poll_fn(move |context| admission.poll(context.waker()))
}

#[inline]
fn spend(waker: &Waker) -> Poll<()> {
    let Some(left) = UNCHECKED.get().checked_sub(1) else { return check(waker) };
    UNCHECKED.set(left);
    Poll::Ready(())
}

#[cold]
fn check(waker: &Waker) -> Poll<()> {
    let slice = match CURRENT.get() {
        Slice::Unlimited => Slice::Unlimited,
        Slice::Unmeasured | Slice::Over(0) => Slice::Until(Deadline::after(SLICE), 2),
        Slice::Until(end, _) if end.has_passed() => Slice::Over(YIELDS),
        Slice::Until(end, calls) => Slice::Until(end, MAX_CALLS.min(2 * calls)),
        Slice::Over(left) => Slice::Over(left - 1),
    };
    CURRENT.set(slice);
    match slice {
        Slice::Over(_) => {
            waker.wake_by_ref();
            return Poll::Pending;
        }
        Slice::Until(_, calls) => UNCHECKED.set(calls),
        Slice::Unlimited | Slice::Unmeasured => UNCHECKED.set(u32::MAX),
    }
    Poll::Ready(())
}
