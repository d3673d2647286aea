//! Runs the bounded-load rings in lockstep with their model. Adding and removing a node (bin) are
//! `AddBin` and `RemoveBin`, and for a key or request (ball) they are `Place` and `Remove`. After
//! each operation the check compares the placement, the loads and the capacities.

mod variant;
mod weighted;

use bisim::hash_ring::{BoundedLoad, BoundedRequests, HashRing, LoadFactor, RingHash, places};
use bisim_models::common::Spec;
use bisim_models::hash_ring::bounded_load::{self, Action, Placement, State, load};
use proptest::prelude::Strategy;

use super::scenarios::{self, BALLS, ball_name, bin_name};
use crate::hash_ring::Truncated;
use crate::sequences::{Bounds, Failed, Sequential, values};
use variant::Mutated;

pub(crate) use variant::Variant;
pub(super) use weighted::{Operation, WeightedBins};

/// The name of the check that the code and the model put each ball into the same bin.
pub(super) const PLACED: &str = "the placement is the model's";
/// The name of the check that no node is assigned more than its capacity.
pub(super) const BOUND: &str = "no bin is filled over its capacity";

/// The ring under test: the library's ring for keys, its ring for requests, or a mutant.
enum System {
    Keys(BoundedLoad<String, String, Truncated>),
    Requests(Requests),
    Mutated(Mutated),
}

/// A ring that balances requests, with a record of the requests in flight.
struct Requests {
    ring: BoundedRequests<String, Truncated>,
    /// The bin that `acquire` returned for each request in flight.
    served: [Option<u8>; BALLS as usize],
}

/// A bounded-load hash ring under test, paired with its model. As in the paper, nodes are called
/// bins, and keys or requests are called balls.
pub(crate) struct Bins {
    system: System,
    /// The maximum number of bins.
    bins: u8,
    /// Whether the ring places requests, which never move, instead of keys.
    requests: bool,
    model: bounded_load::BoundedLoad,
    state: State,
    only: Option<&'static str>,
}

/// Describes a ball's bin for an error message.
fn place(bin: Option<u8>) -> String {
    bin.map_or("nowhere".to_owned(), |bin| format!("in bin {bin}"))
}

fn number(name: &str) -> Option<u8> {
    name.rsplit_once(' ')?.1.parse().ok()
}

impl Requests {
    /// Takes an action. Returns whether it has changed anything.
    fn take(&mut self, action: Action) -> bool {
        match action {
            Action::AddBin(bin) => self.change(|ring| ring.insert(bin_name(bin), 1) == Ok(None)),
            Action::RemoveBin(bin) => self.change(|ring| ring.remove(bin_name(bin)).is_some()),
            Action::Place(ball) => {
                let served = &mut self.served[usize::from(ball)];
                let begins = served.is_none();
                if begins {
                    *served = self.ring.acquire(ball_name(ball)).and_then(|bin| number(&bin));
                }
                begins && served.is_some()
            }
            Action::Remove(ball) => {
                let served = self.served[usize::from(ball)].take();
                served.is_some_and(|bin| self.ring.release(bin_name(bin)))
            }
        }
    }

    fn change(&mut self, change: impl FnOnce(&mut HashRing<String, Truncated>) -> bool) -> bool {
        let mut ring = self.ring.ring().clone();
        let changes = change(&mut ring);
        self.ring.set_ring(ring);
        changes
    }
}

impl System {
    /// Takes an action. Returns whether the implementation reports a change.
    fn take(&mut self, action: Action) -> bool {
        match (self, action) {
            (Self::Keys(bins), Action::AddBin(bin)) => {
                bins.insert_node(bin_name(bin), 1) == Ok(None)
            }
            (Self::Keys(bins), Action::RemoveBin(bin)) => bins.remove_node(bin_name(bin)).is_some(),
            (Self::Keys(bins), Action::Place(ball)) => bins.insert(ball_name(ball)),
            (Self::Keys(bins), Action::Remove(ball)) => bins.remove(ball_name(ball)),
            (Self::Requests(requests), action) => requests.take(action),
            (Self::Mutated(bins), action) => bins.take(action),
        }
    }

    fn bin(&self, ball: u8) -> Option<u8> {
        let name = ball_name(ball);
        let bin = match self {
            Self::Keys(bins) => bins.node(&name),
            Self::Requests(requests) => return requests.served[usize::from(ball)],
            Self::Mutated(bins) => bins.bin(&name),
        };
        bin.and_then(|bin| number(bin))
    }

    /// Returns whether the loads and capacities that the implementation reports match the model.
    fn figures(&self, model: &bounded_load::BoundedLoad, state: &State) -> bool {
        let balls = state.balls.len();
        state.bins.iter().all(|bin| {
            let (name, held) = (bin_name(bin as u8), load(&state.placed, bin as u8));
            let (load, capacity, balls) = match self {
                Self::Keys(keys) => (keys.load(&name), keys.capacity(&name), balls),
                // `BoundedRequests::capacity` already counts the next request.
                Self::Requests(Requests { ring, .. }) => {
                    (ring.load(&name), ring.capacity(&name), balls + 1)
                }
                Self::Mutated(_) => return true,
            };
            (load, capacity) == (held, model.capacity_of(bin as u8, state.bins, balls))
        })
    }
}

