//! The ring with the default hash and up to the default number of points, changed in batches. The
//! model takes one step for each node that a batch changes.

use bisim::hash_ring::{Change, HashRing, Member, Moved, RingHash as _, WyHash};
use bisim_models::common::Spec as _;
use bisim_models::hash_ring::ring::{self, Action, State, owner};
use proptest::collection::vec;
use proptest::option;
use proptest::prelude::{Strategy, prop_oneof};
use proptest::sample::select;
use serde::{Deserialize, Serialize};

use super::{ALLOWED, POINTS, name, number};
use crate::sequences::{Bounds, Failed, Sequential, bounds, values};

const NODES: u8 = 4;
/// The maximum weight. At the default number of points, weight 3 would overflow the model's `u8`.
const HEAVIEST: u8 = 2;

/// The name of the check that `diff` and `shares` agree with the model's points.
const REPORTS: &str = "the moved ranges and the shares are the model's";

/// A batch of changes. A node may occur several times.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(in super::super) enum Batch {
    /// Sets the weight of each listed node, or removes the node if its weight is `None`.
    Change(Vec<(u8, Option<u8>)>),
    /// Makes exactly these nodes the members.
    SetMembers(Vec<(u8, u8)>),
    /// Removes this node and adds one with too many points, which must change nothing.
    TooHeavy(u8),
}

/// The ring and its model.
pub(in super::super) struct Batches {
    ring: HashRing<String>,
    model: ring::HashRing,
    state: State,
}

