//! A model of Go's channel. It numbers the sends and the receives, and pairs equal numbers.
//!
//! Left out: the buffer, the queues of waiters, locks, sleeping and waking. The model says when a
//! call may return, and with what. Its rules are those of "Channel communication" in Go's memory
//! model, and of "Channel types" in its specification. Neither says which of several waiting calls
//! is served first. The model serves them in their order, as Go's `chan.go` does.

use stateright::{Model, Property};

/// The number of a thread, from 0.
pub type Id = usize;
/// A value that is sent.
pub type Value = usize;

/// A channel, and the bound that keeps a search finite.
#[derive(Clone, Copy, Debug)]
pub struct Channel {
    pub threads: usize,
    pub capacity: usize,
    /// The most sends and receives, together.
    pub max_calls: usize,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct State {
    /// The value of each send that is not refused, in the order of the calls.
    pub sends: Vec<Value>,
    /// The number of receives that have begun.
    pub receives: usize,
    pub is_closed: bool,
    pub threads: Vec<Thread>,
    /// The replies so far, sorted. No step depends on them.
    pub replies: Vec<Reply>,
}

/// A thread, and the number of its call among the sends or among the receives.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Thread {
    Idle,
    Sending(usize, Value),
    Receiving(usize),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Reply {
    Sent(Value),
    Refused(Value),
    Received(Value),
    /// The channel is closed and empty.
    Drained,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Step {
    Send(Value),
    Receive,
    Close,
    Return(Reply),
}

impl Channel {
    /// Returns the reply that is due to a thread, unless it must wait.
    pub fn reply(&self, state: &State, thread: Thread) -> Option<Reply> {
        use {Reply::*, Thread::*};
        match thread {
            // A send that has lost its number to a close gets its value back. Go panics instead.
            Sending(k, value) if k >= state.sends.len() => Some(Refused(value)),
            // The memory model: receive k comes before send k + capacity completes.
            Sending(k, value) if k < state.receives + self.capacity => Some(Sent(value)),
            // The specification: first in, first out. So receive k gets send k, even after a close.
            Receiving(k) if k < state.sends.len() => Some(Received(state.sends[k])),
            // The memory model: the close comes before a receive that returns no value.
            Receiving(_) if state.is_closed => Some(Drained),
            _ => None,
        }
    }
}

impl Model for Channel {
    type State = State;
    type Action = (Id, Step);

    fn init_states(&self) -> Vec<State> {
        vec![State { threads: vec![Thread::Idle; self.threads], ..State::default() }]
    }

    /// Lists the actions within the bound. Each send has a greater value than those before it.
    fn actions(&self, state: &State, actions: &mut Vec<(Id, Step)>) {
        let busy = state.threads.iter().filter(|&&thread| thread != Thread::Idle);
        let calls = state.replies.len() + busy.count();
        for (id, &thread) in state.threads.iter().enumerate() {
            if calls < self.max_calls {
                actions.extend([(id, Step::Send(calls)), (id, Step::Receive)]);
            }
            actions.push((id, Step::Close));
            actions.extend(self.reply(state, thread).map(|reply| (id, Step::Return(reply))));
        }
    }

    fn next_state(&self, state: &State, (id, step): (Id, Step)) -> Option<State> {
        let mut next = state.clone();
        match (state.threads[id], step) {
            // A call takes the next number. A closed channel accepts no value.
            (Thread::Idle, Step::Send(value)) => {
                next.threads[id] = Thread::Sending(state.sends.len(), value);
                if !state.is_closed {
                    next.sends.push(value);
                }
            }
            (Thread::Idle, Step::Receive) => {
                next.threads[id] = Thread::Receiving(state.receives);
                next.receives += 1;
            }
            // A close refuses the sends that wait, and no others.
            (Thread::Idle, Step::Close) => {
                next.sends.truncate(state.receives + self.capacity);
                next.is_closed = true;
            }
            (thread, Step::Return(reply)) if self.reply(state, thread) == Some(reply) => {
                next.threads[id] = Thread::Idle;
                next.replies.push(reply);
                next.replies.sort_unstable();
            }
            _ => return None,
        }
        Some(next)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![
            Property::always("sent values are received once, in order", |channel, state| {
                let View { sent, received, .. } = View::of(channel, state);
                sent.starts_with(&received)
            }),
            Property::always("the buffer stays within its capacity", |channel, state| {
                View::of(channel, state).buffered() <= channel.capacity
            }),
            Property::always("a sender waits only at a full buffer", |channel, state| {
                let view = View::of(channel, state);
                !view.sender_waits || view.buffered() == channel.capacity
            }),
            Property::always("a receiver waits only if no value is offered", |channel, state| {
                let view = View::of(channel, state);
                !view.receiver_waits || view.buffered() == 0 && !view.sender_waits
            }),
            Property::always("a receiver sees the close after all values", |channel, state| {
                let view = View::of(channel, state);
                !view.is_drained || view.buffered() == 0
            }),
            Property::always("no call fails before the close", |channel, state| {
                let view = View::of(channel, state);
                state.is_closed || !view.is_drained && !view.has_refused
            }),
            Property::always("no call waits after the close", |channel, state| {
                let view = View::of(channel, state);
                !state.is_closed || !view.sender_waits && !view.receiver_waits
            }),
            Property::always("no send succeeds after the close", |channel: &Self, state| {
                let sent = |state: &State| View::of(channel, state).sent;
                let keeps_sends = |next: &State| sent(next) == sent(state);
                !state.is_closed || channel.next_states(state).iter().all(keeps_sends)
            }),
            Property::sometimes("a sender waits", |channel, state| {
                View::of(channel, state).sender_waits
            }),
        ]
    }
}

/// What the callers see, once each call has returned that can.
#[derive(Default)]
struct View {
    sent: Vec<Value>,
    received: Vec<Value>,
    has_refused: bool,
    is_drained: bool,
    sender_waits: bool,
    receiver_waits: bool,
}

impl View {
    fn of(channel: &Channel, state: &State) -> Self {
        let (mut view, mut replies) = (Self::default(), state.replies.clone());
        for &thread in &state.threads {
            match (channel.reply(state, thread), thread) {
                (Some(reply), _) => replies.push(reply),
                (None, Thread::Sending(..)) => view.sender_waits = true,
                (None, Thread::Receiving(_)) => view.receiver_waits = true,
                (None, Thread::Idle) => {}
            }
        }

        replies.sort_unstable();
        for reply in replies {
            match reply {
                Reply::Sent(value) => view.sent.push(value),
                Reply::Received(value) => view.received.push(value),
                Reply::Refused(_) => view.has_refused = true,
                Reply::Drained => view.is_drained = true,
            }
        }
        view
    }

    fn buffered(&self) -> usize {
        self.sent.len().saturating_sub(self.received.len())
    }
}
