//! The channels, and the threads with their calls.

use serde::{Deserialize, Serialize};

use crate::common::SmallSet;

/// A value that is sent: its sender, and the number of the call.
pub type Value = u8;

/// An end of a channel.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Side {
    /// The end of the senders.
    Send,
    /// The end of the receivers.
    Receive,
}

/// A send or a receive on one channel, or the handle that it needs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Case {
    /// The channel.
    pub channel: u8,
    /// The end of the channel.
    pub side: Side,
}

impl Case {
    /// The send on a channel.
    pub const fn send(channel: u8) -> Self {
        Self { channel, side: Side::Send }
    }

    /// The receive from a channel.
    pub const fn receive(channel: u8) -> Self {
        Self { channel, side: Side::Receive }
    }
}

/// A set of cases, on channels below 32.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Cases {
    sends: SmallSet,
    receives: SmallSet,
}

impl Cases {
    /// No case.
    pub const NONE: Self = Self::all(0);

    /// Both cases of so many channels.
    pub const fn all(channels: u8) -> Self {
        let all = SmallSet::below(channels as usize);
        Self { sends: all, receives: all }
    }

    /// The set with one more case.
    #[must_use]
    pub fn with(self, Case { channel, side }: Case) -> Self {
        match side {
            Side::Send => Self { sends: self.sends.with(channel.into()), ..self },
            Side::Receive => Self { receives: self.receives.with(channel.into()), ..self },
        }
    }

    /// The set without a case.
    #[must_use]
    pub fn without(self, case: Case) -> Self {
        self.iter().filter(|other| *other != case).collect()
    }

    /// Returns whether the set has a case.
    pub fn contains(self, case: Case) -> bool {
        self.iter().any(|other| other == case)
    }

    /// Returns whether the set has no case.
    pub fn is_empty(self) -> bool {
        self == Self::NONE
    }

    /// The cases, the sends first.
    pub fn iter(self) -> impl Iterator<Item = Case> {
        let sends = self.sends.iter().map(|channel| Case::send(channel as u8));
        sends.chain(self.receives.iter().map(|channel| Case::receive(channel as u8)))
    }
}

impl FromIterator<Case> for Cases {
    fn from_iter<I: IntoIterator<Item = Case>>(cases: I) -> Self {
        cases.into_iter().fold(Self::NONE, Self::with)
    }
}

/// The time for which a call waits.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Patience {
    /// The call does not wait.
    Never,
    /// The call waits until a deadline.
    Timed,
    /// The call waits for as long as it takes.
    Forever,
}

/// The result of a call.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[expect(missing_docs, reason = "`channel` is that of the case that was taken")]
#[non_exhaustive]
pub enum Outcome {
    /// The value was sent.
    Sent { channel: u8 },
    /// The value was not sent: the channel is closed.
    Rejected { channel: u8 },
    /// A value was received.
    Received { channel: u8, value: Value },
    /// Nothing was received: the channel is closed and empty.
    Drained { channel: u8 },
    /// No case was taken.
    Nothing,
    /// The channel is closed, by this call if it was open.
    Closed { was_open: bool },
    /// The handle is dropped.
    Dropped,
    /// True if the thread has a sender again.
    Upgraded(bool),
}

/// A call that no case has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Call {
    /// The cases.
    pub cases: Cases,
    /// The time for which it waits.
    pub patience: Patience,
    /// The cases that it must find not ready before it may give up.
    pub untried: Cases,
}

/// The place of a thread in its call.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Pc {
    /// Between two calls.
    Idle,
    /// The thread tries its cases, or waits in their queues.
    Selecting(Call),
    /// The thread has dropped the last handle of this kind, and must close the channel.
    Abandoning(Case),
    /// The thread has closed a channel, and ends the waits in it.
    Closing {
        /// The channel.
        channel: u8,
        /// True if the thread must empty the buffer afterwards.
        discards: bool,
        /// The outcome of the call.
        then: Outcome,
    },
    /// The call has this outcome, and has not returned.
    Done(Outcome),
}

