//! Simulated hardware limits: the bandwidth of links and disks, message sizes, and memory.

use std::collections::BTreeMap;

use bisim::protocol::{NodeId, Protocol};

use super::{Micros, SECOND};

/// The bandwidths and size limits of a simulated cluster. `None` in a field means no limit. The
/// simulator only asks for sizes, so a payload need not occupy the memory that it claims.
#[non_exhaustive]
pub struct Hardware<P: Protocol> {
    /// The bandwidth from each node to each other, in bytes per second. Messages queue for it.
    pub link: Option<u64>,
    /// A piece size in bytes, and a keep-alive message. While a larger message crosses a link of
    /// limited bandwidth, the receiver gets the keep-alive message after each piece.
    pub pieces: Option<(u64, P::Message)>,
    /// The bandwidth of each disk, in bytes per second. If set, queued writes share one sync.
    pub disk: Option<u64>,
    /// The maximum size of a message, in bytes. A larger message fails the run.
    pub max_message: Option<u64>,
    /// The maximum memory of a node, in bytes. A node that exceeds it at a timeout fails the run.
    pub max_held: Option<u64>,
    pub(super) message_size: fn(&P::Message) -> u64,
    record_size: fn(&P::Record) -> u64,
    pub(super) held_bytes: fn(&P) -> u64,
}

impl<P: Protocol> Hardware<P> {
    /// Creates hardware without limits. The functions return the size in bytes of a message, of a
    /// disk record, and of the data that a node holds in memory.
    pub fn new(
        message_size: fn(&P::Message) -> u64,
        record_size: fn(&P::Record) -> u64,
        held_bytes: fn(&P) -> u64,
    ) -> Self {
        let (link, pieces, disk, max_message, max_held) = Default::default();
        Self { link, pieces, disk, max_message, max_held, message_size, record_size, held_bytes }
    }

    /// Returns the time to write `record`, or `None` if the disk's bandwidth is unlimited.
    pub(super) fn writing(&self, record: &P::Record) -> Option<Micros> {
        self.disk.map(|rate| duration((self.record_size)(record), rate))
    }
}

pub(super) fn duration(bytes: u64, rate: u64) -> Micros {
    bytes.saturating_mul(SECOND).div_ceil(rate.max(1))
}

/// The network traffic and memory use that a simulation with [`Hardware`] has measured.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Usage {
    /// The number of bytes that were sent to each node, whether or not they arrived.
    pub sent_to: BTreeMap<NodeId, u64>,
    /// The size of the largest message that was sent, in bytes.
    pub largest_message: u64,
    /// The peak memory of any node, in bytes. Measured only if [`Hardware::max_held`] is set.
    pub most_held: u64,
}

/// The send queue from each node to each other.
#[derive(Default)]
pub(super) struct Wires(pub(super) BTreeMap<(NodeId, NodeId), Wire>);

#[derive(Default)]
pub(super) struct Wire {
    /// The time at which the last queued message will have been transmitted.
    pub(super) free_at: Micros,
    /// The number of times that the queue was cleared.
    pub(super) epoch: u64,
    /// The bandwidth in bytes per second. If set, it overrides [`Hardware::link`].
    pub(super) rate: Option<u64>,
}

impl Wire {
    fn clear(&mut self) {
        (self.free_at, self.epoch) = (0, self.epoch + 1);
    }
}

impl Wires {
    pub(super) fn epoch(&self, from: NodeId, to: NodeId) -> u64 {
        self.0.get(&(from, to)).map_or(0, |wire| wire.epoch)
    }

    pub(super) fn set_rate(&mut self, from: NodeId, to: NodeId, rate: u64) {
        self.0.entry((from, to)).or_default().rate = Some(rate);
    }

    /// Drops the messages in all send queues of `node`.
    pub(super) fn clear_from(&mut self, node: NodeId) {
        self.0.iter_mut().filter(|((from, _), _)| *from == node).for_each(|(_, it)| it.clear());
    }

    /// Drops the messages in the send queues between two nodes, in both directions.
    pub(super) fn clear_between(&mut self, one: NodeId, other: NodeId) {
        for ends in [(one, other), (other, one)] {
            self.0.entry(ends).and_modify(Wire::clear);
        }
    }
}
