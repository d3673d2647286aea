//! One node with its writes in flight, and the outcome of one input.
//!
//! An event whose write is in flight counts as if it had happened. That is sound because the check
//! also requires all output to wait for the latest write.

use bisim::protocol::{Event, NodeId};
use serde::{Deserialize, Serialize};

use crate::cluster::{Checked, Pending, Site};

/// The state of one running node in a single-step test, with its disk and its pending writes.
///
/// Steps and messages wait for the node's latest write, so a crash undoes whole events. An event
/// whose write is still pending therefore counts as complete. A crash can undo part of an event
/// only by losing a [background write](bisim::protocol::Out::write_behind).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(bound = "P: Checked")]
#[non_exhaustive]
pub struct State<P: Checked> {
    /// The node's state in memory.
    pub node: P,
    /// The durable state as it will be once the last foreground (not background) write completes.
    pub disk: P::Durable,
    /// Whether the node's last foreground write, and perhaps earlier ones, are not durable yet.
    pub waits: bool,
    /// The pending background writes that follow the last foreground write, oldest first.
    pub behind: Vec<Write<P>>,
}

/// A write that is not durable yet, with the output that waits for it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(bound = "P: Checked")]
#[non_exhaustive]
pub struct Write<P: Checked> {
    /// The record that is written.
    pub record: P::Record,
    /// The output that leaves the node once this write is durable.
    pub released: Released<P>,
}

/// The steps, messages and replies that a node releases together, at once or after a write.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(bound = "P: Checked")]
#[non_exhaustive]
pub struct Released<P: Checked> {
    /// The recorded steps, in order.
    pub steps: Vec<P::Step>,
    /// The messages, each with its receiver.
    pub sent: Vec<(NodeId, P::Message)>,
    /// The replies to clients.
    pub replies: Vec<P::Reply>,
}

/// The input that a node receives in a single-step test.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(bound = "P: Checked")]
#[non_exhaustive]
pub enum Input<P: Checked> {
    /// A protocol event. [`Event::Durable`] here completes a write before the last foreground
    /// write, and is enabled only if [`State::waits`] is true.
    Event(Event<P>),
    /// The node's last foreground write, which holds this record, becomes durable.
    Written(P::Record),
    /// The oldest background write becomes durable. Enabled only if [`State::waits`] is false.
    WrittenBehind,
    /// The node crashes and recovers from its disk. Enabled only if [`State::waits`] is false: any
    /// other crash is equivalent to one before the events whose writes are lost.
    Restart,
    /// The node takes a snapshot: see [`OneStep::compact`](super::OneStep::compact).
    Compact {
        /// The last index that the snapshot includes.
        last: u64,
        /// The number of entries that the log keeps although the snapshot includes them.
        kept: u64,
    },
}

/// One stage of a step: the output that a node releases at once, or when one write is durable.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(bound = "P: Checked")]
#[non_exhaustive]
pub struct Stage<P: Checked> {
    /// The node's durable state when the output is released.
    pub disk: P::Durable,
    /// The node's output that no longer waits for a disk write: its messages, its replies, and the
    /// algorithm's steps that it reports for the comparison with the model.
    pub released: Released<P>,
}

/// The record of one step of a node: its input, its output, and its states before and after.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(bound = "P: Checked")]
#[non_exhaustive]
pub struct Outcome<P: Checked> {
    /// The node's state before the input.
    pub before: State<P>,
    /// The input that the node handled.
    pub input: Input<P>,
    /// The output that the node released between `before` and `after`, in order.
    pub stages: Vec<Stage<P>>,
    /// The node's state after the input.
    pub after: State<P>,
    /// The output that will be released as the background writes of `after` become durable.
    pub later: Vec<Stage<P>>,
    /// The peers whose links the node closed. The output lacks earlier messages to them.
    pub disconnected: Vec<NodeId>,
}

impl<P: Checked> State<P> {
    /// Creates the state of a node that has the durable state `disk` and no pending writes.
    pub fn new(node: P, disk: P::Durable) -> Self {
        Self { node, disk, waits: false, behind: Vec::new() }
    }

    /// Returns the single-step state of a cluster's node. Returns `None` if the node is crashed.
    pub fn of(site: &Site<P>) -> Option<Self> {
        let mut state = Self::new(site.node.clone()?, site.disk.clone());
        let held = site.pending.iter().rposition(|write| !write.behind).map_or(0, |last| last + 1);
        site.pending[..held].iter().for_each(|write| P::apply(&mut state.disk, &write.record));
        state.waits = held > 0;
        for Pending { record, messages, replies, steps, .. } in site.pending[held..].iter().cloned()
        {
            let sent = messages.into_iter().map(|sent| (sent.to, sent.message)).collect();
            state.behind.push(Write { record, released: Released { steps, sent, replies } });
        }
        Some(state)
    }

    /// Adds a pending background write of `record`, with the `steps` that wait for it.
    pub fn write_behind(&mut self, record: P::Record, steps: Vec<P::Step>) {
        self.behind.push(Write { record, released: Released { steps, ..Released::default() } });
    }

    /// Returns the durable state as it will be once all pending writes complete.
    pub fn written(&self) -> P::Durable {
        let mut disk = self.disk.clone();
        self.behind.iter().for_each(|write| P::apply(&mut disk, &write.record));
        disk
    }
}

impl<P: Checked> Default for Released<P> {
    fn default() -> Self {
        Self { steps: Vec::new(), sent: Vec::new(), replies: Vec::new() }
    }
}

impl<P: Checked> Input<P> {
    /// Creates the input that delivers `message` from the node `from`.
    pub fn message(from: NodeId, message: P::Message) -> Self {
        Self::Event(Event::Message { from, message })
    }

    /// Returns the sender and the message if this input is a delivery, and `None` otherwise.
    pub fn arrival(&self) -> Option<(NodeId, &P::Message)> {
        match self {
            Self::Event(Event::Message { from, message }) => Some((*from, message)),
            _ => None,
        }
    }

    pub(super) fn is_enabled(&self, state: &State<P>) -> bool {
        match self {
            Self::Event(Event::Durable(_)) | Self::Written(_) => state.waits,
            Self::WrittenBehind => !state.waits && !state.behind.is_empty(),
            Self::Restart => !state.waits,
            Self::Event(_) | Self::Compact { .. } => true,
        }
    }
}

impl<P: Checked> Outcome<P> {
    /// Returns the recorded steps that the node released during this step, in order.
    pub fn steps(&self) -> impl Iterator<Item = &P::Step> {
        self.stages.iter().flat_map(|stage| &stage.released.steps)
    }

    /// Returns the messages that the node sent during this step, each with its receiver.
    pub fn sent(&self) -> impl Iterator<Item = &(NodeId, P::Message)> {
        self.stages.iter().flat_map(|stage| &stage.released.sent)
    }

    /// Returns the replies that the node sent to clients during this step.
    pub fn replies(&self) -> impl Iterator<Item = &P::Reply> {
        self.stages.iter().flat_map(|stage| &stage.released.replies)
    }
}