/// A thread.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Thread {
    /// The place in the call.
    pub pc: Pc,
    /// The calls that it has begun.
    pub calls: u8,
    /// The senders and receivers that it has.
    pub handles: Cases,
}

/// A channel.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Channel {
    /// The most values in the buffer. It never changes.
    pub capacity: u8,
    /// The values in the buffer, the oldest first.
    pub buffer: Vec<Value>,
    /// True if the channel is closed.
    pub closed: bool,
    /// The threads that wait to send, the one that waits longest first.
    pub senders: Vec<u8>,
    /// The threads that wait for a value, the one that waits longest first.
    pub receivers: Vec<u8>,
}

impl Channel {
    pub(super) fn has_waiters(&self) -> bool {
        !self.senders.is_empty() || !self.receivers.is_empty()
    }
}

/// The state of all channels and threads.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct State {
    /// The channels.
    pub channels: Vec<Channel>,
    /// The threads.
    pub threads: Vec<Thread>,
}

impl State {
    /// The value that a thread sends in its call with this number, counted from 1.
    pub fn value(thread: u8, call: u8) -> Value {
        10 * thread + call
    }

    /// A thread by its number.
    pub fn thread(&self, number: u8) -> &Thread {
        &self.threads[usize::from(number)]
    }

    pub(super) fn thread_mut(&mut self, number: u8) -> &mut Thread {
        &mut self.threads[usize::from(number)]
    }

    /// A channel by its number.
    pub fn channel(&self, number: u8) -> &Channel {
        &self.channels[usize::from(number)]
    }

    pub(super) fn channel_mut(&mut self, number: u8) -> &mut Channel {
        &mut self.channels[usize::from(number)]
    }

    /// The threads that wait with a case, the one that waits longest first.
    pub fn queue(&self, case: Case) -> &[u8] {
        match case.side {
            Side::Send => &self.channel(case.channel).senders,
            Side::Receive => &self.channel(case.channel).receivers,
        }
    }

    /// The outcome that the call of a thread may return now.
    pub fn outcome(&self, thread: u8) -> Option<Outcome> {
        match self.thread(thread).pc {
            Pc::Done(outcome) => Some(outcome),
            Pc::Closing { channel, discards: false, then } => {
                (!self.channel(channel).has_waiters()).then_some(then)
            }
            _ => None,
        }
    }

    /// The value that a thread sends in its current call.
    pub(super) fn value_of(&self, thread: u8) -> Value {
        Self::value(thread, self.thread(thread).calls)
    }

    /// Both cases of every channel.
    pub(super) fn cases(&self) -> impl Iterator<Item = Case> + use<> {
        Cases::all(self.channels.len() as u8).iter()
    }

    /// Returns whether a thread is in some queue.
    pub(super) fn waits(&self, thread: u8) -> bool {
        self.cases().any(|case| self.queue(case).contains(&thread))
    }

    /// Returns whether some thread has this handle.
    pub(super) fn is_held(&self, handle: Case) -> bool {
        self.threads.iter().any(|thread| thread.handles.contains(handle))
    }

    /// Returns whether a thread could take a case now. It cannot meet itself.
    pub(super) fn is_ready(&self, thread: u8, case: Case) -> bool {
        let Channel { capacity, buffer, closed, senders, receivers } = self.channel(case.channel);
        let (buffer_is_ready, partners) = match case.side {
            Side::Send => (buffer.len() < usize::from(*capacity), receivers),
            Side::Receive => (!buffer.is_empty(), senders),
        };
        *closed || buffer_is_ready || partners.iter().any(|partner| *partner != thread)
    }

    /// Takes a thread out of all queues.
    pub(super) fn dequeue(&mut self, thread: u8) {
        for channel in &mut self.channels {
            channel.senders.retain(|other| *other != thread);
            channel.receivers.retain(|other| *other != thread);
        }
    }

    /// Gives the call of a thread its outcome.
    pub(super) fn end(&mut self, thread: u8, outcome: Outcome) {
        self.dequeue(thread);
        self.thread_mut(thread).pc = Pc::Done(outcome);
    }
}
