//! The one-file hash ring beside the model `hash-ring`.
//!
//! A change of a node is `AddNode`, `Reweigh` or `RemoveNode`, and a look-up is `LookUp`. One unit
//! of the model's weight is one point. After a change, the ring must have the model's points.

use std::fmt;
use std::rc::Rc;

use bisim_models::common::Spec;
use bisim_models::hash_ring::ring::{self, Action, HashRing, State};

use crate::cluster::check_step;

const NEXT_POINT: &str = "A key belongs to the next point";
const OWN_POINTS: &str = "A node's points depend only on its name";
const REMOVE: &str = "Remove only the node's own points";
const TIES: &str = "Break ties by name";

/// A ring under test. [`new_ring!`](crate::new_ring) implements this for a file.
pub trait Subject {
    /// Calls `insert`.
    fn insert(&mut self, node: &str, points: u32);
    /// Calls `remove`.
    fn remove(&mut self, node: &str);
    /// Calls `owner`.
    fn owner(&self, key: &[u8]) -> Option<&str>;
    /// Calls `points`.
    fn points(&self) -> Vec<(u64, &str)>;
}

/// A hash function.
pub type Hash = Rc<dyn Fn(&[u8]) -> u64>;

/// A function that creates an empty ring.
pub type New = fn(Hash) -> Box<dyn Subject>;

/// Returns the [`New`] of the ring in a module: the file, or an edited copy.
#[macro_export]
macro_rules! new_ring {
    ($file:ident) => {{
        struct Adapter<H>($file::Ring<H>);
        impl<H: Fn(&[u8]) -> u64> $crate::hash_ring::Subject for Adapter<H> {
            fn insert(&mut self, node: &str, points: u32) {
                self.0.insert(node, points);
            }
            fn remove(&mut self, node: &str) {
                self.0.remove(node);
            }
            fn owner(&self, key: &[u8]) -> Option<&str> {
                self.0.owner(key)
            }
            fn points(&self) -> Vec<(u64, &str)> {
                self.0.points().collect()
            }
        }
        let new: $crate::hash_ring::New =
            |hash| Box::new(Adapter($file::Ring::new(move |bytes: &[u8]| hash(bytes))));
        new
    }};
}

/// A call of the ring. A node is an index into the names of the [`Mapping`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Event {
    /// Calls `insert`.
    Insert {
        /// The node.
        node: u8,
        /// Its number of points.
        points: u8,
    },
    /// Calls `remove`.
    Remove {
        /// The node.
        node: u8,
    },
    /// Calls `owner`.
    LookUp {
        /// The key.
        key: String,
    },
}

/// A difference between the ring and the model.
#[derive(Clone, Debug)]
pub struct Divergence {
    /// The difference, as a sentence.
    pub why: String,
    /// The title of the broken rule in the book.
    pub rule: &'static str,
}

impl fmt::Display for Divergence {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}\nbroken rule: {}", self.why, self.rule)
    }
}

/// Returns the bytes whose hash is the position of a node's point with this index.
pub fn label(name: &str, index: u8) -> Vec<u8> {
    [name.as_bytes(), &u32::from(index).to_le_bytes()].concat()
}

/// A ring, and the names of the model's nodes.
pub struct Mapping {
    /// The ring.
    pub ring: Box<dyn Subject>,
    hash: Hash,
    /// Sorted, because the model breaks ties by the index of a node.
    names: &'static [&'static str],
}

