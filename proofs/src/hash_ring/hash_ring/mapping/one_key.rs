//! The model of the ring as one key sees it.
//!
//! Jump hash and rendezvous hashing have no circle. But each key ranks the nodes in an order that
//! does not depend on the members, and belongs to the first member. That is a ring on which the key
//! is at slot 0, and the slots of the points are their ranks. The model explores every assignment
//! of slots, so its rules of minimal movement hold for each key.

use bisim_models::common::{Disabled, Spec as _};
use bisim_models::hash_ring::preference;
use bisim_models::hash_ring::ring::{Action, HashRing, State, owner};

use super::ALLOWED;
use crate::report::{brief, to_value};
use crate::sequences::Failed;
use crate::shared::sentences::named;

/// The position of the single key on the model's ring.
pub(super) const KEY: u64 = 0;

/// A ring with one point for each unit of weight.
pub(super) struct OneKey {
    /// The implementation with its file, and the real key, as a failure names them.
    subject: String,
    model: HashRing,
    pub(super) state: State,
}

impl OneKey {
    /// Creates an empty ring. `ranks` lists each node's rank at each weight, grouped by node.
    pub(super) fn new(subject: String, heaviest: u8, ranks: Vec<u64>) -> Self {
        let model = HashRing::of(0, 1, vec![heaviest; ranks.len() / usize::from(heaviest)]);
        Self { subject, state: model.empty(ranks.into()), model }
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
                why: format!("{}: {}", self.subject, self.refusal(&action, why)),
            })?;
            Ok(HashRing::class_of(&action))
        };
        actions.into_iter().map(step).collect()
    }

    /// Says why the model refuses `action`. For a look-up, that is the answer of each side.
    fn refusal(&self, action: &Action, why: Disabled) -> String {
        let ring = &self.state.ring;
        let (code, model) = match action {
            Action::LookUp { node, .. } => (named("node", node), named("node", owner(ring, KEY))),
            Action::PreferenceList { nodes, .. } => {
                (named("replica", nodes), named("replica", preference(ring, KEY)))
            }
            _ => return format!("{}: {why}", brief(&to_value(action))),
        };
        format!("the key has {code} in the code, but {model} in the model")
    }
}
