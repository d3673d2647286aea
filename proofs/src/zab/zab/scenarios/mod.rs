//! The clusters of Zab nodes that are explored and simulated.

pub(super) mod prepared;
pub(super) mod situations;

use std::ops::RangeInclusive;
use std::sync::Arc;

use bisim::protocol::NodeId;
use bisim::replica::Replica;
use bisim::state_machine::LoggedOf;
use bisim::zab::{Members, Node, Timer};

use crate::cluster::{Bounds, Situation};
use crate::shared::consensus::observer;
use crate::shared::consensus::situations::of_replicas;
use crate::simulation::{Algorithm, Micros, Observer, ReplicaSettings, Replicas, Store};

/// Two servers, with up to four timeouts or broken links, and one crash.
const SMALL: Bounds = Bounds { timeouts: 4, crashes: 1, ..Bounds::SMALL };

/// Like `SMALL`, with more timeouts and more transactions.
const LONG: Bounds = Bounds { timeouts: 6, max: 2, ..SMALL };

/// Three servers without a crash, so that one can join an established leader.
const THREE: Bounds = Bounds { nodes: 3, timeouts: 3, crashes: 0, ..SMALL };

/// The clusters that are explored exhaustively.
pub(super) const EXPLORED: &[Bounds] = &[SMALL, LONG, THREE];

/// A simulated cluster of Zab servers that replicate a key-value store.
pub type SimulatedZab = Replicas<Node<LoggedOf<Store>>>;

impl Algorithm for Node<LoggedOf<Store>> {
    const LINKS: bool = true;
    const ASYNCHRONOUS: bool = true;

    fn node(id: NodeId, members: Arc<Members>) -> Self {
        Self::new(id, members)
    }

    fn observer(settings: ReplicaSettings) -> Option<Box<dyn Observer<Replica<Self, Store>>>> {
        Some(observer(settings))
    }

    fn situations() -> Vec<Situation<Replica<Self, Store>>> {
        [situations::sampled(), situations::storage(), of_replicas()]
            .into_iter()
            .flatten()
            .collect()
    }

    fn timer(timer: &Timer) -> RangeInclusive<Micros> {
        match timer {
            Timer::Election => 150_000..=300_000,
            Timer::Invite => 40_000..=40_000,
        }
    }
}
