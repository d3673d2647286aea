//! Runs the one-file ring in lockstep with the hash ring's model, and compares their lookups.

use bisim::hash_ring::{RingHash as _, places};
use bisim_models::common::Spec as _;
use bisim_models::hash_ring::ring::{Action, HashRing, State};
use proptest::prelude::Strategy;

use super::super::scenarios::{HEAVIEST, Operation, sampled_bounds, sampled_operations};
use super::small_ring::Ring;
use super::{ALLOWED, PROBES, name, number};
use crate::hash_ring::Truncated;
use crate::sequences::{Bounds, Failed, Sequential, values};

type Hash = Box<dyn Fn(&[u8]) -> u64>;

/// The ring and its model.
pub(in super::super) struct Small {
    ring: Ring<Hash>,
    hash: Truncated,
    /// The points for each unit of weight.
    virtual_nodes: u32,
    model: HashRing,
    state: State,
}

impl Small {
    fn step(&mut self, action: &Action) -> Result<usize, Failed> {
        let refused = |why| Failed { check: ALLOWED, why: format!("{action:?}: {why}") };
        self.state = self.model.step(&self.state, action).map_err(refused)?;
        Ok(HashRing::class_of(action))
    }

    /// Changes a node's weight in the ring. Returns the model's action, unless nothing changes.
    fn change(&mut self, node: u8, weight: Option<u8>) -> Option<Action> {
        let node = node % self.model.nodes();
        let before = self.state.weights[usize::from(node)];
        if weight.is_none() || weight < before {
            self.ring.remove(&name(node));
        }
        self.ring.insert(&name(node), u32::from(weight.unwrap_or(0)) * self.virtual_nodes);
        match (before, weight) {
            (before, after) if before == after => None,
            (None, Some(weight)) => Some(Action::AddNode { node, weight }),
            (Some(_), Some(weight)) => Some(Action::Reweigh { node, weight }),
            (_, None) => Some(Action::RemoveNode { node }),
        }
    }

    fn look_up(&self, key: u16) -> Action {
        let key = key.to_le_bytes();
        Action::LookUp { key: self.hash.hash(&key), node: self.ring.owner(&key).and_then(number) }
    }
}

impl Sequential for Small {
    type Model = HashRing;
    type Operation = Operation;
    type Bug = ();

    const SYSTEM_NAME: &'static str = "small ring";
    const SAMPLED: &'static str = "the small ring, within the same bounds as the library's ring";
    const CHECKS: &'static [&'static str] = &[ALLOWED];

    fn has_action(class: &str) -> bool {
        class != "PreferenceList"
    }

    fn bounds() -> impl Strategy<Value = Bounds> {
        sampled_bounds()
    }

    fn operations() -> impl Strategy<Value = Operation> {
        sampled_operations()
    }

    fn begin(bounds: &Bounds, _: Option<()>, _: Option<&'static str>) -> Option<Self> {
        let ranges = [("bits", 1..=64), ("nodes", 1..=9), ("virtual_nodes", 1..=32)];
        let [bits, nodes, virtual_nodes] = values(bounds, ranges)?;
        let hash = Truncated::to(bits);
        let model = HashRing::of(0, virtual_nodes as u8, vec![HEAVIEST; nodes as usize]);
        let replicas = 0..u32::from(HEAVIEST) * virtual_nodes;
        let slots =
            |node| places(&hash, name(node).as_bytes(), replicas.clone()).collect::<Vec<_>>();
        let state = model.empty((0..nodes as u8).flat_map(slots).collect());
        let ring = Ring::new(Box::new(move |bytes: &[u8]| hash.hash(bytes)) as Hash);
        Some(Self { ring, hash, virtual_nodes, model, state })
    }

    fn state(&self) -> &State {
        &self.state
    }

    fn take(&mut self, operation: &Operation) -> Result<Vec<usize>, Failed> {
        let actions = match *operation {
            Operation::Set { node, weight } => {
                Vec::from_iter(self.change(node, Some(weight.min(HEAVIEST))))
            }
            Operation::Remove { node } => Vec::from_iter(self.change(node, None)),
            Operation::LookUp { key } | Operation::Preference { key } => vec![self.look_up(key)],
            Operation::Elsewhere | Operation::Measure => {
                (0..PROBES).map(|key| self.look_up(key)).collect()
            }
        };
        actions.iter().map(|action| self.step(action)).collect()
    }
}
