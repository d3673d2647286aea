//! The tree of the runs that a search has tried. A state may grow with the log, so the tree keeps
//! a fixed number of states, and computes the others again from an ancestor.

use std::collections::VecDeque;

use super::Steps;
use crate::{Untyped, UntypedAction};

/// The capacity of each cache of states, and the factor between the caches' spacings: 1, 32,
/// 1,024 and 32,768. A state goes into the last cache whose spacing divides its depth.
const WIDTH: usize = 32;

/// A node of the tree.
pub(super) struct Place {
    /// The number of log lines that the run up to this node has matched.
    pub(super) line: usize,
    /// `None` for an initial state.
    pub(super) edge: Option<Edge>,
    depth: usize,
}

/// An edge of the search tree: the model steps for one log line, or one step that the log omits.
pub(super) struct Edge {
    pub(super) from: usize,
    pub(super) action: UntypedAction,
    pub(super) times: u32,
}

pub(super) struct Places<'m> {
    steps: &'m dyn Steps,
    pub(super) all: Vec<Place>,
    /// The initial states, which belong to the first nodes of `all`.
    initial: Vec<Untyped>,
    /// Cache `k` has recently used states whose depth is a multiple of `WIDTH` to the power of `k`.
    caches: [VecDeque<(usize, Untyped)>; 4],
}

impl<'m> Places<'m> {
    pub(super) fn new(steps: &'m dyn Steps, initial: Vec<Untyped>) -> Self {
        let all = initial.iter().map(|_| Place { line: 0, edge: None, depth: 0 }).collect();
        Self { steps, all, initial, caches: Default::default() }
    }

    /// Adds a node and returns its index.
    pub(super) fn add(&mut self, line: usize, edge: Edge, state: Untyped) -> usize {
        let (at, depth) = (self.all.len(), self.all[edge.from].depth + 1);
        self.all.push(Place { line, edge: Some(edge), depth });
        self.remember(at, state);
        at
    }

    /// Returns the state of the node `at`, recomputing it from a cached ancestor if necessary.
    pub(super) fn state(&mut self, mut at: usize) -> Untyped {
        let mut missing = Vec::new();
        let mut state = loop {
            if let Some(state) = self.recall(at) {
                break state;
            }
            missing.push(at);
            at = self.edge(at).from;
        };
        for at in missing.into_iter().rev() {
            state = (0..self.edge(at).times).fold(state, |state, _| self.step(at, &state));
            self.remember(at, state.clone());
        }
        state
    }

    /// Returns the edge into the node `at`, which must not be initial.
    pub(super) fn edge(&self, at: usize) -> &Edge {
        self.all[at].edge.as_ref().expect("only initial places have no edge")
    }

    /// Applies the action of the edge into the node `at` to `state`, once.
    pub(super) fn step(&self, at: usize, state: &Untyped) -> Untyped {
        self.steps.step(state, &self.edge(at).action).expect("a model is deterministic")
    }

    fn cache(&mut self, at: usize) -> &mut VecDeque<(usize, Untyped)> {
        let level = self.all[at].depth.trailing_zeros() / WIDTH.ilog2();
        &mut self.caches[(level as usize).min(self.caches.len() - 1)]
    }

    fn remember(&mut self, at: usize, state: Untyped) {
        let cache = self.cache(at);
        cache.push_front((at, state));
        cache.truncate(WIDTH);
    }

    fn recall(&mut self, at: usize) -> Option<Untyped> {
        if let Some(state) = self.initial.get(at) {
            return Some(state.clone());
        }
        let cache = self.cache(at);
        let (_, state) = cache.remove(cache.iter().position(|(place, _)| *place == at)?)?;
        self.remember(at, state.clone());
        Some(state)
    }
}
