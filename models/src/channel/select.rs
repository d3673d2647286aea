//! `select` among channels, with deadlines, closing, and handles that are dropped.
//!
//! After the Go specification, Select statements, and Vyukov, "Go channels on steroids" (2014): a
//! call locks one channel at a time, so other threads take steps between its cases. A plain send or
//! receive is a call with one case.
//!
//! A call tries its cases, and then joins their queues. From then on another thread may serve it,
//! which takes it out of all queues in one step. To take a case itself or to time out, the call
//! must first withdraw from all queues, which also is one step. Only one of the two happens.
//! A call gives up in a step that locks all its channels and finds no case ready.
//!
//! Each thread begins with both handles of each channel. The thread that drops the last handle of
//! a kind closes the channel.
//!
//! Left out: time (a deadline may pass at any step), the probability of each ready case, two equal
//! cases in one call, sleeping, and memory orderings.

mod action;
mod spec;
mod state;

pub use action::Action;
pub use state::{Call, Case, Cases, Channel, Outcome, Patience, Pc, Side, State, Thread, Value};

use crate::common::Disabled;
use crate::spec_model;

/// The threads and their channels.
#[derive(Clone, Debug)]
pub struct Select {
    threads: u8,
    rounds: u8,
    channels: u8,
    /// The greatest capacity of a channel.
    capacity: u8,
    /// The most cases of a call.
    cases: u8,
}

type Next = Result<State, Disabled>;

fn require(holds: bool, otherwise: &'static str) -> Result<(), Disabled> {
    if holds { Ok(()) } else { Err(Disabled(otherwise)) }
}

impl Select {
    /// The state in which a thread has begun its next call.
    fn next_call(&self, state: &State, thread: u8) -> Next {
        require(state.thread(thread).pc == Pc::Idle, "the thread is in a call")?;
        require(state.thread(thread).calls < self.rounds, "the thread has no rounds left")?;
        let mut next = state.clone();
        next.thread_mut(thread).calls += 1;
        Ok(next)
    }

    fn begin(&self, state: &State, thread: u8, cases: Cases, patience: Patience) -> Next {
        require(cases.iter().count() <= self.cases.into(), "there are too many cases")?;
        let handles = state.thread(thread).handles;
        require(cases.iter().all(|case| handles.contains(case)), "the thread lacks a handle")?;
        require(!cases.is_empty() || patience != Patience::Forever, "the call could never end")?;
        let mut next = self.next_call(state, thread)?;
        // A call that never times out need not remember what it has tried.
        let untried = if patience == Patience::Forever { Cases::NONE } else { cases };
        next.thread_mut(thread).pc = Pc::Selecting(Call { cases, patience, untried });
        Ok(next)
    }

    fn close(&self, state: &State, thread: u8, channel: u8) -> Next {
        let (mut next, discards, then) = match state.thread(thread).pc {
            Pc::Abandoning(last) if last.channel == channel => {
                (state.clone(), last.side == Side::Receive, Outcome::Dropped)
            }
            _ => {
                let holds = state.thread(thread).handles.iter().any(|of| of.channel == channel);
                require(holds, "the thread lacks a handle")?;
                let was_open = !state.channel(channel).closed;
                (self.next_call(state, thread)?, false, Outcome::Closed { was_open })
            }
        };
        next.channel_mut(channel).closed = true;
        next.thread_mut(thread).pc = Pc::Closing { channel, discards, then };
        Ok(next)
    }

    /// Drops a handle. The thread that drops the last of its kind must close the channel next.
    fn drop_handle(&self, state: &State, thread: u8, handle: Case) -> Next {
        let handles = state.thread(thread).handles;
        require(handles.contains(handle), "the thread lacks the handle")?;
        let mut next = self.next_call(state, thread)?;
        next.thread_mut(thread).handles = handles.without(handle);
        let is_last = !next.is_held(handle);
        next.thread_mut(thread).pc =
            if is_last { Pc::Abandoning(handle) } else { Pc::Done(Outcome::Dropped) };
        Ok(next)
    }

    /// Gives the thread a sender, if some thread still has one.
    fn upgrade(&self, state: &State, thread: u8, channel: u8) -> Next {
        let (sender, handles) = (Case::send(channel), state.thread(thread).handles);
        require(!handles.contains(sender), "the thread has a sender")?;
        let mut next = self.next_call(state, thread)?;
        let upgraded = state.is_held(sender);
        if upgraded {
            next.thread_mut(thread).handles = handles.with(sender);
        }
        next.thread_mut(thread).pc = Pc::Done(Outcome::Upgraded(upgraded));
        Ok(next)
    }
}

/// The call of a thread that no case has ended.
fn call(state: &State, thread: u8) -> Result<Call, Disabled> {
    match state.thread(thread).pc {
        Pc::Selecting(call) => Ok(call),
        Pc::Done(_) => Err(Disabled("a case of the select has already run")),
        _ => Err(Disabled("the thread does not select")),
    }
}

