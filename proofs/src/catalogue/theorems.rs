//! The theorems of the targets, and the ties of their specifications to models and code.
//!
//! A theorem is about a specification in first-order logic, which `bisim-prover` proves for sorts
//! of any size. A *tie* is a bounded simulation check that needs no solver: a state of the
//! specification, the *shadow*, follows each step of the model by the transitions that the step
//! names. See `docs/proofs.md`.

use super::entries;
pub use crate::shared::ties::{Divergence, Specification, Theorem, TieReport};

/// The theorems of all targets that have one, in reading order.
pub fn theorems() -> Vec<Theorem> {
    entries().filter_map(|entry| entry.theorem).map(|theorem| theorem()).collect()
}
