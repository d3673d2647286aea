//! The calls of a channel: their steps under its lock, and how they wait outside of it.

use std::sync::Arc;
use std::time::Duration;

use super::notified::Claim;
use super::queue::Queue;
use super::seat::{Caller, Seat};
use super::sleepers::Sleepers;
use super::state::{Readiness, State, note};
use super::waiter::{Outcome, Waiter};
use super::{
    Closed, RecvTimeoutError, SendError, SendTimeoutError, Step, TryRecvError, TrySendError,
};
use crate::lock::{Mutex, MutexGuard};
use crate::sync::{self, Deadline};

/// The caller of a send or a receive that waits if it must.
pub(super) enum Wait<'a, T> {
    /// A thread, which has a deadline if `timed`.
    Thread { timed: bool },
    /// A future, in its first poll.
    Future,
    /// A future that was notified in this seat.
    Notified(&'a Seat<T>),
}

impl<T> Wait<'_, T> {
    /// Puts the caller into `queue`, and returns its seat.
    #[inline]
    fn join(&self, queue: &mut Queue<T>, value: Option<T>) -> Arc<Seat<T>> {
        let (waiter, has_lost) = match self {
            Self::Thread { .. } => (Waiter::new(), false),
            Self::Future => (Waiter::for_future(), false),
            Self::Notified(_) => (Waiter::for_future(), true),
        };
        queue.join(Caller::Plain(waiter), has_lost, value)
    }

    /// Returns whether the caller may give up. A future may be dropped at any moment.
    fn is_timed(&self) -> bool {
        !matches!(self, Self::Thread { timed: false })
    }
}

/// The result of a receive on a channel that has not ended.
pub(super) enum Received<T> {
    Value(T),
    /// The call has joined the queue, in this seat.
    Waits(Arc<Seat<T>>),
}

/// The state that the handles of a channel share.
pub(super) struct Shared<T> {
    state: Mutex<State<T>>,
    /// A number that no other channel has. (Its address would do as well, but under an explorer it
    /// is another one in each execution.)
    pub(super) serial: u64,
}

impl<T> Shared<T> {
    pub(super) fn new(state: State<T>) -> Self {
        Self { state: Mutex::new(state), serial: sync::serial() }
    }

