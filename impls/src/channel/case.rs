//! A case of a `select`: a send or a receive.

use std::sync::Arc;

use super::notified::Claim;
use super::seat::{Caller, Seat};
use super::shared::Shared;
use super::state::{Readiness, State};
use super::waiter::{Outcome, Waiter};
use super::{Closed, Receiver, SendError, Sender, Step, TryRecvError, TrySendError};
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
pub(super) trait Case {
    /// Which channel it is, for an order of all channels.
    fn serial(&self) -> u64;

    /// Locks the case's channel.
    fn lock(&self) -> MutexGuard<'_, dyn Readiness + '_>;

    /// Returns whether the case could take place in its locked `channel`. The call must be in no
    /// queue.
    fn is_ready(&self, channel: &dyn Readiness) -> bool;

    /// Does it if it is ready for a call with `claim`.
    fn attempt(&mut self, claim: Claim) -> bool;

    /// Joins the channel's queue of waiting calls, or tries the case at once if the channel is
    /// ready. `case` is its index in the select `call`, which has a deadline if `timed`.
    fn join(&mut self, call: &Arc<Waiter>, case: u32, timed: bool) -> Joined;

    /// Returns the index with which it has joined its queue, if it has.
    fn number(&self) -> Option<usize>;

    /// Leaves the queue, if it is there.
    fn leave(&mut self);

    /// Ends a wait that another thread has ended with this case. Returns whether the case has taken
    /// place, which is false only if a notified future has lost.
    fn complete(&mut self, outcome: Outcome) -> bool;
}

/// A case with a function that makes the result of the call.
pub(super) trait Handled<R>: Case {
    /// Makes that result, after the case has taken place.
    fn finish(self: Box<Self>) -> R;
}

/// The case that a value is received.
pub(super) struct Receive<'a, T, F> {
    channel: &'a Shared<T>,
    /// Its seat, while the call waits.
    seat: Option<Arc<Seat<T>>>,
    /// True once it was notified. The select then goes on only if it has lost.
    has_lost: bool,
    /// `None` until it has taken place.
    pub(super) result: Option<Result<T, Closed>>,
    then: Option<F>,
}

impl<'a, T, F> Receive<'a, T, F> {
    #[inline]
    pub(super) fn new(receiver: &'a Receiver<T>, then: F) -> Self {
        let channel = &receiver.shared;
        Self { channel, seat: None, has_lost: false, result: None, then: Some(then) }
    }

    /// Receives, unless there is nothing to receive.
    #[inline]
    fn recv(&mut self, state: MutexGuard<'_, State<T>>, claim: Claim) -> bool {
        match self.channel.recv_now(state, claim) {
            Ok(value) => self.result = Some(Ok(value)),
            Err(TryRecvError::Closed) => self.result = Some(Err(Closed)),
            Err(TryRecvError::Empty) => return false,
        }
        true
    }
}

impl<T, F> Case for Receive<'_, T, F> {
    fn serial(&self) -> u64 {
        self.channel.serial
    }

    fn lock(&self) -> MutexGuard<'_, dyn Readiness + '_> {
        self.channel.lock_untyped()
    }

    fn is_ready(&self, channel: &dyn Readiness) -> bool {
        channel.can_receive(Claim::Any, None)
    }

    fn attempt(&mut self, claim: Claim) -> bool {
        self.recv(self.channel.lock(), claim)
    }

    fn join(&mut self, call: &Arc<Waiter>, case: u32, timed: bool) -> Joined {
        let mut state = self.channel.lock();
        if !state.can_receive(Claim::Unreserved, Some(call)) {
            let caller = Caller::Select(Arc::clone(call), case);
            self.seat = Some(state.receivers.join(caller, self.has_lost, None));
            state.note(Step::WaitToReceive { timed });
        } else if call.give_up() {
            // The channel is ready, and `give_up` has won the call for this case: no other thread
            // can complete it now. `done` is false if the sender was a select that chose another
            // case.
            return Joined::Ready { done: self.recv(state, Claim::Unreserved) };
        }

        // If the channel was not ready, this case is now in its queue. If `give_up` failed, another
        // thread has completed an earlier case, which the caller's wait returns at once.
        Joined::Waits
    }

    fn number(&self) -> Option<usize> {
        self.seat.as_ref().map(|seat| seat.case() as usize)
    }

    fn leave(&mut self) {
        if let Some(seat) = self.seat.take() {
            self.channel.lock().receivers.leave(&seat);
        }
    }

    fn complete(&mut self, outcome: Outcome) -> bool {
        let seat = self.seat.take().expect("the case has waited");
        if outcome == Outcome::Notified {
            self.has_lost = true;
            let mut state = self.channel.lock();
            let claim = state.resume_recv(&seat);
            return self.recv(state, claim);
        }
        self.result = Some(self.channel.finish_recv(&seat, outcome));
        true
    }
}

