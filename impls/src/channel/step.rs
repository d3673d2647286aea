//! The steps of a channel that a schedule explorer sees: one critical section each.

/// A step of a thread. Its name is that of the action in the model `channel`, except for the last
/// three, which occur only with futures.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[doc(hidden)]
pub enum Step {
    /// A value is put into the buffer.
    Put,
    /// A value is handed to the receiver that has waited longest.
    Hand,
    /// A value is not sent: the buffer is full.
    Full,
    /// A value is not sent: the channel is closed.
    Reject,
    /// A value waits to be sent, until a deadline if `timed`.
    WaitToSend {
        /// True if there is a deadline.
        timed: bool,
    },
    /// The oldest value is taken from the buffer. The value of the sender that has waited longest,
    /// if there is one, moves up into the buffer.
    Take,
    /// The value of the sender that has waited longest is taken; there is no buffer.
    Meet,
    /// Nothing is received: the channel is empty.
    Empty,
    /// Nothing is received: the channel is closed and empty.
    Drained,
    /// A receiver waits, until a deadline if `timed`.
    WaitToReceive {
        /// True if there is a deadline.
        timed: bool,
    },
    /// The channel is closed, which ends all waits.
    Close,
    /// The deadline of a waiting thread has passed, a waiting future is dropped, or a select ends
    /// because no case is ready. In each case the call gives up, and no value moves.
    Expire,
    /// A thread whose wait another thread has ended goes on.
    Return,
    /// A notified future tries again. A further step of the same critical section has the result.
    Resume,
    /// A future is dropped after another call has ended its wait.
    Abandon,
    /// A critical section that began with another step has served the waiting calls.
    Settle,
}

/// The visible state of a channel.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[doc(hidden)]
pub struct Seen {
    /// The values in the buffer.
    pub buffered: usize,
    /// The waiting senders.
    pub senders: usize,
    /// The waiting receivers.
    pub receivers: usize,
    /// True if the channel is closed.
    pub closed: bool,
}

/// A step, and the channel after it. `Return`, `Resume`, `Abandon` and the `Expire` of a select see
/// no channel.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[doc(hidden)]
pub struct Note {
    /// The step.
    pub step: Step,
    /// The channel after it.
    pub seen: Option<Seen>,
}
