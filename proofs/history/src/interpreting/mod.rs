//! The second phase of a check: pairs events into operations, groups the operations by key, and
//! infers the object of each key.

mod infer;
pub(crate) mod order;
pub(crate) mod plan;
pub(crate) mod request;
mod shapes;
mod tuples;
pub(crate) mod wrappers;
mod written;
