#![doc = include_str!("README.md")]

mod escrow_counter;
mod g_counter;
mod pn_counter;
mod replica;
#[cfg(test)]
mod tests;

use core::fmt;

#[cfg(feature = "serde")]
use serde::{Deserialize, Serialize};

use crate::protocol::{Data, NodeId};

pub use escrow_counter::EscrowCounter;
pub use g_counter::GCounter;
pub use pn_counter::PnCounter;
pub use replica::{Gossip, Replica, Request, Stale, Step};

/// A state-based counter CRDT (Shapiro et al. 2011, section 2.3). Each node has a replica, and
/// updates only its own entries in it.
pub trait Counter: Data + Default {
    /// Returns the delta for `update` at `node`, without changing `self`. [Merge](Counter::merge)
    /// the delta to apply it.
    ///
    /// # Errors
    /// Returns the reason if the node refuses the update.
    fn update(&self, node: NodeId, update: Update) -> Result<Self, Refused>;

    /// Merges another replica or a delta into this one, and returns whether `self` changed. The
    /// final state does not depend on the order of merges, or on repeating one. But an
    /// [`EscrowCounter`] stays at or above 0 meanwhile only if it gets deltas in causal order.
    ///
    /// # Examples
    /// ```
    /// use bisim::counter::gossip::{Counter, PnCounter, Update};
    /// use bisim::protocol::NodeId;
    ///
    /// let (mut a, mut b) = (PnCounter::default(), PnCounter::default());
    /// a.merge(&a.update(NodeId(0), Update::Increment(5))?);
    /// b.merge(&b.update(NodeId(1), Update::Decrement(2))?);
    /// assert!(a.merge(&b));
    /// assert!(!a.merge(&b), "a duplicate changes nothing");
    /// assert_eq!((a.value(), b.value()), (3, -2));
    /// # Ok::<(), bisim::counter::gossip::Refused>(())
    /// ```
    fn merge(&mut self, other: &Self) -> bool;

    /// Returns the counter's value: the sum of all updates that this replica has seen.
    fn value(&self) -> i128;
}

/// An update to a [`Counter`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
pub enum Update {
    /// Adds this amount.
    Increment(u64),
    /// Subtracts this amount. A [`GCounter`] refuses it.
    Decrement(u64),
    /// Transfers `amount` rights to decrement to another node, without changing the value. Only an
    /// [`EscrowCounter`] supports it.
    Transfer {
        /// The node that receives the rights.
        to: NodeId,
        /// The number of rights.
        amount: u64,
    },
}

/// The reason why a node refuses an update.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
pub enum Refused {
    /// This kind of counter does not support the update.
    Unsupported,
    /// One of this node's counts would exceed 2^64 - 1.
    Overflow,
    /// The node has too few rights. Other nodes may have more.
    Rights,
}

impl fmt::Display for Refused {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Unsupported => "this kind of counter has no such update",
            Self::Overflow => "the count would pass 2^64 - 1",
            Self::Rights => "the node does not have the rights",
        })
    }
}

impl core::error::Error for Refused {}
