//! The elements of a specification's quorum sort: all sets of nodes of one size.

use bisim_models::common::SmallSet;

pub(crate) struct Quorums(Vec<SmallSet>);

impl Quorums {
    pub(crate) fn new(nodes: usize, size: usize) -> Self {
        let masks = (0..1_usize << nodes).filter(|mask| mask.count_ones() as usize == size);
        Self(masks.map(|mask| (0..nodes).filter(|node| mask >> node & 1 == 1).collect()).collect())
    }

    pub(crate) fn majorities(nodes: usize) -> Self {
        Self::new(nodes, nodes / 2 + 1)
    }

    pub(crate) fn count(&self) -> usize {
        self.0.len()
    }

    pub(crate) fn has(&self, node: usize, quorum: usize) -> bool {
        self.0[quorum].contains(node)
    }

    /// Returns the index of the first quorum whose members all satisfy `counts`.
    pub(crate) fn of(&self, counts: &dyn Fn(usize) -> bool) -> Result<usize, String> {
        let quorum = self.0.iter().position(|quorum| quorum.iter().all(counts));
        quorum.ok_or_else(|| {
            "the step needs a quorum, but too few nodes satisfy the step's precondition".into()
        })
    }
}