fn same<T: PartialEq + std::fmt::Debug>(
    (check, what): (&'static str, &str),
    code: T,
    model: T,
) -> Result<(), Failed> {
    crate::threads::same(what, code, model).map_err(|why| Failed { check, why: why.to_string() })
}

fn member(node: u8, weight: u8) -> Member<String> {
    Member { name: name(node % NODES), weight: weight.into() }
}

/// Returns the model's owner of `slot`. A binary search first shortens the model's linear scan.
fn owner_at(state: &State, slot: u64) -> Option<u8> {
    let rest = &state.ring[state.ring.partition_point(|point| point.slot < slot)..];
    owner(rest, slot).or_else(|| owner(&state.ring, 0))
}

/// Returns `slots` as a fraction of the 2^64 hash values.
fn part(slots: u128) -> f64 {
    slots as f64 / 2_f64.powi(64)
}

impl Batches {
    /// Applies `batch` to the ring, and returns the weight that each node should now have.
    fn change(&mut self, batch: &Batch) -> Result<Vec<Option<u8>>, Failed> {
        let mut weights = self.state.weights.to_vec();
        let is_accepted = match batch {
            Batch::Change(changes) => self.ring.change(changes.iter().map(|&(node, weight)| {
                weights[usize::from(node % NODES)] = weight;
                let removal = || Change::Remove(name(node % NODES));
                weight.map_or_else(removal, |weight| Change::Set(member(node, weight)))
            })),
            Batch::SetMembers(members) => {
                weights.fill(None);
                self.ring.set_members(members.iter().map(|&(node, weight)| {
                    weights[usize::from(node % NODES)] = Some(weight);
                    member(node, weight)
                }))
            }
            Batch::TooHeavy(node) => self.ring.change([
                Change::Remove(name(*node)),
                Change::Set(Member { name: name(NODES), weight: u32::MAX }),
            ]),
        };
        let fits = !matches!(batch, Batch::TooHeavy(_));
        same((ALLOWED, "the ring accepts the batch:"), is_accepted.is_ok(), fits).map(|()| weights)
    }

    fn step(&mut self, action: Action) -> Result<usize, Failed> {
        let refused = |why| Failed { check: ALLOWED, why: format!("{action:?}: {why}") };
        self.state = self.model.step(&self.state, &action).map_err(refused)?;
        Ok(ring::HashRing::class_of(&action))
    }

    /// Compares the ranges that have moved since an earlier ring, and the shares of the members.
    fn reports(&self, (ring, state): &(HashRing<String>, State)) -> Result<(), Failed> {
        let slots = state.ring.iter().chain(&self.state.ring).map(|point| point.slot);
        let mut ends: Vec<_> = slots.chain([u64::MAX]).collect();
        ends.sort_unstable();
        ends.dedup();
        // Split the ring into maximal ranges that have one old owner and one new owner.
        let (mut ranges, mut widths) = (Vec::<(u64, u64, _)>::new(), [0_u128; NODES as usize]);
        for (index, &end) in ends.iter().enumerate() {
            let start = index.checked_sub(1).map_or(0, |before| ends[before] + 1);
            let owners = (owner_at(state, end), owner_at(&self.state, end));
            match ranges.last_mut() {
                Some((_, last, before)) if *before == owners => *last = end,
                _ => ranges.push((start, end, owners)),
            }
            if let Some(node) = owners.1 {
                widths[usize::from(node)] += u128::from(end - start) + 1;
            }
        }
        ranges.retain(|(.., (from, to))| from != to);
        let node = |name: Option<&String>| name.and_then(|name| number(name));
        let diff = ring.diff(&self.ring);
        let shares: Vec<_> = diff.iter().map(Moved::share).collect();
        let moved = diff.iter().map(|moved| {
            (*moved.places.start(), *moved.places.end(), (node(moved.from), node(moved.to)))
        });
        same((REPORTS, "the moved ranges are"), &moved.collect::<Vec<_>>(), &ranges)?;
        let parts = ranges.iter().map(|(start, end, _)| part(u128::from(end - start) + 1));
        same((REPORTS, "their shares are"), shares, parts.collect())?;
        same((REPORTS, "the rings are equal:"), *ring == self.ring, *state == self.state)?;
        let members = (0..NODES).filter(|node| self.state.weights[usize::from(*node)].is_some());
        let share = |node| (Some(node), part(widths[usize::from(node)]));
        let shares = self.ring.shares().into_iter().map(|(name, share)| (number(name), share));
        same((REPORTS, "the shares are"), shares.collect::<Vec<_>>(), members.map(share).collect())
    }
}

impl Sequential for Batches {
    type Model = ring::HashRing;
    type Operation = Batch;
    type Bug = ();

    const SYSTEM_NAME: &'static str = "batches";
    const SAMPLED: &'static str =
        "4 nodes of weight 0 to 2, 1 to 100 points per unit of weight, up to 60 batches of changes";
    const CHECKS: &'static [&'static str] = &[ALLOWED, POINTS, REPORTS];

    fn has_action(class: &str) -> bool {
        class != "PreferenceList"
    }

    fn bounds() -> impl Strategy<Value = Bounds> {
        let points = prop_oneof![
            19 => select(vec![1, 2, 9]),
            1 => select(vec![HashRing::<String>::VIRTUAL_NODES]),
        ];
        points.prop_map(|points| bounds([("virtual_nodes", points)]))
    }

    fn operations() -> impl Strategy<Value = Batch> {
        prop_oneof![
            6 => vec((0..NODES, option::weighted(0.7, 0..=HEAVIEST)), 0..4).prop_map(Batch::Change),
            3 => vec((0..NODES, 0..=HEAVIEST), 0..5).prop_map(Batch::SetMembers),
            1 => (0..NODES).prop_map(Batch::TooHeavy),
        ]
    }

    fn begin(bounds: &Bounds, _: Option<()>, _: Option<&'static str>) -> Option<Self> {
        let [points] = values(bounds, [("virtual_nodes", 1..=127)])?;
        let (hash, replicas) = (WyHash::default(), 0..u32::from(HEAVIEST) * points);
        let slots = (0..NODES).flat_map(|node| {
            let bytes =
                move |replica: u32| [name(node).as_bytes(), &replica.to_le_bytes()].concat();
            replicas.clone().map(move |replica| hash.hash(&bytes(replica)))
        });
        let model = ring::HashRing::of(0, points as u8, vec![HEAVIEST; NODES.into()]);
        let state = model.empty(slots.collect());
        Some(Self { ring: HashRing::with(hash, points), model, state })
    }

    fn state(&self) -> &State {
        &self.state
    }

    fn take(&mut self, batch: &Batch) -> Result<Vec<usize>, Failed> {
        // The clone shares its points with the ring, so this also tests copy-on-write.
        let (before, mut classes) = ((self.ring.clone(), self.state.clone()), Vec::new());
        for (node, weight) in (0..).zip(self.change(batch)?) {
            classes.push(self.step(match (before.1.weights[usize::from(node)], weight) {
                (old, new) if old == new => continue,
                (None, Some(weight)) => Action::AddNode { node, weight },
                (Some(_), Some(weight)) => Action::Reweigh { node, weight },
                (_, None) => Action::RemoveNode { node },
            })?);
        }
        let points = self.ring.points().map(|(slot, name, replica)| (slot, number(name), replica));
        let model = self.state.ring.iter().map(|p| (p.slot, Some(p.node), u32::from(p.replica)));
        same((POINTS, "the points are"), points.collect::<Vec<_>>(), model.collect())?;
        self.reports(&before)?;
        // Look up some points and the hashes just after them, where the owner can change.
        let slots = self.state.ring.iter().step_by(self.state.ring.len() / 4 + 1);
        let keys = slots.flat_map(|point| [point.slot, point.slot.wrapping_add(1)]);
        for key in keys.chain([0, u64::MAX]).collect::<Vec<_>>() {
            let node = self.ring.node_at(key).and_then(|name| number(name));
            classes.push(self.step(Action::LookUp { key, node })?);
        }
        Ok(classes)
    }
}
