//! The choice of a search.

use serde::{Deserialize, Serialize};

/// The search algorithm that explores a model.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Engine {
    /// This crate's own parallel breadth-first search, which finishes each depth before the next.
    #[default]
    Bisim,
    /// Stateright's breadth-first search.
    StaterightBfs,
    /// Stateright's depth-first search.
    StaterightDfs,
}
