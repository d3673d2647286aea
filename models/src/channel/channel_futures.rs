//! The [channel](super::channel) with futures, which may be dropped between two polls. One action
//! for each critical section.
//!
//! The state wraps that of the channel. Each thread makes one call at a time, and blocks in it or
//! polls it as a future. Threads and futures wait in the same two queues. While the buffer has a
//! value or a place for the first waiter, that is served: a thread's call is completed, but a
//! future is only *notified*, and tries again in its next poll. If a running call was quicker, the
//! future has *lost*. It rejoins at the front, and its next notification *reserves*. All
//! notifications reserve once running calls have overtaken as often as there are notified futures,
//! until one of those is polled or dropped. A rendezvous has no buffer to leave a value in, so it
//! *lends* the value to the future.
//!
//! The initial states are the channels of each capacity up to the parameter, and that of a lock,
//! whose notifications always reserve.
//!
//! Left out: wakers (a served future may be polled; that it is woken is seen in the implementation,
//! under loom), streams, to which the code leaves no value, and the other channels of a select,
//! whose choice of another case is a `Drop` here.

mod properties;
mod spec;
mod state;

pub use state::{Action, Future, Kind, Stage, State};

use super::channel::{Outcome, Pc, Thread, Value};
use crate::common::Disabled;
use crate::spec_model;

/// The threads, their futures and one channel.
#[derive(Clone, Debug)]
pub struct WithFutures {
    threads: u8,
    rounds: u8,
    capacity: u8,
    /// True if a call that can wait uses up no round, so that others can overtake a future for
    /// ever.
    endless: bool,
}

type Next = Result<State, Disabled>;

impl WithFutures {
    /// Returns the state in which `thread` has begun a call, and is at `pc`.
    fn begin(&self, state: &State, thread: u8, pc: Pc) -> Next {
        match state.channel.thread(thread) {
            Thread { pc: Pc::Idle, rounds: 1.., .. } => {}
            Thread { pc: Pc::Idle, .. } => return Err(Disabled("the thread has no rounds left")),
            _ => return Err(Disabled("the thread is in a call")),
        }
        let mut next = state.without_result();
        let me = next.channel.thread_mut(thread);
        (me.pc, me.rounds) = (pc, me.rounds - 1);
        Ok(next)
    }

    /// Ends a call that cannot wait.
    fn end_try(next: &mut State, thread: u8, outcome: Outcome) {
        next.channel.thread_mut(thread).end();
        next.result = Some(outcome);
    }

    /// Ends a call that can wait.
    fn end(&self, next: &mut State, thread: u8, outcome: Outcome) {
        Self::end_try(next, thread, outcome);
        *next.future_mut(thread) = None;
        next.channel.thread_mut(thread).rounds += u8::from(self.endless);
    }

    /// Begins a send or a receive, as `pc` says. It leaves reserved values and places alone, unless
    /// it cannot wait.
    fn call(&self, state: &State, thread: u8, pc: Pc, kind: Kind) -> Next {
        let mut next = self.begin(state, thread, pc)?;
        match (Self::attempt(&mut next, thread, kind == Kind::Try), kind) {
            (outcome, Kind::Try) => {
                Self::end_try(&mut next, thread, outcome.unwrap_or(failure(pc)))
            }
            (Some(outcome), _) => self.end(&mut next, thread, outcome),
            (None, _) => {
                next.queue_mut(pc).push(thread);
                next.channel.thread_mut(thread).timed = kind == Kind::Timed;
                *next.future_mut(thread) = Future::of(kind);
            }
        }
        Ok(serve(next))
    }

    /// Polls a notified future. If it has lost, it rejoins its queue at the front. A select does
    /// that in a later step, because it first tries its other channels.
    fn poll(&self, state: &State, thread: u8) -> Next {
        let future = state.future(thread).filter(|future| future.stage != Stage::Waiting);
        let future = future.ok_or(Disabled("the thread has no notified future"))?;
        let was_notified = future.stage == Stage::Notified;

        let mut next = state.without_result();
        next.end_notification(thread);
        let stage =
            if was_notified && future.is_select { Stage::Rejoining } else { Stage::Waiting };
        *next.future_mut(thread) = Some(Future { stage, has_lost: true, ..future });
        match Self::attempt(&mut next, thread, was_notified && future.has_lost) {
            Some(outcome) => self.end(&mut next, thread, outcome),
            None if stage == Stage::Waiting => next.queue_mut(state.pc(thread)).insert(0, thread),
            None => {}
        }
        Ok(serve(next))
    }

    /// Makes the send or the receive of `thread` take place, or returns `None` if it must wait.
    fn attempt(next: &mut State, thread: u8, ignores_reservations: bool) -> Option<Outcome> {
        let pc = next.pc(thread);
        let notified = next.notified(pc).count();
        let withheld = if next.is_lock && pc == Pc::Sending {
            notified
        } else if ignores_reservations {
            0
        } else if next.overtakes(pc) == notified {
            notified
        } else {
            next.notified(pc).filter(|future| future.has_lost).count()
        };

        if next.can_take(pc, withheld) && !next.can_take(pc, notified) {
            *next.overtakes_mut(pc) = notified.min(next.overtakes(pc) + 1);
        }
        if pc == Pc::Sending {
            send(next, next.channel.value_of(thread), withheld)
        } else {
            receive(next, withheld)
        }
    }

