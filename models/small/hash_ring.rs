//! A model of a consistent hash ring: which node owns a key, while nodes join and leave.
//!
//! The idea is from Karger et al., "Consistent Hashing and Random Trees" (1997). The model assumes
//! nothing about the hash function. Each placement of the points is an initial state, so the search
//! meets every collision.
//!
//! Left out: the sorted ring, because distance alone defines the owner. The paper's balance, spread
//! and load are left out too, because they hold only with high probability over the hash function.

use stateright::{Model, Property};

/// The number of a node, from 0. The numbers are in the order of the nodes' names.
pub type Id = usize;
/// A position on the circle, from 0. The model knows a key only by its position.
pub type Position = u64;

/// The sizes of a ring.
#[derive(Clone, Copy, Debug)]
pub struct HashRing {
    pub nodes: usize,
    /// The most points of one node.
    pub max_points: usize,
    /// The number of positions on the circle.
    pub circle: Position,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct State {
    /// For each node, the position of each point that it can have. No action changes these: a
    /// node's points depend only on its name.
    pub positions: Vec<Vec<Position>>,
    /// For each node, how many of those points are on the ring.
    pub points: Vec<usize>,
}

/// Gives a node a new number of points. From 0 it joins, and with 0 it leaves.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Resize {
    pub node: Id,
    pub points: usize,
}

impl Model for HashRing {
    type State = State;
    type Action = Resize;

    /// Returns an empty ring for each way in which a hash function can place the points.
    fn init_states(&self) -> Vec<State> {
        let mut placements: Vec<Vec<Position>> = vec![Vec::new()];
        for _ in 0..self.nodes * self.max_points {
            let extend =
                |start: Vec<_>| (0..self.circle).map(move |at| [&start[..], &[at]].concat());
            placements = placements.into_iter().flat_map(extend).collect();
        }
        placements.iter().map(|placement| self.empty_ring(placement)).collect()
    }

    fn actions(&self, _: &State, actions: &mut Vec<Resize>) {
        for node in 0..self.nodes {
            actions.extend((0..=self.max_points).map(|points| Resize { node, points }));
        }
    }

    fn next_state(&self, state: &State, Resize { node, points }: Resize) -> Option<State> {
        // Add or remove only the node's own points.
        let mut next = state.clone();
        next.points[node] = points;
        Some(next)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![
            Property::always("a member owns each key", |ring: &Self, state: &State| {
                (0..ring.circle).all(|key| match ring.owner(state, key) {
                    Some(owner) => state.points[owner] > 0,
                    None => state.ring().next().is_none(),
                })
            }),
            Property::always(
                "a key on a point goes to a node there",
                |ring: &Self, state: &State| {
                    state.ring().all(|(key, _)| {
                        state
                            .ring()
                            .any(|(at, node)| at == key && ring.owner(state, key) == Some(node))
                    })
                },
            ),
            // This is the consistency in the name, which Karger et al. call monotonicity.
            Property::always("a change moves only its own node's keys", |ring: &Self, state| {
                ring.next_steps(state).iter().all(|(change, next)| {
                    (0..ring.circle).all(|key| {
                        let (old, new) = (ring.owner(state, key), ring.owner(next, key));
                        // A node that grows only gains keys, and one that shrinks only loses keys.
                        let grows = change.points > state.points[change.node];
                        old == new || Some(change.node) == if grows { new } else { old }
                    })
                })
            }),
            // So two processes that know the same members agree on each owner.
            Property::always("the order of joining does not matter", |ring: &Self, state| {
                ring.rebuild(state).is_some_and(|other| {
                    (0..ring.circle).all(|key| ring.owner(state, key) == ring.owner(&other, key))
                })
            }),
            // The number of points is a node's weight, which decides its share of the keys.
            Property::always("a node gets the points that it asks for", |ring: &Self, state| {
                ring.next_steps(state).iter().all(|(change, next)| {
                    next.ring().filter(|&(_, node)| node == change.node).count() == change.points
                })
            }),
            Property::sometimes("two nodes collide", |_, state: &State| state.has_collision()),
        ]
    }
}

impl HashRing {
    /// Returns the node that owns a key, or `None` if the ring is empty.
    ///
    /// A key belongs to the nearest point clockwise, which may be at the key's own position. If two
    /// points collide, the smaller node wins.
    pub fn owner(&self, state: &State, key: Position) -> Option<Id> {
        let distance = |position| (position + self.circle - key) % self.circle;
        let nearest = state.ring().min_by_key(|&(position, node)| (distance(position), node));
        nearest.map(|(_, node)| node)
    }

    /// Returns a ring that no node has ever joined. `placement` has the positions, node by node.
    fn empty_ring(&self, placement: &[Position]) -> State {
        State {
            positions: placement.chunks(self.max_points).map(Vec::from).collect(),
            points: vec![0; self.nodes],
        }
    }

    /// Returns the ring of a new process, which adds the same members in the order of their ids.
    fn rebuild(&self, state: &State) -> Option<State> {
        let mut next = self.empty_ring(&state.positions.concat());
        for node in (0..self.nodes).filter(|&node| state.points[node] > 0) {
            next = self.next_state(&next, Resize { node, points: state.points[node] })?;
        }
        Some(next)
    }
}

impl State {
    /// Returns the position and the node of each point on the ring, in no particular order.
    pub fn ring(&self) -> impl Iterator<Item = (Position, Id)> {
        self.positions.iter().enumerate().flat_map(|(node, positions)| {
            positions[..self.points[node]].iter().map(move |&position| (position, node))
        })
    }

    /// Returns whether two nodes have a point at the same position.
    pub fn has_collision(&self) -> bool {
        self.ring().any(|(at, node)| self.ring().any(|other| other.0 == at && other.1 != node))
    }
}
