//! The model of the ring as one key sees it.
//!
//! Jump hash and rendezvous hashing have no circle. But each key ranks the nodes in an order that
//! does not depend on the members, and belongs to the first member. That is a ring on which the key
//! is at slot 0, and the slots of the points are their ranks. The model explores every assignment
//! of slots, so its rules of minimal movement hold for each key.

use bisim_models::common::Spec as _;
use bisim_models::hash_ring::ring::{Action, HashRing, State};

use super::ALLOWED;
use crate::report::{brief, to_value};
use crate::sequences::Failed;

/// The position of the single key on the model's ring.
pub(super) const KEY: u64 = 0;

/// A ring with one point for each unit of weight.
pub(super) struct OneKey {
    model: HashRing,
    pub(super) state: State,
}

impl OneKey {
    /// Creates an empty ring. `ranks` lists each node's rank at each weight, grouped by node.
    pub(super) fn new(heaviest: u8, ranks: Vec<u64>) -> Self {
        let model = HashRing::of(0, 1, vec![heaviest; ranks.len() / usize::from(heaviest)]);
        Self { state: model.empty(ranks.into()), model }
    }

    /// The action that gives a node a weight or removes it, unless nothing would change.
    pub(super) fn change(&self, node: u8, weight: Option<u8>) -> Option<Action> {
        match (self.state.weights[usize::from(node)], weight) {
            (before, _) if before == weight => None,
            (None, Some(weight)) => Some(Action::AddNode { node, weight }),
            (Some(_), Some(weight)) => Some(Action::Reweigh { node, weight }),
            (_, None) => Some(Action::RemoveNode { node }),
        }
    }

    /// Takes `actions` in order, and returns the index of each one's kind. Fails at a disabled one.
    pub(super) fn take(
        &mut self,
        actions: impl IntoIterator<Item = Action>,
    ) -> Result<Vec<usize>, Failed> {
        let step = |action| {
            self.state = self.model.step(&self.state, &action).map_err(|why| Failed {
                check: ALLOWED,
                why: format!("{}: {why}", brief(&to_value(&action))),
            })?;
            Ok(HashRing::class_of(&action))
        };
        actions.into_iter().map(step).collect()
    }
}
