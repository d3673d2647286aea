//! A future that waits. It lies wholly in its queue, where the channel's lock guards it.

use std::mem;
use std::sync::Arc;
use std::task::Waker;

use crate::channel::waiter::{Outcome, Waiter};
use crate::channel::wake_ups::{WakeUp, WakeUps};

/// A send or a receive of a future. It keeps its place until the future takes it out again.
pub(in crate::channel) struct Parked<T> {
    status: Status,
    /// The value that a sender offers, or that a rendezvous has lent to a receiver.
    pub(in crate::channel) value: Option<T>,
    /// Whether the future was notified before, and found that another call had been quicker.
    pub(in crate::channel) has_lost: bool,
    pub(in crate::channel) is_stream: bool,
    /// The word that the cases of a `select` share, so that only one of them ends its wait.
    pub(in crate::channel) select: Option<Arc<Waiter>>,
}

enum Status {
    /// The wait goes on, or has ended with another case of the select.
    Waits(Waker),
    Ended(Outcome),
}

impl<T> Parked<T> {
    /// Creates a waiting call that is neither a stream nor a case of a select. Moves the value out
    /// of `slot` only once `waker` is cloned, which may panic.
    #[inline]
    pub(in crate::channel) fn new(waker: &Waker, slot: &mut Option<T>, has_lost: bool) -> Self {
        let status = Status::Waits(waker.clone());
        Self { status, value: slot.take(), has_lost, is_stream: false, select: None }
    }

    /// Returns the outcome, if the wait has ended with this call.
    #[inline]
    pub(in crate::channel) fn outcome(&self) -> Option<Outcome> {
        if let Status::Ended(outcome) = self.status { Some(outcome) } else { None }
    }

    /// Ends the wait. Returns `false` if this is a case of a select that has ended already.
    #[inline]
    pub(in crate::channel) fn end(&mut self, outcome: Outcome, wake_ups: &mut WakeUps<T>) -> bool {
        if self.select.as_deref().is_some_and(|select| !select.give_up()) {
            return false;
        }
        if let Status::Waits(waker) = mem::replace(&mut self.status, Status::Ended(outcome)) {
            wake_ups.add(WakeUp::Future(waker));
        }
        true
    }

    /// Stores the waker of a further poll. Returns whether it has replaced another one.
    #[inline]
    pub(in crate::channel) fn renew(&mut self, waker: &Waker, wake_ups: &mut WakeUps<T>) -> bool {
        let Status::Waits(earlier) = &mut self.status else { return false };
        if earlier.will_wake(waker) {
            return false;
        }
        wake_ups.add(WakeUp::Unneeded(mem::replace(earlier, waker.clone())));
        true
    }

    /// Moves the value, if there is one, to `slot`, and gives up the waker.
    #[inline]
    pub(super) fn leave(self, slot: &mut Option<T>, wake_ups: &mut WakeUps<T>) {
        *slot = self.value;
        if let Status::Waits(waker) = self.status {
            wake_ups.add(WakeUp::Unneeded(waker));
        }
    }
}
