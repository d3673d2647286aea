//! Decides Stateright's `eventually` properties without a graph, if the model is simple enough.
//!
//! Such a property is violated by a dead end or a cycle on which its goal is false. Every cycle has
//! a step that does not lead to the next level of a breadth-first search. So the property holds if
//! its goal is true in each dead end, and after each step of that kind.
//!
//! A search checks this as it goes, and only counts the edges. At the first state that fails the
//! check or lies outside the boundary, it gives up, and begins again with a recording.

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::Relaxed};

/// Stands for the fingerprint of a state outside the boundary. No fingerprint is 0.
pub(crate) const OUTSIDE: u64 = 0;

/// The state that all workers share while they check `eventually` properties without a graph.
#[derive(Default)]
pub(crate) struct Shortcut {
    has_failed: AtomicBool,
    /// The number of edges that a graph would have. Each worker adds its count when it finishes.
    edges: AtomicU64,
}

impl Shortcut {
    /// Gives up deciding the properties without a graph. This ends the current search, so that a
    /// search that records a graph can start.
    pub(crate) fn fail(&self) {
        self.has_failed.store(true, Relaxed);
    }

    #[inline]
    pub(crate) fn has_failed(&self) -> bool {
        self.has_failed.load(Relaxed)
    }

    /// Checks one state, and calls `fail` if it is a dead end that misses a goal or if it has a
    /// successor outside the boundary. `has_goals` says whether all goals hold in the state, and
    /// `targets` has the fingerprints of its successors, without self-loops. Returns the number of
    /// distinct successors, and leaves `targets` empty.
    pub(super) fn check(&self, has_goals: bool, targets: &mut Vec<u64>) -> u64 {
        if targets.is_empty() && !has_goals || targets.contains(&OUTSIDE) {
            self.fail();
        }
        targets.sort_unstable();
        targets.dedup();
        targets.drain(..).count() as u64
    }

    pub(super) fn add_edges(&self, edges: u64) {
        self.edges.fetch_add(edges, Relaxed);
    }

    pub(super) fn edges(&self) -> u64 {
        self.edges.load(Relaxed)
    }
}
