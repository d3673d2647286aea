//! A case of a `select`: a send or a receive.

use std::sync::Arc;

use super::seat::{Caller, Seat};
use super::shared::Shared;
use super::state::{Readiness, State};
use super::waiter::{Outcome, Waiter};
use super::{Closed, Step, TryRecvError, TrySendError};
use crate::lock::MutexGuard;

/// The result of joining a queue.
pub(super) enum Joined {
    /// The channel was ready, so this case has claimed the call: no other case can complete it. The
    /// case is `done`, unless its partner was a select that has meanwhile chosen another case.
    Ready { done: bool },
    /// The call must get its outcome from its waiter. Either the case is now in the queue, or it
    /// has nothing to send, or another thread has already completed an earlier case.
    Waits,
}

/// A send or a receive, whatever the type of its values.
pub(super) trait Case<R> {
    /// Which channel it is, for an order of all channels.
    fn serial(&self) -> u64;

    /// Locks the case's channel.
    fn lock(&self) -> MutexGuard<'_, dyn Readiness + '_>;

    /// Returns whether the case could take place in its locked `channel`. The call must be in no
    /// queue.
    fn is_ready(&self, channel: &dyn Readiness) -> bool;

    /// Does it if it is ready.
    fn attempt(&mut self) -> bool;

    /// Joins the channel's queue of waiting calls, or tries the case at once if the channel is
    /// ready. `case` is its index in the select `call`, which has a deadline if `timed`.
    fn join(&mut self, call: &Arc<Waiter>, case: u32, timed: bool) -> Joined;

    /// Leaves the queue, if it is there.
    fn leave(&mut self);

    /// Another thread has done it.
    fn complete(&mut self, outcome: Outcome);

    /// Makes the result of the call.
    fn finish(self: Box<Self>) -> R;
}

/// The case that a value is received.
pub(super) struct Receive<'a, T, F> {
    channel: &'a Shared<T>,
    /// Its seat, while the call waits.
    seat: Option<Arc<Seat<T>>>,
    result: Result<T, Closed>,
    then: F,
}

impl<'a, T, F> Receive<'a, T, F> {
    pub(super) fn new(channel: &'a Shared<T>, then: F) -> Self {
        Self { channel, seat: None, result: Err(Closed), then }
    }

    /// Receives, unless there is nothing to receive.
    fn recv(&mut self, state: MutexGuard<'_, State<T>>) -> bool {
        match self.channel.recv_now(state) {
            Ok(value) => self.result = Ok(value),
            Err(TryRecvError::Closed) => {}
            Err(TryRecvError::Empty) => return false,
        }
        true
    }
}

impl<T, R, F: FnOnce(Result<T, Closed>) -> R> Case<R> for Receive<'_, T, F> {
    fn serial(&self) -> u64 {
        self.channel.serial
    }

    fn lock(&self) -> MutexGuard<'_, dyn Readiness + '_> {
        self.channel.lock_untyped()
    }

    fn is_ready(&self, channel: &dyn Readiness) -> bool {
        channel.can_receive(None)
    }

    fn attempt(&mut self) -> bool {
        self.recv(self.channel.lock())
    }

    fn join(&mut self, call: &Arc<Waiter>, case: u32, timed: bool) -> Joined {
        let mut state = self.channel.lock();
        if !state.can_receive(Some(call)) {
            self.seat = Some(state.receivers.join(Caller::Select(Arc::clone(call), case), None));
            state.note(Step::WaitToReceive { timed });
        } else if call.give_up() {
            // The channel is ready, and `give_up` has won the call for this case: no other thread
            // can complete it now. `done` is false if the sender was a select that chose another
            // case.
            return Joined::Ready { done: self.recv(state) };
        }

        // If the channel was not ready, this case is now in its queue. If `give_up` failed, another
        // thread has completed an earlier case, which the caller's wait returns at once.
        Joined::Waits
    }

    fn leave(&mut self) {
        if let Some(seat) = self.seat.take() {
            self.channel.lock().receivers.leave(&seat);
        }
    }

    fn complete(&mut self, outcome: Outcome) {
        if let (Some(seat), Outcome::Met) = (self.seat.take(), outcome) {
            self.result = Ok(seat.take());
        }
    }

    fn finish(self: Box<Self>) -> R {
        (self.then)(self.result)
    }
}

/// The case that the value in a slot is sent.
pub(super) struct Send<'a, T, F> {
    channel: &'a Shared<T>,
    /// Its seat, while the call waits.
    seat: Option<Arc<Seat<T>>>,
    slot: &'a mut Option<T>,
    result: Result<(), Closed>,
    then: F,
}

impl<'a, T, F> Send<'a, T, F> {
    pub(super) fn new(channel: &'a Shared<T>, slot: &'a mut Option<T>, then: F) -> Self {
        Self { channel, seat: None, slot, result: Err(Closed), then }
    }

    /// Sends, or puts the value back into its slot; says whether the case has taken place.
    fn send(&mut self, state: MutexGuard<'_, State<T>>, value: T) -> bool {
        let (value, ready) = match self.channel.send_now(state, value) {
            Ok(()) => {
                self.result = Ok(());
                return true;
            }
            Err(TrySendError::Closed(value)) => (value, true),
            Err(TrySendError::Full(value)) => (value, false),
        };
        *self.slot = Some(value);
        ready
    }
}

impl<T, R, F: FnOnce(Result<(), Closed>) -> R> Case<R> for Send<'_, T, F> {
    fn serial(&self) -> u64 {
        self.channel.serial
    }

    fn lock(&self) -> MutexGuard<'_, dyn Readiness + '_> {
        self.channel.lock_untyped()
    }

    fn is_ready(&self, channel: &dyn Readiness) -> bool {
        self.slot.is_some() && channel.can_send(None)
    }

    fn attempt(&mut self) -> bool {
        let Some(value) = self.slot.take() else { return false };
        self.send(self.channel.lock(), value)
    }

    fn join(&mut self, call: &Arc<Waiter>, case: u32, timed: bool) -> Joined {
        let Some(value) = self.slot.take() else { return Joined::Waits };
        let mut state = self.channel.lock();
        if !state.can_send(Some(call)) {
            let caller = Caller::Select(Arc::clone(call), case);
            self.seat = Some(state.senders.join(caller, Some(value)));
            state.note(Step::WaitToSend { timed });
        } else if call.give_up() {
            return Joined::Ready { done: self.send(state, value) };
        } else {
            *self.slot = Some(value);
        }
        Joined::Waits
    }

    fn leave(&mut self) {
        if let Some(seat) = self.seat.take() {
            self.channel.lock().senders.leave(&seat);
            *self.slot = Some(seat.take());
        }
    }

    fn complete(&mut self, outcome: Outcome) {
        let seat = self.seat.take();
        match outcome {
            Outcome::Met => self.result = Ok(()),
            Outcome::Closed => *self.slot = seat.map(|seat| seat.take()),
        }
    }

    fn finish(self: Box<Self>) -> R {
        (self.then)(self.result)
    }
}
