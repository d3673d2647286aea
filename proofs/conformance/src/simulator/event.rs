//! The events in the world of a simulation.

use std::fmt;

use bisim::protocol::{NodeId, Protocol, WriteId};

use super::Micros;
use crate::report::{brief, to_value};

/// The kinds of events.
pub(super) enum What<P: Protocol> {
    /// A message arrives.
    Arrives { from: NodeId, to: usize, message: P::Message },
    /// The last byte of a message has left its sender, unless the wire was cleared since.
    Transmitted { from: NodeId, to: NodeId, epoch: u64, message: P::Message },
    /// The next message on a link arrives, or the end of the link is noticed.
    OnLink { from: NodeId, to: NodeId },
    /// A disk has written something.
    Written { node: usize, life: u64, id: WriteId },
    /// A timer may have run out.
    Rings { node: usize, life: u64, timer: P::Timer },
    /// A user asks, or asks again, if this still is the turn.
    Asks { user: usize, turn: u64, again: bool },
    /// A user's request reaches a node.
    Requests { node: usize, request: P::Request },
    /// An answer reaches a user.
    Answers { from: NodeId, reply: P::Reply },
    /// A node starts, if it still is in the life that it crashed into.
    Restarts { node: usize, life: u64 },
    /// Something goes wrong.
    Fault,
    /// A fault strikes a node that was in a critical situation.
    Strikes { node: usize },
    /// The network is whole again.
    Heals,
    /// The network is calm again.
    Calms,
}

/// An event and its time. Of two events at one time, the one that was scheduled first comes first.
pub(super) struct Scheduled<P: Protocol> {
    pub(super) at: Micros,
    pub(super) order: u64,
    /// In a box, for the queue moves it about.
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

/// A value in few characters, for a transcript.
pub(super) fn short<T: serde::Serialize>(value: &T) -> String {
    brief(&to_value(value))
}