/// A thread takes one of its own cases, which is ready.
fn take(state: &State, thread: u8, case: Case) -> Next {
    require(call(state, thread)?.cases.contains(case), "the call has no such case")?;
    require(!state.waits(thread), "the thread has not withdrawn")?;
    require(state.is_ready(thread, case), "the case is not ready")?;
    let mut next = state.clone();
    let outcome = match case.side {
        Side::Send => send(&mut next, state.value_of(thread), case.channel),
        Side::Receive => receive(&mut next, case.channel),
    };
    next.end(thread, outcome);
    Ok(next)
}

fn send(state: &mut State, value: Value, channel: u8) -> Outcome {
    if state.channel(channel).closed {
        return Outcome::Rejected { channel };
    }
    match state.channel(channel).receivers.first() {
        Some(&receiver) => state.end(receiver, Outcome::Received { channel, value }),
        None => state.channel_mut(channel).buffer.push(value),
    }
    Outcome::Sent { channel }
}

fn receive(state: &mut State, channel: u8) -> Outcome {
    let before = state.channel(channel);
    if let Some(&sender) = before.senders.first().filter(|_| !before.closed) {
        let value = state.value_of(sender);
        state.channel_mut(channel).buffer.push(value);
        state.end(sender, Outcome::Sent { channel });
    }
    let buffer = &mut state.channel_mut(channel).buffer;
    if buffer.is_empty() {
        return Outcome::Drained { channel };
    }
    Outcome::Received { channel, value: buffer.remove(0) }
}

/// A thread finds that one of its cases is not ready.
fn pass(state: &State, thread: u8, case: Case) -> Next {
    let call = call(state, thread)?;
    require(call.cases.contains(case), "the call has no such case")?;
    require(!state.is_ready(thread, case), "the case is ready")?;
    let mut next = state.clone();
    next.thread_mut(thread).pc =
        Pc::Selecting(Call { untried: call.untried.without(case), ..call });
    Ok(next)
}

/// A thread joins the queue of a case in the same step in which it finds the case not ready.
fn join(state: &State, thread: u8, case: Case) -> Next {
    let mut next = pass(state, thread, case)?;
    let call = call(&next, thread)?;
    require(call.patience != Patience::Never, "the call does not wait")?;
    require(call.untried.is_empty(), "the call has not tried its other cases")?;
    require(!state.queue(case).contains(&thread), "the thread is in the queue")?;
    let channel = next.channel_mut(case.channel);
    match case.side {
        Side::Send => channel.senders.push(thread),
        Side::Receive => channel.receivers.push(thread),
    }
    Ok(next)
}

/// A thread leaves all queues: its deadline has passed, or it saw a ready case while it joined.
fn withdraw(state: &State, thread: u8) -> Next {
    let call = call(state, thread)?;
    let joins = call.cases.iter().any(|case| !state.queue(case).contains(&thread));
    require(call.patience != Patience::Never, "the call does not wait")?;
    require(call.patience == Patience::Timed || joins, "the call waits without a deadline")?;
    let mut next = state.clone();
    next.dequeue(thread);
    Ok(next)
}

/// A call ends without a case. It tests all its cases in this one step.
fn give_up(state: &State, thread: u8) -> Next {
    let call = call(state, thread)?;
    require(call.patience != Patience::Forever, "the call has no deadline")?;
    require(call.untried.is_empty(), "the call has not tried every case")?;
    require(!state.waits(thread), "the thread has not withdrawn")?;
    require(!call.cases.iter().any(|case| state.is_ready(thread, case)), "a case is ready")?;
    let mut next = state.clone();
    next.end(thread, Outcome::Nothing);
    Ok(next)
}

/// The thread that closes a channel ends the next wait in it: those of senders first.
fn turn_away(state: &State, thread: u8) -> Next {
    let Pc::Closing { channel, .. } = state.thread(thread).pc else {
        return Err(Disabled("the thread does not close a channel"));
    };
    let mut next = state.clone();
    match (state.channel(channel).senders.first(), state.channel(channel).receivers.first()) {
        (Some(&sender), _) => next.end(sender, Outcome::Rejected { channel }),
        (None, Some(&receiver)) => next.end(receiver, Outcome::Drained { channel }),
        (None, None) => return Err(Disabled("no thread waits")),
    }
    Ok(next)
}

fn discard(state: &State, thread: u8) -> Next {
    let Pc::Closing { channel, discards: true, then } = state.thread(thread).pc else {
        return Err(Disabled("the thread has not dropped the last receiver"));
    };
    require(!state.channel(channel).has_waiters(), "a thread still waits in the channel")?;
    let mut next = state.clone();
    next.channel_mut(channel).buffer.clear();
    next.thread_mut(thread).pc = Pc::Done(then);
    Ok(next)
}

fn return_(state: &State, thread: u8) -> Next {
    require(state.outcome(thread).is_some(), "the call has not ended")?;
    let mut next = state.clone();
    next.thread_mut(thread).pc = Pc::Idle;
    Ok(next)
}

spec_model!(Select, State, Action, all_invariants);
