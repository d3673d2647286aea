//! The memory of a search: visited states, their parents, and the states that wait to be explored.
//!
//! A process keeps the fingerprint of each visited state and of its parent, but the states
//! themselves for two levels at most. It rebuilds a path by running the model along the
//! fingerprints. For wide levels, a [`tree`] takes the place of both parents and states.

pub(super) mod parents;
pub(super) mod queues;
pub(super) mod recent;
mod table;
pub(super) mod tree;
pub(super) mod visited;
