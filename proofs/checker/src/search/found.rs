//! The results of one worker: its counts, and the states that decide properties.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::model::fault::Fault;
use crate::search::store::parents::Parents;
use crate::search::store::tree::Generation;

/// A state, given by its depth and fingerprint, such as the last state of a counterexample.
///
/// If several states of equal depth decide a property, a single or depth-first worker keeps the
/// first that it finds. Several breadth-first workers keep the smallest fingerprint, so that the
/// choice does not depend on thread timing.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct End {
    pub(crate) depth: u32,
    pub(crate) fingerprint: u64,
}

/// The last step of a path that decides a step property. Within a level, a worker keeps the
/// smallest such step, so that the choice does not depend on the order of exploration.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct StepEnd {
    /// The state before the step.
    pub(crate) from: End,
    /// The fingerprint of the state after it.
    pub(crate) to: u64,
}

/// The type-erased results of one worker: its counts, and the states that decide properties.
#[derive(Default, Serialize, Deserialize)]
pub(crate) struct Found {
    /// The number of initial states. Only the first worker counts them.
    pub(crate) initial: u64,
    /// The number of distinct states within the boundary that this worker was the first to visit.
    pub(crate) distinct: u64,
    /// The greatest depth of the states that `distinct` counts.
    pub(crate) depth: u32,
    /// For each class of actions, the number of steps that this worker has taken.
    pub(crate) taken: Vec<u64>,
    /// For each class of actions, the number of steps in `taken` that are known to leave the
    /// boundary.
    pub(crate) left_boundary: Vec<u64>,
    /// The parents of the states in this worker's shard of the visited set.
    #[serde(skip)]
    pub(crate) parents: Parents,
    /// This worker's part of the search tree, which has the parents of the states that the search
    /// recomputes instead of storing.
    #[serde(skip)]
    pub(crate) generations: Vec<Arc<Generation>>,
    /// In a depth-first search, the fingerprints on the path to each state of `all_ends`.
    #[serde(skip)]
    pub(crate) paths: Vec<(End, Vec<u64>)>,
    /// For each state property, the shallowest state in which this worker has decided it, if any.
    pub(crate) ends: Vec<Option<End>>,
    /// For each step property, the shallowest step by which this worker has decided it, if any.
    pub(crate) step_ends: Vec<Option<StepEnd>>,
    /// A deadlock that this worker has found, if any. In a breadth-first search, it is a shallowest
    /// one among the worker's states.
    pub(crate) deadlock: Option<End>,
    /// The worker's first fault, with the state in which it occurred, if that is known. The first
    /// worker's entry also takes a hash collision or nondeterminism that is reported after the
    /// search.
    pub(crate) fault: Option<(Option<End>, Fault)>,
}

impl Found {
    /// The states to which the outcome needs a path.
    pub(crate) fn all_ends(&self) -> impl Iterator<Item = End> {
        let of_steps = self.step_ends.iter().flatten().map(|step| step.from);
        let of_fault = self.fault.as_ref().and_then(|(end, _)| *end);
        self.ends.iter().flatten().copied().chain(of_steps).chain(self.deadlock).chain(of_fault)
    }

    /// Returns a copy without the parents and paths, to send to another process.
    pub(crate) fn without_parents(&self) -> Self {
        let (taken, ends, step_ends) =
            (self.taken.clone(), self.ends.clone(), self.step_ends.clone());
        Self {
            parents: Parents::default(),
            generations: Vec::new(),
            paths: Vec::new(),
            taken,
            left_boundary: self.left_boundary.clone(),
            ends,
            step_ends,
            fault: self.fault.clone(),
            ..*self
        }
    }
}
