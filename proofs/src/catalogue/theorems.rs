//! The safety theorems of the targets, and the checks that link each to its model and its code.
//!
//! A theorem is about a specification in first-order logic, which `bisim-prover` proves for any
//! number of nodes and steps. A *tie* is a bounded check, without a solver, that the specification
//! simulates the model: it executes the specification's transitions for each step of the model, and
//! compares the two states. See `docs/proofs.md`.

use super::entries;
pub use crate::shared::ties::{Divergence, Specification, Theorem, TieReport};

/// Returns the theorem of each target that has one, in the order of `bisim list`.
pub fn theorems() -> Vec<Theorem> {
    entries().filter_map(|entry| entry.theorem).map(|theorem| theorem()).collect()
}
