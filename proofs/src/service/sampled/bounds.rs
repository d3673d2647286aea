//! The sizes and settings of the clusters that run on random schedules.

use bisim::protocol::NodeId;
use bisim::service::{Core, Member, Membership, Settings};
use proptest::strategy::Strategy;

use super::network::Wires;
use super::node::List;
use super::{Node, Of};
use crate::cluster::{Cluster, scope};

/// The number of writing clients. Their ids start at 1, and each sends its id as its only command.
pub(crate) const WRITERS: u8 = 16;
/// The number of reading clients per node. Each has one read at a time, with its number as the id.
pub(crate) const READERS: u32 = 2;
/// The maximum number of state machine steps in one event. No schedule reaches it, so it only stops
/// a faulty member that would apply entries forever.
pub(super) const STEPS: u32 = 1_000;

scope! {
    /// A cluster of members.
    Bounds {
        core: choice("the consensus algorithm", &["raft", "zab", "multi-paxos"], [0; 3]),
        nodes: count("the number of nodes", (2, 5), [3; 3]),
        founders: count("the number of voters in the first configuration", (1, 5), [3; 3]),
        changes: count("the most membership changes", (0, 4), [1; 3]),
        tight: flag("a message holds one entry, and a snapshot is due after two", true),
    }

    fn is_possible(&self) -> bool {
        self.founders <= self.nodes
    }
}

impl Bounds {
    /// Returns a strategy of random bounds. Most have three initial voters, the fewest that can
    /// replace a leader without its knowledge.
    pub(super) fn any(least_changes: u32) -> impl Strategy<Value = Self> {
        const SIZES: [(u32, u32); 8] =
            [(2, 1), (3, 2), (3, 3), (3, 3), (3, 3), (4, 3), (4, 3), (5, 3)];
        let all = (0..3_u32, 0..SIZES.len(), least_changes..=4, proptest::bool::weighted(0.7));
        all.prop_map(|(core, size, changes, tight)| {
            let (nodes, founders) = SIZES[size];
            Self { core, nodes, founders, changes, tight }
        })
    }

    pub(crate) fn cluster(&self) -> Cluster<Node, Wires> {
        self.cluster_of(|node| node)
    }

    /// Returns the cluster, with each node changed by `adjust`.
    pub(super) fn cluster_of(&self, adjust: fn(Node) -> Node) -> Cluster<Node, Wires> {
        let node = |id| match self.core {
            0 => Of::Raft(self.member(id)),
            1 => Of::Zab(self.member(id)),
            _ => Of::MultiPaxos(self.member(id)),
        };
        let nodes: Vec<Node> = (0..self.nodes).map(NodeId).map(node).map(adjust).collect();
        let wires = Wires::new(matches!(nodes[0], Of::Zab(_)));
        Cluster::new(nodes, wires).with_crashes(u32::MAX)
    }

    fn member<C: Core>(&self, id: NodeId) -> Member<C, List> {
        let mut settings = Settings::default();
        settings.message_bytes = 1_000;
        if self.tight {
            (settings.message_bytes, settings.undecided_bytes, settings.snapshot_bytes) =
                (100, 110, 120);
        }
        if id.0 < self.founders {
            Member::founding(id, Membership::of((0..self.founders).map(NodeId)), settings)
        } else {
            Member::joining(id, settings)
        }
    }
}
