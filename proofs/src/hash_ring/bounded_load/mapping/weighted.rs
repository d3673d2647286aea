//! Bins with weights, in lockstep with the model.
//!
//! The model cannot change the weight of a bin on the ring. So a change of weight maps to
//! `RemoveBin` and then `AddBin`. A node of weight 0 is absent from the model.

use bisim_models::common::Spec as _;
use bisim_models::hash_ring::bounded_load::{Action, BoundedLoad, Placement, State};
use proptest::prelude::{Strategy, prop_oneof};
use serde::{Deserialize, Serialize};

use super::{BOUND, Bins, PLACED, System, number};
use crate::hash_ring::bounded_load::scenarios::{self, BALLS, bin_name};
use crate::report::Reason;
use crate::sequences::{Bounds, Failed, Sequential};
use crate::shared::sentences::weighs;
use crate::threads::same;

const HEAVIEST: u8 = 3;

/// The name of the check that the code reports exactly the keys that moved in the model.
const MOVED: &str = "the moved keys are the model's";

/// An operation on the bins and on the model.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(in super::super) enum Operation {
    /// Adds a bin or changes its weight, or removes it if `weight` is `None`.
    Set {
        bin: u8,
        weight: Option<u8>,
    },
    Place(u8),
    Remove(u8),
}

/// A function from a bin's old and requested weights to the weight that it gets. Mutants vary it.
pub(in super::super) type Weighing = fn(Option<u32>, u32) -> u32;

/// The bins and their model.
pub(in super::super) struct WeightedBins {
    bins: Bins,
    weighing: Weighing,
}

impl System {
    fn set(&mut self, bin: u8, weight: Option<u8>, weighing: Weighing) {
        let name = bin_name(bin);
        let weight = |old| weight.map(|new| weighing(old, new.into()));
        match self {
            Self::Keys(keys) => match weight(keys.ring().weight(&name)) {
                Some(weight) => _ = keys.insert_node(name, weight),
                None => _ = keys.remove_node(name),
            },
            Self::Requests(requests) => {
                requests.change(|ring| match weight(ring.weight(&name)) {
                    Some(weight) => ring.insert(name, weight).is_ok(),
                    None => ring.remove(name).is_some(),
                });
            }
            Self::Mutated(_) => unreachable!("the weighted bins wrap the shipped code"),
        }
    }
}

impl WeightedBins {
    fn set(&mut self, bin: u8, weight: Option<u8>) -> Result<Vec<usize>, Failed> {
        let bins = &mut self.bins;
        let (bin, weight) = (bin % bins.bins, weight.map(|weight| weight.min(HEAVIEST)));
        bins.system.set(bin, weight, self.weighing);
        let mut actions = Vec::new();
        if bins.state.bins.contains(bin.into()) {
            actions.push(Action::RemoveBin(bin));
        }
        if let Some(weight @ 1..) = weight {
            bins.model = bins.model.clone().weighted(bin, weight);
            actions.push(Action::AddBin(bin));
        }
        for action in &actions {
            let next = bins.model.step(&bins.state, action);
            bins.state = next.expect("a bin that is there can go, and then come");
        }
        bins.compare(None)?;
        Ok(actions.iter().map(BoundedLoad::class_of).collect())
    }

    /// Compares `moved()` and `keys()` with the model. An added or removed key is not a move.
    fn moved(&self, before: &State) -> Result<(), Reason> {
        let Bins { system: System::Keys(keys), model, state, .. } = &self.bins else {
            return Ok(());
        };
        let bin = |name: Option<&String>| name.and_then(|name| number(name));
        let of = |placed: &Placement, ball: u8| placed[usize::from(ball)];
        let balls = model.in_order(state);
        let moved = keys.moved().map(|moved| (number(moved.key), bin(moved.from), bin(moved.to)));
        let stayed = balls.iter().filter(|ball| before.balls.contains((**ball).into()));
        let moves =
            stayed.map(|&ball| (Some(ball), of(&before.placed, ball), of(&state.placed, ball)));
        let moves: Vec<_> = moves.filter(|(_, from, to)| from != to).collect();
        same("the moved keys are", moved.collect(), moves)?;
        let listed: Vec<_> = keys.keys().map(|(key, node)| (number(key), bin(node))).collect();
        let placed = balls.iter().map(|&ball| (Some(ball), of(&state.placed, ball)));
        same("the keys are", listed, placed.collect())
    }
}

impl Sequential for WeightedBins {
    type Model = BoundedLoad;
    type Operation = Operation;
    type Bug = Weighing;

    const SYSTEM_NAME: &'static str = "weighted";
    const SAMPLED: &'static str =
        "2 to 5 bins of weight 0 to 3, 12 keys or requests, factor 1 to 2, up to 60 operations";
    const CHECKS: &'static [&'static str] = &[BOUND, PLACED, MOVED];

    fn bounds() -> impl Strategy<Value = Bounds> {
        scenarios::bins()
    }

    fn operations() -> impl Strategy<Value = Operation> {
        let set =
            |(bin, weight)| Operation::Set { bin, weight: (weight <= HEAVIEST).then_some(weight) };
        prop_oneof![
            3 => (0_u8..5, 0..=HEAVIEST + 1).prop_map(set),
            6 => (0..BALLS).prop_map(Operation::Place),
            3 => (0..BALLS).prop_map(Operation::Remove),
        ]
    }

    fn begin(bounds: &Bounds, bug: Option<Weighing>, only: Option<&'static str>) -> Option<Self> {
        let bins = Bins::up_to(HEAVIEST.into(), bounds, None, only)?;
        Some(Self { bins, weighing: bug.unwrap_or(|_, new| new) })
    }

    fn state(&self) -> &State {
        &self.bins.state
    }

    fn sentence(&self, operation: &Operation) -> Option<String> {
        Some(match *operation {
            Operation::Set { bin, weight } => {
                weighs("bin", bin % self.bins.bins, weight.map(|it| it.min(HEAVIEST)))
            }
            Operation::Place(ball) => format!("the caller places ball {}", ball % BALLS),
            Operation::Remove(ball) => format!("the caller removes ball {}", ball % BALLS),
        })
    }

    fn take(&mut self, operation: &Operation) -> Result<Vec<usize>, Failed> {
        let before = self.bins.state.clone();
        let classes = match *operation {
            Operation::Set { bin, weight } => self.set(bin, weight),
            Operation::Place(ball) => self.bins.take(&Action::Place(ball % BALLS)),
            Operation::Remove(ball) => self.bins.take(&Action::Remove(ball % BALLS)),
        }?;
        if self.bins.checks(MOVED) {
            self.moved(&before).map_err(|why| Failed { check: MOVED, why: why.to_string() })?;
        }
        Ok(classes)
    }
}