    #[inline]
    pub(super) fn lock(&self) -> MutexGuard<'_, State<T>> {
        self.state.lock()
    }

    /// Locks the channel, and returns a guard whose type does not depend on `T`.
    pub(super) fn lock_untyped(&self) -> MutexGuard<'_, dyn Readiness + '_> {
        Mutex::<dyn Readiness>::lock(&self.state)
    }

    #[inline]
    pub(super) fn try_send(&self, value: T) -> Result<(), TrySendError<T>> {
        self.send_now(self.lock(), value, Claim::Any)
    }

    #[inline]
    pub(super) fn try_recv(&self) -> Result<T, TryRecvError> {
        self.recv_now(self.lock(), Claim::Any)
    }

    /// Sends if that is possible at this moment, and frees the lock.
    #[inline]
    pub(super) fn send_now(
        &self,
        state: MutexGuard<'_, State<T>>,
        value: T,
        claim: Claim,
    ) -> Result<(), TrySendError<T>> {
        step(state, |state, to_wake| {
            let result = state.send(value, claim, to_wake);
            if let Err(TrySendError::Full(_)) = result {
                state.note(Step::Full);
            }
            result
        })
    }

    /// Receives if that is possible at this moment, and frees the lock.
    #[inline]
    pub(super) fn recv_now(
        &self,
        state: MutexGuard<'_, State<T>>,
        claim: Claim,
    ) -> Result<T, TryRecvError> {
        step(state, |state, to_wake| {
            let result = state.recv(claim, to_wake);
            if let Err(TryRecvError::Empty) = result {
                state.note(Step::Empty);
            }
            result
        })
    }

    /// Sends a value, or else joins the queue of senders and returns the seat there.
    #[inline]
    pub(super) fn send_or_join(
        &self,
        value: T,
        wait: Wait<'_, T>,
    ) -> Result<Option<Arc<Seat<T>>>, SendError<T>> {
        step(self.lock(), |state, to_wake| {
            let claim = match wait {
                Wait::Notified(seat) => state.resume_send(seat),
                _ => Claim::Unreserved,
            };
            let value = match state.send(value, claim, to_wake) {
                Ok(()) => return Ok(None),
                Err(TrySendError::Closed(value)) => return Err(SendError(value)),
                Err(TrySendError::Full(value)) => value,
            };

            // No other thread can come between the test and the queue, because the lock is held.
            let seat = wait.join(&mut state.senders, Some(value));
            state.note(Step::WaitToSend { timed: wait.is_timed() });
            Ok(Some(seat))
        })
    }

    /// Receives a value, or else joins the queue of receivers.
    #[inline]
    pub(super) fn recv_or_join(&self, wait: Wait<'_, T>) -> Result<Received<T>, Closed> {
        step(self.lock(), |state, to_wake| {
            let claim = match wait {
                Wait::Notified(seat) => state.resume_recv(seat),
                _ => Claim::Unreserved,
            };
            match state.recv(claim, to_wake) {
                Ok(value) => return Ok(Received::Value(value)),
                Err(TryRecvError::Closed) => return Err(Closed),
                Err(TryRecvError::Empty) => {}
            }

            let seat = wait.join(&mut state.receivers, None);
            state.note(Step::WaitToReceive { timed: wait.is_timed() });
            Ok(Received::Waits(seat))
        })
    }

    /// Sends a value, or else waits in the queue of senders: for at most `timeout`, if there is
    /// one.
    pub(super) fn send_or_wait(
        &self,
        value: T,
        timeout: Option<Duration>,
    ) -> Result<(), SendTimeoutError<T>> {
        let closed = |SendError(value)| SendTimeoutError::Closed(value);
        let wait = Wait::Thread { timed: timeout.is_some() };
        let Some(seat) = self.send_or_join(value, wait).map_err(closed)? else { return Ok(()) };
        match self.wait(&seat, timeout, |state| &mut state.senders) {
            Some(outcome) => self.finish_send(&seat, outcome).map_err(closed),
            None => Err(SendTimeoutError::Timeout(seat.take())),
        }
    }

    /// Receives a value, or else waits in the queue of receivers: for at most `timeout`, if there
    /// is one.
    pub(super) fn recv_or_wait(&self, timeout: Option<Duration>) -> Result<T, RecvTimeoutError> {
        let closed = |Closed| RecvTimeoutError::Closed;
        let wait = Wait::Thread { timed: timeout.is_some() };
        let seat = match self.recv_or_join(wait).map_err(closed)? {
            Received::Value(value) => return Ok(value),
            Received::Waits(seat) => seat,
        };
        match self.wait(&seat, timeout, |state| &mut state.receivers) {
            Some(outcome) => self.finish_recv(&seat, outcome).map_err(closed),
            None => Err(RecvTimeoutError::Timeout),
        }
    }

    /// Sleeps until another thread completes the call in `seat` or closes the channel, and returns
    /// which of them happened. On timeout, removes the seat from its queue and returns `None`.
    fn wait(
        &self,
        seat: &Seat<T>,
        timeout: Option<Duration>,
        queue_of: fn(&mut State<T>) -> &mut Queue<T>,
    ) -> Option<Outcome> {
        let waiter = seat.waiter();
        let (_, outcome) = match waiter.sleep(timeout.map_or(Deadline::NEVER, Deadline::after)) {
            Some(completed) => completed,
            None => {
                let mut state = self.lock();
                // The deadline has passed, but another thread may still end the wait first.
                if waiter.give_up() {
                    queue_of(&mut state).leave(seat);
                    state.note(Step::Expire);
                    return None;
                }
                // Another thread won that race, so its outcome counts instead of the timeout.
                waiter.expect_outcome()
            }
        };

        note(Step::Return);
        Some(outcome)
    }

    /// Returns the result of a send that a receiver or a close has ended.
    pub(super) fn finish_send(&self, seat: &Seat<T>, outcome: Outcome) -> Result<(), SendError<T>> {
        if seat.waiter().is_future() {
            note(Step::Return);
        }
        if outcome == Outcome::Met { Ok(()) } else { Err(SendError(seat.take())) }
    }

    /// Returns the result of a receive that a sender or a close has ended.
    pub(super) fn finish_recv(&self, seat: &Seat<T>, outcome: Outcome) -> Result<T, Closed> {
        match (seat.waiter().is_future(), outcome) {
            (true, Outcome::Met) => step(self.lock(), State::end_loan),
            (true, _) => note(Step::Return),
            (false, _) => {}
        }
        if outcome == Outcome::Met { Ok(seat.take()) } else { Err(Closed) }
    }

    /// Withdraws the send of a dropped future. Returns its value, unless a receiver has taken it.
    pub(super) fn cancel_send(&self, seat: &Seat<T>) -> Option<T> {
        let outcome = self.cancel(seat, |state| &mut state.senders, State::abandon_send);
        (outcome != Some(Outcome::Met)).then(|| seat.take())
    }

    /// Withdraws the receive of a dropped future.
    pub(super) fn cancel_recv(&self, seat: &Seat<T>) {
        self.cancel(seat, |state| &mut state.receivers, State::abandon_recv);
    }

    /// Takes the seat of a dropped future out of its queue. If another call has ended the wait with
    /// this seat, lets `abandon` pass on what the future holds, and returns that outcome.
    fn cancel(
        &self,
        seat: &Seat<T>,
        queue_of: fn(&mut State<T>) -> &mut Queue<T>,
        abandon: fn(&mut State<T>, &Seat<T>, Outcome, &mut Sleepers<T>),
    ) -> Option<Outcome> {
        let outcome = step(self.lock(), |state, to_wake| {
            let outcome = seat.give_up();
            if let Some(outcome) = outcome {
                abandon(state, seat, outcome, to_wake);
            } else {
                queue_of(state).leave(seat);
                state.note(Step::Expire);
            }
            outcome
        });
        seat.waiter().replace_waker(None);
        outcome
    }

    /// Closes the channel, and says whether it was open.
    pub(super) fn close(&self) -> bool {
        step(self.lock(), |state, to_wake| {
            let was_open = !state.is_closed();
            state.close(to_wake);
            was_open
        })
    }

    /// Drops one sending handle. The last one closes the channel.
    pub(super) fn drop_sender(&self) {
        let mut state = self.lock();
        state.sending_handles -= 1;
        let last = state.sending_handles == 0;
        drop(state);
        if last {
            self.close();
        }
    }

    /// Drops one receiving handle. The last one closes the channel, and drops the values in it.
    pub(super) fn drop_receiver(&self) {
        let mut state = self.lock();
        state.receiving_handles -= 1;
        let last = state.receiving_handles == 0;
        drop(state);
        if last {
            self.close();
            // The values are dropped when the lock is free again: their `drop` may do anything,
            // also use this channel, or panic.
            let discarded = self.lock().discard();
            drop(discarded);
        }
    }
}

/// Runs `section` under the lock, frees the lock, and only then wakes the calls that it has served.
#[inline(always)]
pub(super) fn step<T, R>(
    mut state: MutexGuard<'_, State<T>>,
    section: impl FnOnce(&mut State<T>, &mut Sleepers<T>) -> R,
) -> R {
    let mut to_wake = Sleepers::new();
    let result = section(&mut state, &mut to_wake);
    drop(state);
    if to_wake.is_empty() {
        // It owns nothing, and its destructor would slow every step.
        std::mem::forget(to_wake);
    } else {
        to_wake.wake();
    }
    result
}
