//! The messages between clients and a server, and the values that name calls.

#[cfg(feature = "serde")]
use serde::{Deserialize, Serialize};

use crate::protocol::NodeId;

/// The promise of a server.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
pub enum Semantics {
    /// The server executes every copy of a call that arrives.
    AtLeastOnce,
    /// The server remembers the calls that it has executed until it crashes. After a crash, some
    /// clients learn that the outcome of a call is unknown.
    AtMostOnce,
    /// The server remembers the calls that it has executed on its disk.
    ExactlyOnce,
}

/// The number of starts of a node, which names the time between a start and the next crash.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize), serde(transparent))]
pub struct Epoch(pub u64);

impl Epoch {
    pub(super) fn next(self) -> Self {
        // 2^64 starts take longer than any machine lives.
        Self(self.0.saturating_add(1))
    }
}

/// The identifier of a call among all calls of one client.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
pub struct CallId {
    /// The epoch of the client.
    pub epoch: Epoch,
    /// The number of the call, which grows within an epoch. A new client value counts from 1.
    pub number: u64,
}

/// A message: `C` is a command to the server's state machine, and `O` its output.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
pub enum Message<C, O> {
    /// A client calls.
    Call {
        /// The call.
        id: CallId,
        /// The number of the first call that the client still waited for when it made this one. It
        /// acknowledges the answers to all calls before.
        first: u64,
        /// The epoch of the server for which the call is meant; 0 if the client knows none.
        bound: Epoch,
        /// The command.
        command: C,
    },
    /// The server has executed a call.
    Answer {
        /// The call.
        id: CallId,
        /// The output of the command.
        output: O,
    },
    /// The server does not execute a call that is meant for another epoch.
    Refusal {
        /// The call.
        id: CallId,
        /// The epoch for which the call was meant.
        bound: Epoch,
        /// The epoch of the server.
        epoch: Epoch,
    },
}

/// The end of a call, for the caller.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
pub enum Reply<O> {
    /// The command was carried out, with this output.
    Returned {
        /// The call.
        id: CallId,
        /// The output.
        output: O,
    },
    /// The server has crashed, or the caller has [given up](super::Client::give_up). The command
    /// may have taken effect, or not. A call that is given up may also take effect later.
    Unknown {
        /// The call.
        id: CallId,
    },
}

/// The timer of a client: it sends the calls again that have no answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
pub struct Retry;

/// The steps of the model that a client takes.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
pub enum ClientStep<O> {
    /// The client makes a call.
    Call(CallId),
    /// The client takes the answer to a call.
    Return(CallId, O),
    /// The client binds a call to an epoch of the server, and sends it again.
    Bind(CallId, Epoch),
    /// The client gives a call up, because the server is in this epoch.
    GiveUp(CallId, Epoch),
}

/// The steps of the model that a server takes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
pub enum ServerStep {
    /// The server executes a call of a client that is meant for this epoch.
    Execute(NodeId, CallId, Epoch),
    /// The server refuses it.
    Refuse(NodeId, CallId, Epoch),
}

/// Why a node ignored an event.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
pub enum Ignored {
    /// The client does not wait for the call, or no longer.
    NotWaiting,
    /// The client of the call has had the answer, or has forgotten the call in a crash.
    OldCall,
    /// The message is for the other side.
    NotForMe,
}
