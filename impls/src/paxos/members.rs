//! The members in each role.

use alloc::vec::Vec;

#[cfg(feature = "serde")]
use serde::{Deserialize, Deserializer, Serialize};

use super::Ballot;
use crate::protocol::NodeId;

/// The proposers, acceptors and learners. A node may be in any of the lists, or in all. Every node
/// of a cluster must be given the same lists.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
pub struct Members {
    #[cfg_attr(feature = "serde", serde(deserialize_with = "deserialize"))]
    proposers: Vec<NodeId>,
    #[cfg_attr(feature = "serde", serde(deserialize_with = "deserialize"))]
    acceptors: Vec<NodeId>,
    #[cfg_attr(feature = "serde", serde(deserialize_with = "deserialize"))]
    learners: Vec<NodeId>,
}

impl Members {
    /// Creates the membership from the ids in each role. Order and duplicates do not matter.
    pub fn new(
        proposers: impl IntoIterator<Item = NodeId>,
        acceptors: impl IntoIterator<Item = NodeId>,
        learners: impl IntoIterator<Item = NodeId>,
    ) -> Self {
        Self {
            proposers: sorted(proposers),
            acceptors: sorted(acceptors),
            learners: sorted(learners),
        }
    }

    /// Creates a membership in which each of the nodes `0..nodes` has all three roles.
    pub fn all_roles(nodes: u32) -> Self {
        let all = || (0..nodes).map(NodeId);
        Self::new(all(), all(), all())
    }

    /// Returns the proposers, sorted by id. A proposer's position in this list is its *rank*, which
    /// determines its ballots.
    pub fn proposers(&self) -> &[NodeId] {
        &self.proposers
    }

    /// Returns the acceptors, sorted by id.
    pub fn acceptors(&self) -> &[NodeId] {
        &self.acceptors
    }

    /// Returns the learners, sorted by id.
    pub fn learners(&self) -> &[NodeId] {
        &self.learners
    }

    /// Returns whether this number of `acceptors` is more than half of all acceptors. Any two such
    /// quorums have an acceptor in common (Lamport 2001, section 2.2).
    pub fn is_quorum(&self, acceptors: usize) -> bool {
        acceptors > self.acceptors.len() / 2
    }

    /// Returns the lowest ballot above `floor` that belongs to `proposer`. Returns `None` if that
    /// node is not a proposer, or has no ballot left. See [`Ballot::next_of`].
    pub fn next_ballot(&self, proposer: NodeId, floor: Option<Ballot>) -> Option<Ballot> {
        let rank = self.proposers.binary_search(&proposer).ok()?;
        Ballot::next_of(rank as u64, self.proposers.len() as u64, floor)
    }
}

fn sorted(ids: impl IntoIterator<Item = NodeId>) -> Vec<NodeId> {
    let mut ids: Vec<_> = ids.into_iter().collect();
    ids.sort_unstable();
    ids.dedup();
    ids
}

/// Reads the ids of one role. As in [`Members::new`], order and duplicates do not matter.
#[cfg(feature = "serde")]
fn deserialize<'de, D: Deserializer<'de>>(ids: D) -> Result<Vec<NodeId>, D::Error> {
    Vec::deserialize(ids).map(sorted)
}

#[cfg(test)]
mod tests {
    use super::{Members, NodeId};

    /// Otherwise two proposers whose lists differ could have one rank, and so share their ballots.
    #[test]
    fn the_order_and_the_duplicates_of_each_role_do_not_matter() {
        let members =
            Members::new([1, 0, 1].map(NodeId), [4, 2, 4, 3].map(NodeId), [6, 5, 6].map(NodeId));
        assert_eq!(members.proposers(), [0, 1].map(NodeId));
        assert_eq!(members.acceptors(), [2, 3, 4].map(NodeId));
        assert_eq!(members.learners(), [5, 6].map(NodeId));
    }

    #[test]
    fn two_quorums_always_meet() {
        for nodes in 0..9 {
            let members = Members::all_roles(nodes);
            let least = (0..=nodes as usize).find(|&count| members.is_quorum(count));
            assert_eq!(least.is_none(), nodes == 0);
            assert!(least.is_none_or(|least| 2 * least > nodes as usize));
        }
    }
}
