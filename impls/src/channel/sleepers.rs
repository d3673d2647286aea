//! The calls that a critical section has served, and that are woken once the lock is free.

use std::sync::Arc;

use super::seat::Seat;

/// The seats of the served calls that sleep.
pub(super) struct Sleepers<T> {
    /// Most steps wake at most one call, and so allocate nothing.
    first: Option<Arc<Seat<T>>>,
    others: Vec<Arc<Seat<T>>>,
}

impl<T> Sleepers<T> {
    #[inline]
    pub(super) fn new() -> Self {
        Self { first: None, others: Vec::new() }
    }

    /// Adds `seat` if its call sleeps. `asleep` is the result of [`Seat::end`] or [`Seat::meet`].
    /// Returns whether that call has ended the wait.
    #[inline]
    pub(super) fn add(&mut self, seat: &Arc<Seat<T>>, asleep: Option<bool>) -> bool {
        match (asleep, &self.first) {
            (Some(true), None) => self.first = Some(Arc::clone(seat)),
            (Some(true), Some(_)) => self.others.push(Arc::clone(seat)),
            _ => {}
        }
        asleep.is_some()
    }

    #[inline]
    pub(super) fn is_empty(&self) -> bool {
        self.first.is_none()
    }

    /// Wakes the calls. No channel may be locked, because a waker can run any code.
    pub(super) fn wake(&self) {
        for seat in self.first.iter().chain(&self.others) {
            seat.waiter().wake();
        }
    }
}