impl<T, R, F: FnOnce(Result<T, Closed>) -> R> Handled<R> for Receive<'_, T, F> {
    fn finish(mut self: Box<Self>) -> R {
        let (then, result) = self.then.take().zip(self.result.take()).expect("it has taken place");
        then(result)
    }
}

/// A case still has a seat only if its select is a future that is dropped.
impl<T, F> Drop for Receive<'_, T, F> {
    #[inline]
    fn drop(&mut self) {
        if let Some(seat) = &self.seat {
            self.channel.cancel_recv(seat);
        }
    }
}

/// The case that the value in a slot is sent.
pub(super) struct Send<'a, T, F> {
    channel: &'a Shared<T>,
    /// Its seat, while the call waits.
    seat: Option<Arc<Seat<T>>>,
    /// True once it was notified. The select then goes on only if it has lost.
    has_lost: bool,
    slot: &'a mut Option<T>,
    /// `None` until it has taken place.
    pub(super) result: Option<Result<(), Closed>>,
    then: Option<F>,
}

impl<'a, T, F> Send<'a, T, F> {
    #[inline]
    pub(super) fn new(sender: &'a Sender<T>, slot: &'a mut Option<T>, then: F) -> Self {
        let channel = &sender.shared;
        Self { channel, seat: None, has_lost: false, slot, result: None, then: Some(then) }
    }

    /// Sends, or puts the value back into its slot; says whether the case has taken place.
    fn send(&mut self, state: MutexGuard<'_, State<T>>, value: T, claim: Claim) -> bool {
        match self.channel.send_now(state, value, claim) {
            Ok(()) => self.end(Ok(())),
            Err(TrySendError::Closed(value)) => self.end(Err(SendError(value))),
            Err(TrySendError::Full(value)) => *self.slot = Some(value),
        }
        self.result.is_some()
    }

    /// Keeps the result of the send, and puts a value that has come back into its slot.
    fn end(&mut self, sent: Result<(), SendError<T>>) {
        self.result = Some(if sent.is_ok() { Ok(()) } else { Err(Closed) });
        *self.slot = sent.err().map(|SendError(value)| value);
    }
}

impl<T, F> Case for Send<'_, T, F> {
    fn serial(&self) -> u64 {
        self.channel.serial
    }

    fn lock(&self) -> MutexGuard<'_, dyn Readiness + '_> {
        self.channel.lock_untyped()
    }

    fn is_ready(&self, channel: &dyn Readiness) -> bool {
        self.slot.is_some() && channel.can_send(Claim::Any, None)
    }

    fn attempt(&mut self, claim: Claim) -> bool {
        let Some(value) = self.slot.take() else { return false };
        self.send(self.channel.lock(), value, claim)
    }

    fn join(&mut self, call: &Arc<Waiter>, case: u32, timed: bool) -> Joined {
        let Some(value) = self.slot.take() else { return Joined::Waits };
        let mut state = self.channel.lock();
        if !state.can_send(Claim::Unreserved, Some(call)) {
            let caller = Caller::Select(Arc::clone(call), case);
            self.seat = Some(state.senders.join(caller, self.has_lost, Some(value)));
            state.note(Step::WaitToSend { timed });
        } else if call.give_up() {
            return Joined::Ready { done: self.send(state, value, Claim::Unreserved) };
        } else {
            *self.slot = Some(value);
        }
        Joined::Waits
    }

    fn number(&self) -> Option<usize> {
        self.seat.as_ref().map(|seat| seat.case() as usize)
    }

    fn leave(&mut self) {
        if let Some(seat) = self.seat.take() {
            self.channel.lock().senders.leave(&seat);
            *self.slot = Some(seat.take());
        }
    }

    fn complete(&mut self, outcome: Outcome) -> bool {
        let seat = self.seat.take().expect("the case has waited");
        if outcome == Outcome::Notified {
            self.has_lost = true;
            let mut state = self.channel.lock();
            let claim = state.resume_send(&seat);
            return self.send(state, seat.take(), claim);
        }
        self.end(self.channel.finish_send(&seat, outcome));
        true
    }
}

impl<T, R, F: FnOnce(Result<(), Closed>) -> R> Handled<R> for Send<'_, T, F> {
    fn finish(mut self: Box<Self>) -> R {
        let (then, result) = self.then.take().zip(self.result).expect("it has taken place");
        then(result)
    }
}

/// A case still has a seat only if its select is a future that is dropped.
impl<T, F> Drop for Send<'_, T, F> {
    #[inline]
    fn drop(&mut self) {
        if let Some(seat) = &self.seat {
            *self.slot = self.channel.cancel_send(seat);
        }
    }
}