    /// Closes the channel. Serving the receivers then ends their waits too.
    fn close(&self, state: &State, thread: u8) -> Next {
        let mut next = self.begin(state, thread, Pc::Idle)?;
        (next.channel.closed, next.result) = (true, Some(Outcome::Closed));
        for sender in std::mem::take(&mut next.channel.senders) {
            next.channel.thread_mut(sender).pc = Pc::GivenBack;
        }
        Ok(serve(next))
    }

    /// Ends a thread's wait by its deadline, unless another call has ended it.
    fn expire(&self, state: &State, thread: u8) -> Next {
        if !state.channel.thread(thread).timed || !state.waits(thread) {
            return Err(Disabled("the thread does not wait with a deadline"));
        }
        let mut next = state.without_result();
        next.queue_mut(state.pc(thread)).retain(|other| *other != thread);
        self.end(&mut next, thread, failure(state.pc(thread)));
        Ok(next)
    }

    /// Returns from a call that another one has completed. This ends a future's loan.
    fn return_(&self, state: &State, thread: u8) -> Next {
        let outcome = match state.pc(thread) {
            Pc::Sent => Outcome::Sent,
            Pc::Received(value) => Outcome::Received(value),
            Pc::GivenBack => Outcome::Rejected,
            Pc::Ended => Outcome::Drained,
            Pc::Idle | Pc::Sending | Pc::Receiving => {
                return Err(Disabled("no other call has completed one of this thread"));
            }
        };
        let mut next = state.without_result();
        self.end(&mut next, thread, outcome);
        Ok(serve(next))
    }

    /// Drops a future. Its notification passes to the next waiter, and so does a lent value. If no
    /// receiver waits, the buffer stores that value.
    fn drop_future(&self, state: &State, thread: u8) -> Next {
        if state.future(thread).is_none_or(|future| future.stage == Stage::Rejoining) {
            return Err(Disabled("the thread has no future that is between two polls"));
        }
        let (mut next, pc) = (state.without_result(), state.pc(thread));
        next.end_notification(thread);
        next.channel.senders.retain(|other| *other != thread);
        next.channel.receivers.retain(|other| *other != thread);
        self.end(&mut next, thread, if pc == Pc::Sent { Outcome::Sent } else { failure(pc) });

        if let Pc::Received(value) = pc
            && !hand(&mut next, value)
        {
            next.channel.buffer.push(value);
        }
        Ok(serve(next))
    }
}

/// Returns the result of a call that gives up at `pc`.
fn failure(pc: Pc) -> Outcome {
    if matches!(pc, Pc::Sending | Pc::GivenBack) { Outcome::Full } else { Outcome::Empty }
}

/// Sends `value`, but leaves `withheld` places of the buffer to others.
fn send(next: &mut State, value: Value, withheld: usize) -> Option<Outcome> {
    if next.channel.closed {
        return Some(Outcome::Rejected);
    }
    if next.has_room(withheld) {
        next.channel.buffer.push(value);
        return Some(Outcome::Sent);
    }
    (next.capacity == 0 && hand(next, value)).then_some(Outcome::Sent)
}

/// Receives the oldest value, but leaves `withheld` values of an open channel to others.
fn receive(next: &mut State, withheld: usize) -> Option<Outcome> {
    if next.has_value(withheld) {
        return Some(Outcome::Received(next.channel.buffer.remove(0)));
    }
    if next.is_drained() {
        return Some(Outcome::Drained);
    }
    if next.capacity > 0 || next.channel.senders.is_empty() {
        return None;
    }
    let sender = next.channel.senders.remove(0);
    next.channel.thread_mut(sender).pc = Pc::Sent;
    Some(Outcome::Received(next.channel.value_of(sender)))
}

/// Hands `value` to the first receiver of a rendezvous. Returns whether one waits.
fn hand(next: &mut State, value: Value) -> bool {
    if next.channel.receivers.is_empty() {
        return false;
    }
    let receiver = next.channel.receivers.remove(0);
    next.channel.thread_mut(receiver).pc = Pc::Received(value);
    true
}

/// Serves the first waiter while the buffer has more values, or places, than notified futures. Ends
/// the waits of the remaining receivers if no value can come any more.
fn serve(mut next: State) -> State {
    loop {
        let [values, places] = [Pc::Receiving, Pc::Sending].map(|pc| next.notified(pc).count());
        let waiter = if !next.channel.receivers.is_empty() && next.has_value(values) {
            next.channel.receivers.remove(0)
        } else if !next.channel.senders.is_empty() && next.has_room(places) {
            next.channel.senders.remove(0)
        } else {
            break;
        };

        if let Some(future) = next.future_mut(waiter) {
            future.stage = Stage::Notified;
        } else if next.pc(waiter) == Pc::Receiving {
            next.channel.thread_mut(waiter).pc = Pc::Received(next.channel.buffer.remove(0));
        } else {
            next.channel.buffer.push(next.channel.value_of(waiter));
            next.channel.thread_mut(waiter).pc = Pc::Sent;
        }
    }

    if next.is_drained() {
        for receiver in std::mem::take(&mut next.channel.receivers) {
            next.channel.thread_mut(receiver).pc = Pc::Ended;
        }
    }
    next
}

spec_model!(WithFutures, State, Action, all_invariants);
