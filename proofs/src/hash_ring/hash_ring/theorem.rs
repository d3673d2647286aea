//! The steps of the model `hash-ring` as transitions of its specification.

use bisim_models::hash_ring::Point;
use bisim_models::hash_ring::ring::{Action, HashRing, State};
use bisim_prover::{Shadow, Specification, Universe};

use super::Ring;
use super::scenarios::HEAVIEST;
use crate::sequences::Sequential as _;
use crate::shared::ties::{Checked, Divergence, Settings, Theorem, Tie, elements, runs};

pub(super) fn theorem() -> Theorem {
    Theorem::new::<HashRing>(include_str!("specification.pyv"), run)
}

/// Runs random operations on the ring and its model, and replays the membership changes in the
/// specification. It skips lookups, because the specification cannot enumerate 64-bit keys.
fn run(spec: &Specification, seed: u64) -> Result<u64, Divergence> {
    let operations = proptest::collection::vec(Ring::operations(), 40);
    let (bounds, operations) = runs::draw(&(Ring::bounds(), operations), seed);
    let mut ring = Ring::begin(&bounds, None, None).expect("these bounds are sampled");
    let (initial, mut changes) = (ring.state().clone(), Vec::new());
    for operation in &operations {
        let before = ring.state().weights.clone();
        ring.take(operation).map_err(|failed| Divergence::of(failed.to_string()))?;
        let weights = (0..).zip(before.iter().zip(&ring.state().weights));
        let changed = weights.filter(|(_, (before, after))| before != after);
        changes.extend(changed.map(|(node, weights)| match weights {
            (None, &Some(weight)) => Action::AddNode { node, weight },
            (Some(_), &Some(weight)) => Action::Reweigh { node, weight },
            (_, None) => Action::RemoveNode { node },
        }));
    }
    let heaviest = vec![HEAVIEST; initial.weights.len()];
    runs::path(spec, &HashRing::of(1, bounds["virtual_nodes"] as u8, heaviest), initial, &changes)
}

/// The elements of the sort `point`: all points that the nodes can have, in their order.
fn points(model: &HashRing, state: &State) -> Vec<Point> {
    let points = (0..model.nodes()).flat_map(|n| model.points(state, n, model.heaviest(n)));
    let mut points: Vec<_> = points.collect();
    points.sort_unstable();
    points
}

impl Tie for HashRing {
    const WALKED: &'static [Settings] = &[&[("slots", 3), ("nodes", 3), ("virtual_nodes", 2)]];

    fn start<'a>(&self, spec: &'a Specification, state: &State) -> Result<Shadow<'a>, String> {
        let (points, per_weight) = (points(self, state), self.points(state, 0, 1).count());
        let heaviest = (0..self.nodes()).map(|node| self.heaviest(node)).max().unwrap_or(0);
        let sizes = [
            ("key", self.keys().count()),
            ("point", points.len()),
            ("node", self.nodes().into()),
            ("weight", usize::from(heaviest) + 1),
        ];
        Universe::new(spec, &sizes)?
            .order("le")?
            .order("wle")?
            .define("ahead", |[key, point]| points[point].slot >= key as u64)?
            .define("node_of", |[point]| points[point].node)?
            .define("needs", |[point]| usize::from(points[point].replica) / per_weight + 1)?
            .start()
    }

    fn label(&self, state: &State, action: &Action, _: &State, shadow: &mut Shadow<'_>) -> Checked {
        match *action {
            Action::AddNode { node, weight } | Action::Reweigh { node, weight } => {
                shadow.fire("change", elements![node, weight])
            }
            Action::RemoveNode { node } => shadow.fire("change", &[node.into(), 0]),
            Action::LookUp { key, node: Some(node) } => {
                // The model's lookup returns a node, but the specification needs its nearest point.
                let own = state.ring.iter().filter(|point| point.node == node);
                let nearest = own.min_by_key(|point| (point.slot < key, **point));
                let point = points(self, state).iter().position(|point| Some(point) == nearest);
                shadow.fire("look_up", &[key as usize, point.ok_or("the node has no point")?])
            }
            Action::LookUp { node: None, .. } => shadow.agrees("ring", |[_]| false),
            Action::PreferenceList { .. } => Ok(()),
        }
    }

    fn compare(&self, state: &State, shadow: &Shadow<'_>) -> Checked {
        let points = points(self, state);
        if !points.iter().filter(|point| state.ring.contains(point)).eq(&state.ring) {
            return Err("a point of the ring has the wrong hash value or is out of order".into());
        }
        shadow.agrees("ring", |[point]| state.ring.contains(&points[point]))?;
        shadow.agrees("weight_of", |[node]| state.weights[node].unwrap_or(0))
    }
}
