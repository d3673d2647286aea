//! The events of a cluster, and their names.

use std::fmt;

use super::Id;

/// Something that happens to one node or to one message.
///
/// It displays as a name that is safe in a URL, such as `timeout-0` or `deliver-vote-2-0`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Event {
    /// The election timer of a node fires.
    Timeout(Id),
    /// The heartbeat timer of a node fires.
    Heartbeat(Id),
    /// A client gives a node the next value: A, then B, and so on.
    Propose(Id),
    /// A node crashes, and starts again with its durable state.
    Restart(Id),
    /// A message reaches its receiver.
    Deliver(MessageName),
    /// The network loses a message.
    Drop(MessageName),
    /// The network duplicates a message.
    Duplicate(MessageName),
}

/// The name of a message in flight. It does not change when unrelated messages come and go.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct MessageName {
    /// The sender, the receiver and the kind.
    pub route: Route,
    /// The number of newer messages with the same route.
    pub age: usize,
}

/// The sender, the receiver and the kind of a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Route {
    /// The sender.
    pub from: Id,
    /// The receiver.
    pub to: Id,
    /// The name of the message's variant, in lowercase.
    pub kind: &'static str,
}

impl fmt::Display for Event {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Timeout(id) => write!(f, "timeout-{id}"),
            Self::Heartbeat(id) => write!(f, "heartbeat-{id}"),
            Self::Propose(id) => write!(f, "propose-{id}"),
            Self::Restart(id) => write!(f, "restart-{id}"),
            Self::Deliver(message) => write!(f, "deliver-{message}"),
            Self::Drop(message) => write!(f, "drop-{message}"),
            Self::Duplicate(message) => write!(f, "duplicate-{message}"),
        }
    }
}

impl fmt::Display for MessageName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Route { from, to, kind } = self.route;
        match self.age {
            0 => write!(f, "{kind}-{from}-{to}"),
            age => write!(f, "{kind}-{from}-{to}-{age}"),
        }
    }
}
