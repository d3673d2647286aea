//! The second phase of a check: from events to the operations on each key, and their object.

mod infer;
pub(crate) mod plan;
pub(crate) mod request;
mod shapes;
mod tuples;
pub(crate) mod wrappers;
mod written;
