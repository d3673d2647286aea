//! The third phase of a check: the search for a linearization, or for operations that have none.

mod counter;
pub(crate) mod decide;
pub(crate) mod explain;
pub(crate) mod observed;
pub(crate) mod part;
mod progress;
mod project;
mod queue;
pub(crate) mod rules;
pub(crate) mod search;
mod seen;
pub(crate) mod set;
