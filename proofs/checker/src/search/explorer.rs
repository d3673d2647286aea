//! A single-threaded breadth-first exploration that numbers a model's reachable states. The checks
//! of liveness, refinement and coverage are built on it.

use std::collections::HashMap;
use std::fmt::Debug;
use std::hash::Hash;

use stateright::Model;

use crate::{ByFingerprint, Path, fingerprint_with_sets};

/// The number of a state. States are numbered from 0, in the order in which they were found.
pub type Id = u32;

/// The visited set and the frontier of a breadth-first search. It stores the fingerprint and the
/// parent of every state, but only the frontier's states in full. [`path`](Self::path) recomputes
/// the others.
#[derive(Debug)]
pub struct Explorer<S> {
    ids: HashMap<u64, Id, ByFingerprint>,
    fingerprints: Vec<u64>,
    /// The state from which each state was found; an initial state is its own.
    parents: Vec<Id>,
    /// The states to explore next, in the order of their numbers.
    frontier: Vec<(Id, S)>,
    most: u64,
}

/// The result of looking up a state with [`Explorer::visit`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Visit {
    /// The state is new, and now has this number.
    New(Id),
    /// The state was visited before, and has this number.
    Known(Id),
    /// The state is new, but was not added because the explorer has reached its limit of states.
    Full,
}

impl<S> Explorer<S> {
    /// Creates an empty explorer that accepts at most `most` states.
    pub fn new(most: u64) -> Self {
        Self {
            ids: HashMap::default(),
            fingerprints: Vec::new(),
            parents: Vec::new(),
            frontier: Vec::new(),
            most,
        }
    }

    /// Returns the number of distinct states found so far.
    pub fn count(&self) -> usize {
        self.parents.len()
    }

    /// Stops accepting new states: from now on [`visit`](Self::visit) returns [`Visit::Full`] for
    /// them.
    pub fn close(&mut self) {
        self.most = 0;
    }

    /// Looks up a state by its fingerprint. A new state gets a number and joins the frontier.
    /// `parent` is the state from which it was reached, or `None` for an initial state.
    pub fn visit(&mut self, fingerprint: u64, state: S, parent: Option<Id>) -> Visit {
        if let Some(id) = self.id(fingerprint) {
            return Visit::Known(id);
        }
        if self.count() as u64 >= self.most {
            return Visit::Full;
        }
        let id = Id::try_from(self.count()).expect("states are numbered in 32 bits");
        self.ids.insert(fingerprint, id);
        self.fingerprints.push(fingerprint);
        self.parents.push(parent.unwrap_or(id));
        self.frontier.push((id, state));
        Visit::New(id)
    }

    /// Removes and returns the frontier: the states that were found since the last call.
    pub fn next_level(&mut self) -> Vec<(Id, S)> {
        std::mem::take(&mut self.frontier)
    }

    /// Returns the number of the state with this fingerprint, or `None` if it was not visited.
    pub fn id(&self, fingerprint: u64) -> Option<Id> {
        self.ids.get(&fingerprint).copied()
    }

    /// Returns the fingerprint of the state with the number `id`.
    pub fn fingerprint(&self, id: Id) -> u64 {
        self.fingerprints[id as usize]
    }

    /// Returns a shortest path from an initial state to the state `to`, by running `model` again
    /// along the stored parents. The states must have been visited by [`fingerprint_with_sets`].
    pub fn path<M: Model<State = S>>(&self, model: &M, to: Id) -> Path<S, M::Action>
    where
        S: Debug + Hash,
        M::Action: Clone,
    {
        walk(model, self.ancestors(to), &fingerprint_with_sets)
    }

    /// Returns the fingerprints on a shortest path from an initial state to the state `to`.
    pub(crate) fn ancestors(&self, to: Id) -> Vec<u64> {
        let mut ids = vec![to];
        while let Some(&id) = ids.last()
            && self.parents[id as usize] != id
        {
            ids.push(self.parents[id as usize]);
        }
        ids.iter().rev().map(|&id| self.fingerprint(id)).collect()
    }
}

/// Rebuilds a path of `model` from the fingerprints of its states. `along` lists them, starting
/// with an initial state, and `key` computes the fingerprint of a state.
///
/// # Panics
/// If the model has no such path.
pub fn walk<M>(
    model: &M,
    along: impl IntoIterator<Item = u64>,
    key: &dyn Fn(&M::State) -> u64,
) -> Path<M::State, M::Action>
where
    M: Model<State: Hash, Action: Clone>,
{
    try_walk(model, model.init_states(), along, key).unwrap_or_else(|part| {
        let steps = part.map_or(0, |part| part.steps.len());
        panic!("the model is not deterministic: it repeats only {steps} steps of an earlier path")
    })
}

type PathOf<M> = Path<<M as Model>::State, <M as Model>::Action>;

/// Like [`walk`], but does not panic if the model has no such path. The error is the prefix that
/// the model can take, or `None` if `initial` lacks the first state.
pub(crate) fn try_walk<M>(
    model: &M,
    initial: impl IntoIterator<Item = M::State>,
    along: impl IntoIterator<Item = u64>,
    key: &dyn Fn(&M::State) -> u64,
) -> Result<PathOf<M>, Option<PathOf<M>>>
where
    M: Model<State: Hash, Action: Clone>,
{
    let mut along = along.into_iter();
    let first = along.next().expect("a path has a state");
    let initial = initial.into_iter().find(|state| key(state) == first).ok_or(None)?;
    let mut path = Path { initial, steps: Vec::new() };
    for to in along {
        match step_to(model, path.last(), to, key, |_, _| true) {
            Some(step) => path.steps.push(step),
            None => return Err(Some(path)),
        }
    }
    Ok(path)
}

/// Returns the first action, with its next state, that leads from `from` to a state whose `key` is
/// `to` and that `accept` approves. Returns `None` if there is no such step.
pub fn step_to<M>(
    model: &M,
    from: &M::State,
    to: u64,
    key: &dyn Fn(&M::State) -> u64,
    mut accept: impl FnMut(&M::Action, &M::State) -> bool,
) -> Option<(M::Action, M::State)>
where
    M: Model<State: Hash, Action: Clone>,
{
    let mut actions = Vec::new();
    model.actions(from, &mut actions);
    actions.into_iter().find_map(|action| {
        let next = model.next_state(from, action.clone())?;
        (key(&next) == to && accept(&action, &next)).then_some((action, next))
    })
}
