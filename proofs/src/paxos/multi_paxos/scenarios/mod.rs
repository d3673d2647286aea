//! The clusters of Multi-Paxos nodes that are explored and simulated.

pub(super) mod exceptions;
pub(super) mod prepared;
pub(super) mod situations;

use std::ops::RangeInclusive;
use std::sync::Arc;

use bisim::paxos::multi_paxos::{Members, Node, Timer};
use bisim::protocol::NodeId;
use bisim::replica::Replica;
use bisim::state_machine::LoggedOf;

use crate::cluster::{Bounds, Situation};
use crate::shared::consensus::observer;
use crate::shared::consensus::situations::of_replicas;
use crate::simulation::{Algorithm, Micros, Observer, ReplicaSettings, Replicas, Store};

/// Two nodes, each of which may lead.
const SMALL: Bounds = Bounds { timeouts: 2, crashes: 1, ..Bounds::SMALL };

/// Three nodes in one election without a crash, so that a quorum can leave one node out.
const THREE: Bounds = Bounds { nodes: 3, timeouts: 1, crashes: 0, ..SMALL };

/// The clusters that are explored exhaustively.
pub(super) const EXPLORED: &[Bounds] = &[SMALL, THREE];

/// A batch limit, in bytes, that fits about two commands. It imitates large commands.
const SMALL_BATCH: usize = 100;

/// Returns whether the simulated node `id` limits its batches to `SMALL_BATCH`.
fn has_small_batches(id: NodeId) -> bool {
    id.0 % 2 == 1
}

/// A simulated cluster of Multi-Paxos nodes that replicate a key-value store.
pub type SimulatedMultiPaxos = Replicas<Node<LoggedOf<Store>>>;

impl Algorithm for Node<LoggedOf<Store>> {
    const LINKS: bool = false;
    const ASYNCHRONOUS: bool = true;

    fn node(id: NodeId, members: Arc<Members>) -> Self {
        let node = Self::new(id, members);
        if has_small_batches(id) { node.with_batch_bytes(SMALL_BATCH) } else { node }
    }

    fn observer(settings: ReplicaSettings) -> Option<Box<dyn Observer<Replica<Self, Store>>>> {
        Some(observer(settings))
    }

    fn situations() -> Vec<Situation<Replica<Self, Store>>> {
        [
            situations::sampled(),
            situations::snapshots(),
            situations::batches(),
            situations::rare(),
            of_replicas(),
        ]
        .into_iter()
        .flatten()
        .collect()
    }

    fn timer(timer: &Timer) -> RangeInclusive<Micros> {
        match timer {
            Timer::Election => 150_000..=300_000,
            Timer::Heartbeat => 40_000..=40_000,
        }
    }
}
