//! The events in the simulator's queue, and their form in a transcript.

use std::fmt;

use bisim::protocol::{NodeId, Protocol, WriteId};

use super::Micros;
use crate::report::{brief, to_value};

/// An event that the simulator can schedule.
pub(super) enum What<P: Protocol> {
    /// A message arrives.
    Arrives { from: NodeId, to: usize, message: P::Message },
    /// The last byte of a message leaves its sender. Ignored if the send queue's `epoch` changed.
    Transmitted { from: NodeId, to: NodeId, epoch: u64, message: P::Message },
    /// The next message on a link arrives, or the receiver notices that the link is broken.
    OnLink { from: NodeId, to: NodeId },
    /// The write `id` becomes durable, unless the node has crashed since.
    Written { node: usize, life: u64, id: WriteId },
    /// The simulator checks a timer, and fires it if it is due.
    Rings { node: usize, life: u64, timer: P::Timer },
    /// A user sends a request, or retries if `again`. Ignored if `turn` is out of date.
    Asks { user: usize, turn: u64, again: bool },
    /// A user's request reaches a node.
    Requests { node: usize, request: P::Request },
    /// A node's reply reaches a user.
    Answers { from: NodeId, reply: P::Reply },
    /// A node starts, unless it has already restarted since this event was scheduled.
    Restarts { node: usize, life: u64 },
    /// The simulator injects a random fault.
    Fault,
    /// A fault strikes a node that was in a critical situation.
    Strikes { node: usize },
    /// All network partitions end.
    Heals,
    /// The rates of message loss, duplication and delay return to normal.
    Calms,
}

/// An event and its time. Of two events at one time, the one that was scheduled first comes first.
pub(super) struct Scheduled<P: Protocol> {
    pub(super) at: Micros,
    pub(super) order: u64,
    /// The event. It is boxed so that the priority queue can move entries cheaply.
    pub(super) what: Box<What<P>>,
}

impl<P: Protocol> PartialEq for Scheduled<P> {
    fn eq(&self, other: &Self) -> bool {
        self.order == other.order
    }
}

impl<P: Protocol> Eq for Scheduled<P> {}

impl<P: Protocol> PartialOrd for Scheduled<P> {
    fn partial_cmp(&self, other: &Self) -> Option<std::cmp::Ordering> {
        Some(self.cmp(other))
    }
}

impl<P: Protocol> Ord for Scheduled<P> {
    fn cmp(&self, other: &Self) -> std::cmp::Ordering {
        (self.at, self.order).cmp(&(other.at, other.order))
    }
}

/// One line of a simulation's transcript: an event at a node, and the node's reaction.
#[derive(Clone, Debug)]
pub struct Moment {
    /// The virtual time of the event, in microseconds.
    pub at: Micros,
    /// The node that handled the event.
    pub node: NodeId,
    /// The event, as JSON.
    pub event: serde_json::Value,
    /// The protocol steps that the node recorded while it handled the event, as text.
    pub steps: Vec<String>,
    /// The messages that the node sent, each as `sender to receiver: message`.
    pub sent: Vec<String>,
    /// The delivered message as `sender to receiver: message`, or `None` for other events.
    pub received: Option<String>,
}

impl fmt::Display for Moment {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { at, node, event, steps, .. } = self;
        write!(
            f,
            "{:>11.3} ms  {node}  {}  {}",
            *at as f64 / 1000.0,
            brief(event),
            steps.join(", ")
        )
    }
}

/// Formats a value briefly, for a transcript.
pub(super) fn short<T: serde::Serialize>(value: &T) -> String {
    brief(&to_value(value))
}