impl Mapping {
    /// Creates an empty ring for nodes with these names.
    ///
    /// # Panics
    /// If the names are not sorted.
    pub fn new(new: New, hash: Hash, names: &'static [&'static str]) -> Self {
        assert!(names.is_sorted(), "the names of the nodes must be sorted");
        Self { ring: new(Rc::clone(&hash)), hash, names }
    }

    /// Returns a model that allows each node up to `max_points` points, and its initial state.
    /// The model can count 255 points in all.
    pub fn model(&self, max_points: u8) -> (HashRing, State) {
        let model = HashRing::of(0, 1, vec![max_points; self.names.len()]);
        let labels = self.names.iter().flat_map(|name| (0..max_points).map(|at| label(name, at)));
        let state = model.empty(labels.map(|label| (self.hash)(&label)).collect());
        (model, state)
    }

    /// Makes a call. Returns the model's action in `state`, or `None` if nothing is to change.
    pub fn call(&mut self, event: &Event, state: &State) -> Option<Action> {
        match *event {
            Event::Insert { node, points } => {
                self.ring.insert(self.name(node), points.into());
                match state.weights[usize::from(node)] {
                    None if points == 0 => None,
                    Some(_) if points == 0 => Some(Action::RemoveNode { node }),
                    None => Some(Action::AddNode { node, weight: points }),
                    Some(old) => {
                        (old != points).then_some(Action::Reweigh { node, weight: points })
                    }
                }
            }
            Event::Remove { node } => {
                self.ring.remove(self.name(node));
                state.weights[usize::from(node)].map(|_| Action::RemoveNode { node })
            }
            Event::LookUp { ref key } => {
                // An unknown name becomes a node that the model does not have.
                let index = |owner| self.names.iter().take_while(|name| **name != owner).count();
                let node = self.ring.owner(key.as_bytes()).map(|owner| index(owner) as u8);
                Some(Action::LookUp { key: (self.hash)(key.as_bytes()), node })
            }
        }
    }

    /// Makes a call, and compares the ring with the model. Returns the model's action, if there is
    /// one, and its next state.
    ///
    /// # Errors
    /// If the ring gives another answer than the model, or has other points afterwards, or if the
    /// step violates an invariant of steps.
    pub fn step(
        &mut self,
        event: &Event,
        model: &HashRing,
        state: &State,
    ) -> Result<(Option<Action>, State), Divergence> {
        let action = self.call(event, state);
        let next = match &action {
            Some(action) => model.step(state, action).map_err(|why| match *action {
                Action::LookUp { key, .. } => self.wrong_owner(state, key),
                _ => Divergence {
                    why: format!("the model refuses {action:?}: {why}"),
                    rule: OWN_POINTS,
                },
            })?,
            None => state.clone(),
        };
        self.compare_points(event, &next)?;
        if let Some(action) = &action {
            check_step(model, state, action, &next)
                .map_err(|why| Divergence { why, rule: NEXT_POINT })?;
        }
        Ok((action, next))
    }

    /// Describes an event that has just happened.
    pub fn describe(&self, event: &Event) -> String {
        match *event {
            Event::Insert { node, points } => {
                let name = self.name(node);
                let positions: Vec<_> =
                    (0..points).map(|at| (self.hash)(&label(name, at))).collect();
                format!("node {name} is inserted, and its points hash to {positions:?}")
            }
            Event::Remove { node } => format!("node {} is removed", self.name(node)),
            Event::LookUp { ref key } => {
                let (position, owner) =
                    ((self.hash)(key.as_bytes()), self.ring.owner(key.as_bytes()));
                format!("a key that hashes to {position} goes to {}", owner_in_words(owner))
            }
        }
    }

    fn name(&self, node: u8) -> &'static str {
        self.names[usize::from(node)]
    }

    fn wrong_owner(&self, state: &State, key: u64) -> Divergence {
        let due = owner_in_words(ring::owner(&state.ring, key).map(|node| self.name(node)));
        let why = format!("the model gives the key to {due}");
        Divergence { why, rule: NEXT_POINT }
    }

    fn compare_points(&self, event: &Event, state: &State) -> Result<(), Divergence> {
        // The model keeps two points of one node apart even if they collide.
        let mut due: Vec<_> = state.ring.iter().map(|it| (it.slot, self.name(it.node))).collect();
        due.dedup();
        let found = self.ring.points();
        if found == due {
            return Ok(());
        }
        let positions = |points: &[(u64, &str)]| {
            let mut positions: Vec<_> = points.iter().map(|(position, _)| *position).collect();
            positions.dedup();
            positions
        };
        let has_lost_another =
            |node| due.iter().any(|point| point.1 != self.name(node) && !found.contains(point));
        let rule = match *event {
            Event::Insert { .. } if positions(&found) == positions(&due) => TIES,
            Event::Insert { node, .. } if !has_lost_another(node) => OWN_POINTS,
            _ => REMOVE,
        };
        let why = format!("the ring has the points {found:?}, but the model has {due:?}");
        Err(Divergence { why, rule })
    }
}

fn owner_in_words(owner: Option<&str>) -> String {
    owner.map_or_else(|| "no node".to_owned(), |name| format!("node {name}"))
}
