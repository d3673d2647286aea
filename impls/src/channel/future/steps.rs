//! The steps of a future under the channel's lock, for sends and receives alike.
//!
//! A future has a *slot*, which holds the value of a send until it is sent, and that of a receive
//! once it is received. While the future waits, it has a *place* in its queue, and its value is
//! there.

use std::task::{Poll, Waker};

use crate::channel::direction::{Claim, Side};
use crate::channel::shared::{Shared, step};
use crate::channel::state::{State, note};
use crate::channel::waiter::Outcome;
use crate::channel::wake_ups::WakeUps;
use crate::channel::{Closed, Step};

/// The state in which a future has left its queue to go on.
pub(in crate::channel) enum Resumed {
    /// Its wait had not ended. Only a case of a select leaves like this.
    Unserved,
    /// It was notified, and must try again with this claim, in the same critical section.
    Notified(Claim),
    /// A partner or a close had completed it.
    Done(Result<(), Closed>),
}

impl<T> Shared<T> {
    /// Polls a send of the value in `slot`, or a receive into it.
    #[inline]
    pub(super) fn poll(
        &self,
        side: Side,
        slot: &mut Option<T>,
        place: &mut Option<usize>,
        waker: &Waker,
        is_stream: bool,
    ) -> Poll<Result<(), Closed>> {
        step(self.lock(), |state, wake_ups| {
            let (mut claim, mut has_lost) = (Claim::Unreserved, false);
            if let Some(index) = *place {
                let future = state.direction(side).queue.parked(index);
                if future.outcome().is_none() {
                    future.renew(waker, wake_ups);
                    return Poll::Pending;
                }
                *place = None;
                match state.resume(side, index, slot, wake_ups) {
                    Resumed::Done(result) => return Poll::Ready(result),
                    Resumed::Notified(own) => (claim, has_lost) = (own, !is_stream),
                    Resumed::Unserved => {}
                }
            }

            if let Some(result) = state.attempt(side, slot, claim, wake_ups) {
                return Poll::Ready(result);
            }
            let queue = &mut state.direction(side).queue;
            let future = queue.park(waker, slot, has_lost);
            queue.parked(future).is_stream = is_stream;
            *place = Some(future);
            // The wait counts as timed, because the future may be dropped at any moment.
            state.note(side.wait(true));
            Poll::Pending
        })
    }

    /// Withdraws the call of a dropped future. Returns the value of a send, unless a receiver has
    /// taken it.
    pub(in crate::channel) fn cancel(&self, side: Side, place: usize) -> Option<T> {
        step(self.lock(), |state, wake_ups| state.abandon(side, place, wake_ups))
    }
}

impl<T> State<T> {
    /// Takes the future at `place` out of its queue, and moves its value to `slot`.
    #[inline]
    pub(in crate::channel) fn resume(
        &mut self,
        side: Side,
        place: usize,
        slot: &mut Option<T>,
        wake_ups: &mut WakeUps<T>,
    ) -> Resumed {
        let (outcome, claim) = self.unpark(side, place, slot, wake_ups);
        let Some(outcome) = outcome else { return Resumed::Unserved };
        if let Some(claim) = claim {
            note(Step::Resume);
            return Resumed::Notified(claim);
        }

        note(Step::Return);
        if side == Side::Receive && outcome == Outcome::Met {
            // The future returns the value that a rendezvous has lent to it.
            self.lent -= 1;
            self.settle(wake_ups);
        }
        Resumed::Done(outcome.result())
    }

    /// Takes a dropped future out of its queue, and passes on its notification or its loan.
    fn abandon(&mut self, side: Side, place: usize, wake_ups: &mut WakeUps<T>) -> Option<T> {
        let mut value = None;
        let (outcome, _) = self.unpark(side, place, &mut value, wake_ups);
        if outcome.is_none() {
            self.note(Step::Expire);
            return value;
        }

        note(Step::Abandon);
        if let Some(lent) = value.take_if(|_| side == Side::Receive) {
            // A rendezvous has a buffer only for this value, in case no receiver waits for it.
            self.lent -= 1;
            self.hand(lent, wake_ups).unwrap_or_else(|lent| self.buffer.push(lent));
        }
        self.settle(wake_ups);
        value
    }

    /// Frees the `place` of a future, moves its value to `slot`, and ends its notification. Returns
    /// its outcome if its wait has ended, and its claim if it was notified.
    #[inline]
    fn unpark(
        &mut self,
        side: Side,
        place: usize,
        slot: &mut Option<T>,
        wake_ups: &mut WakeUps<T>,
    ) -> (Option<Outcome>, Option<Claim>) {
        let direction = self.direction(side);
        let future = direction.queue.unpark(place);
        let (outcome, claim) = (future.outcome(), direction.end_notification(&future));
        future.leave(slot, wake_ups);
        (outcome, claim)
    }
}