impl Bins {
    /// Creates an empty ring, and a model with enough points for weights up to `heaviest`.
    fn up_to(
        heaviest: u32,
        bounds: &Bounds,
        bug: Option<Variant>,
        only: Option<&'static str>,
    ) -> Option<Self> {
        let ranges = [
            ("bits", 1..=64),
            ("bins", 1..=9),
            ("virtual_nodes", 1..=32),
            ("percent", 100..=1000),
            ("requests", 0..=1),
        ];
        let [bits, bins, virtual_nodes, percent, requests] = values(bounds, ranges)?;
        let requests = requests == 1;
        let hash = Truncated::to(bits);
        let ring = HashRing::with(hash, virtual_nodes);
        let factor = LoadFactor::new(f64::from(percent) / 100.0).ok()?;
        let system = match bug {
            None if requests => System::Requests(Requests {
                ring: BoundedRequests::new(ring, factor),
                served: [None; BALLS as usize],
            }),
            None => System::Keys(BoundedLoad::new(ring, factor)),
            Some(variant) => {
                System::Mutated(Mutated::new(variant, ring, percent as usize, requests))
            }
        };
        let bin_slots = (0..bins as u8).flat_map(|bin| {
            places(&hash, bin_name(bin).as_bytes(), 0..heaviest * virtual_nodes).collect::<Vec<_>>()
        });
        let ball_slots = (0..BALLS).map(|ball| hash.hash(ball_name(ball).as_bytes()));
        let (bins, points) = (bins as u8, virtual_nodes as u8);
        let model = bounded_load::BoundedLoad::of(0, bins, points, BALLS, percent, requests);
        let state = model.empty(bin_slots.collect(), ball_slots.collect());
        Some(Self { system, bins, requests, model, state, only })
    }

    fn checks(&self, check: &str) -> bool {
        self.only.is_none_or(|only| only == check)
    }

    /// Compares the ring with the model. `new` is the ball that was just placed, if any.
    fn compare(&self, new: Option<u8>) -> Result<(), Failed> {
        let balls = 0..self.state.placed.len() as u8;
        let found: Placement = balls.map(|ball| self.system.bin(ball)).collect();
        let filled = new.and_then(|ball| self.system.bin(ball));
        for bin in self.state.bins.iter().map(|bin| bin as u8) {
            let load = load(&found, bin);
            let capacity = self.model.capacity_of(bin, self.state.bins, self.state.balls.len());
            // Requests never move, so only the bin of a new request must be within its capacity.
            let is_bounded = !self.requests || filled == Some(bin);
            if self.checks(BOUND) && is_bounded && load > capacity {
                let why = format!("bin {bin} holds {load} balls, but its capacity is {capacity}");
                return Err(Failed { check: BOUND, why });
            }
        }
        let same = found == self.state.placed && self.system.figures(&self.model, &self.state);
        if self.checks(PLACED) && !same {
            let pairs = found.iter().zip(&self.state.placed).enumerate();
            let mut others = pairs.filter(|(_, (here, there))| here != there);
            let why = match others.next() {
                Some((ball, (here, there))) => {
                    format!("ball {ball} is {}, and in the model {}", place(*here), place(*there))
                }
                None => "a bin's load or capacity differs from the model's".to_owned(),
            };
            return Err(Failed { check: PLACED, why });
        }
        Ok(())
    }
}

impl Sequential for Bins {
    type Model = bounded_load::BoundedLoad;
    type Operation = Action;
    type Bug = Variant;

    const SAMPLED: &'static str = scenarios::SAMPLED;
    const CHECKS: &'static [&'static str] = &[BOUND, PLACED];

    fn bounds() -> impl Strategy<Value = Bounds> {
        scenarios::bins()
    }

    fn operations() -> impl Strategy<Value = Action> {
        scenarios::operations()
    }

    fn begin(bounds: &Bounds, bug: Option<Variant>, only: Option<&'static str>) -> Option<Self> {
        Self::up_to(1, bounds, bug, only)
    }

    fn state(&self) -> &State {
        &self.state
    }

    /// Applies `action` to the ring and the model. The ring must report a change exactly if the
    /// model enables the action.
    fn take(&mut self, action: &Action) -> Result<Vec<usize>, Failed> {
        let action = match *action {
            Action::AddBin(bin) => Action::AddBin(bin % self.bins),
            Action::RemoveBin(bin) => Action::RemoveBin(bin % self.bins),
            of_a_ball => of_a_ball,
        };
        let changes = self.system.take(action);
        let next = self.model.step(&self.state, &action);
        if self.checks(PLACED) && changes != next.is_ok() {
            let reported = if changes { "a change" } else { "no change" };
            let why = format!("the code reports {reported} for {action:?}, unlike the model");
            return Err(Failed { check: PLACED, why });
        }
        if let Ok(next) = next {
            self.state = next;
        }
        self.compare(match action {
            Action::Place(ball) if changes => Some(ball),
            _ => None,
        })?;
        Ok(if changes { vec![bounded_load::BoundedLoad::class_of(&action)] } else { Vec::new() })
    }
}
