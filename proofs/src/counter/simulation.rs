//! The counters under the fault simulator. Each counting node serves one simulated user.

use std::sync::Arc;

use bisim::protocol::{NodeId, Protocol};

use crate::cluster::{Bounds, NodeMapping, NodesOf};
use crate::simulation::{Follows, Local, Rng, Turn};

type Durable<M> = <<M as NodeMapping>::Node as Protocol>::Durable;
type Request<M> = <<M as NodeMapping>::Node as Protocol>::Request;

/// The bounds for the exhaustive search of a counter's cluster, which takes seconds.
pub const COUNTED: Bounds = Bounds { calls: 0, timeouts: 2, crashes: 1, ..Bounds::SMALL };

/// A cluster that replicates a counter, with the checks that the simulator applies to it.
pub trait Counts: NodeMapping<Scope = Bounds> + Clone {
    /// Returns whether a node's durable state may change from `before` to `after`. See
    /// [`Local::FOLLOWS`].
    fn follows(before: &Durable<Self>, after: &Durable<Self>) -> bool;

    /// Returns whether the nodes have converged. See [`Local::agree`].
    fn agree(_nodes: &[&Self::Node]) -> bool {
        true
    }
}

/// A simulated workload in which each user cycles through its node's requests. It checks the
/// durable state instead of the replies, because a node only replies with a value that is on disk.
#[derive(Clone)]
pub struct Counting<M: Counts>(Arc<NodesOf<M>>);

impl<M: Counts> Local for Counting<M> {
    type Node = M::Node;

    const SERVERS: u32 = M::SERVER.is_some() as u32;
    const FOLLOWS: Option<Follows<M::Node>> = Some(("a count was forgotten", M::follows));

    fn draw(_: &mut Rng, nodes: u32) -> Self {
        // No simulated user reaches the bound of 5,000 updates.
        Self(Arc::new(M::cluster(&Bounds { nodes, max: 5_000, ..COUNTED })))
    }

    fn node(&self, id: NodeId, _life: u64) -> M::Node {
        self.0.nodes()[id.0 as usize].clone()
    }

    /// Returns the user's next request. Only a reply advances it, so a crash causes a repeat.
    fn request(&self, _: &M::Node, turn: Turn, _: &mut Rng) -> Option<Request<M>> {
        let users = self.0.len() - Self::SERVERS as usize;
        let own = self.0.requests().chunks(self.0.requests().len() / users).nth(turn.user)?;
        let (node, request) = &own[turn.served as usize % own.len()];
        debug_assert_eq!(node.0 as usize, turn.user, "each node has as many requests");
        (!turn.again).then(|| request.clone())
    }

    fn agree(nodes: &[&M::Node]) -> bool {
        M::agree(nodes)
    }
}
