//! The wake-ups that a critical section owes, and that are made once the lock is free.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::task::Waker;

use super::seat::Seat;
use crate::sync::discard;

/// A call to wake, or a waker to drop.
pub(super) enum WakeUp<T> {
    /// A served thread that sleeps.
    Thread(Arc<Seat<T>>),
    /// A served future.
    Future(Waker),
    /// The waker of a future that no longer needs it. Its drop can run any code, as a wake-up can.
    Unneeded(Waker),
}

/// A list of wake-ups.
pub(super) struct WakeUps<T> {
    /// Most steps wake at most one call, and so allocate nothing.
    first: Option<WakeUp<T>>,
    others: Vec<WakeUp<T>>,
}

impl<T> WakeUps<T> {
    #[inline]
    pub(super) fn new() -> Self {
        Self { first: None, others: Vec::new() }
    }

    #[inline]
    pub(super) fn add(&mut self, wake_up: WakeUp<T>) {
        match self.first {
            None => self.first = Some(wake_up),
            Some(_) => self.others.push(wake_up),
        }
    }

    #[inline]
    pub(super) fn is_empty(&self) -> bool {
        self.first.is_none()
    }

    /// Wakes the calls. No channel may be locked, because a waker can run any code.
    pub(super) fn wake(self) {
        // A waker's panic must not cost the other calls their wake-ups, or the running call its
        // value. So it is caught, after the panic hook has reported it.
        let wake = |wake_up| match wake_up {
            WakeUp::<T>::Thread(seat) => seat.waiter().wake(),
            WakeUp::Future(waker) => discard(catch_unwind(AssertUnwindSafe(|| waker.wake()))),
            WakeUp::Unneeded(waker) => discard(waker),
        };
        self.first.map(wake);
        self.others.into_iter().for_each(wake);
    }
}
