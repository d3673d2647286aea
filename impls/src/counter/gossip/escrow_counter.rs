//! The counter that never falls below 0.

use alloc::collections::BTreeMap;

#[cfg(feature = "serde")]
use serde::{Deserialize, Serialize};

use super::{Counter, GCounter, Refused, Update};
use crate::protocol::NodeId;

/// A counter CRDT that never falls below 0 at any node, if the nodes exchange whole replicas
/// (O'Neil 1986; Balegas et al. 2015, figure 2).
///
/// A node that adds 5 gains 5 *rights*, which it can spend or transfer to other nodes. A decrement
/// by `n` spends `n` of the node's own rights. So nodes decrement without coordination, and the
/// total of all decrements never exceeds the total of all increments.
///
/// # Deltas need causal order
///
/// Whole replicas, which a [`Replica`](super::Replica) sends, may be merged in any order. If you
/// send the deltas of [`update`](Counter::update) instead, merge each one after all updates that
/// its node had seen. Otherwise a decrement can overtake the increment that allowed it, and the
/// value can be negative until that increment arrives:
///
/// ```
/// use bisim::counter::gossip::{Counter, EscrowCounter, Update};
/// use bisim::protocol::NodeId;
///
/// let (mut a, mut b) = (EscrowCounter::default(), EscrowCounter::default());
/// let increment = a.update(NodeId(0), Update::Increment(5))?;
/// a.merge(&increment);
/// b.merge(&a.update(NodeId(0), Update::Decrement(5))?);
/// assert_eq!(b.value(), -5);
/// b.merge(&increment);
/// assert_eq!(b.value(), 0);
/// # Ok::<(), bisim::counter::gossip::Refused>(())
/// ```
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
pub struct EscrowCounter {
    /// `R[i][j]`: the rights that node `i` has transferred to node `j`. `R[i][i]` holds the rights
    /// that `i` has created by incrementing.
    r: BTreeMap<NodeId, GCounter>,
    /// `U[i]`: the rights that node `i` has spent on decrements.
    u: GCounter,
}

impl EscrowCounter {
    /// Returns the total rights that `from` has transferred to `to`. If they are the same node,
    /// returns the rights that it has created by incrementing.
    pub fn transferred(&self, from: NodeId, to: NodeId) -> u64 {
        self.r.get(&from).map_or(0, |row| row.count(to))
    }

    /// Returns the total rights that `node` has spent on decrements.
    pub fn used(&self, node: NodeId) -> u64 {
        self.u.count(node)
    }

    /// Returns the rights that `node` still holds, according to this replica.
    ///
    /// # Examples
    /// ```
    /// use bisim::counter::gossip::{Counter, EscrowCounter, Refused, Update};
    /// use bisim::protocol::NodeId;
    ///
    /// let (depot, shop) = (NodeId(0), NodeId(1));
    /// let mut stock = EscrowCounter::default();
    /// stock.merge(&stock.update(depot, Update::Increment(5))?);
    /// stock.merge(&stock.update(depot, Update::Transfer { to: shop, amount: 2 })?);
    /// assert_eq!((stock.value(), stock.rights(shop)), (5, 2));
    /// assert_eq!(stock.update(shop, Update::Decrement(3)), Err(Refused::Rights));
    /// # Ok::<(), Refused>(())
    /// ```
    pub fn rights(&self, node: NodeId) -> i128 {
        let made = self.transferred(node, node);
        let made_or_got = self.r.values().map(|row| i128::from(row.count(node))).sum::<i128>();
        let passed_on = self.r.get(&node).map_or(0, GCounter::value) - i128::from(made);
        made_or_got - passed_on - i128::from(self.used(node))
    }

    /// Returns the delta that increases `R[from][to]` by `amount`, as a counter to merge.
    fn raise(&self, from: NodeId, to: NodeId, amount: u64) -> Result<Self, Refused> {
        let none = GCounter::default();
        let row = self.r.get(&from).unwrap_or(&none).adding(to, amount)?;
        let row = (row != none).then_some((from, row));
        Ok(Self { r: row.into_iter().collect(), u: none })
    }

    fn spending(&self, node: NodeId, amount: u64) -> Result<(), Refused> {
        if self.rights(node) < i128::from(amount) { Err(Refused::Rights) } else { Ok(()) }
    }
}

impl Counter for EscrowCounter {
    fn update(&self, node: NodeId, update: Update) -> Result<Self, Refused> {
        match update {
            Update::Increment(amount) => self.raise(node, node, amount),
            Update::Decrement(amount) => {
                self.spending(node, amount)?;
                Ok(Self { r: BTreeMap::new(), u: self.u.adding(node, amount)? })
            }
            // A transfer to the node itself changes nothing.
            Update::Transfer { to, .. } if to == node => Ok(Self::default()),
            Update::Transfer { to, amount } => {
                self.spending(node, amount)?;
                self.raise(node, to, amount)
            }
        }
    }

    fn merge(&mut self, other: &Self) -> bool {
        let rows = other.r.iter();
        let is_new = rows.fold(false, |is_new, (node, row)| {
            self.r.entry(*node).or_default().merge(row) | is_new
        });
        self.u.merge(&other.u) | is_new
    }

    fn value(&self) -> i128 {
        let made = self.r.keys().map(|node| i128::from(self.transferred(*node, *node)));
        made.sum::<i128>() - self.u.value()
    }
}
