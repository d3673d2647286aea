//! The entry points that run all phases of a check, and the results that they return.

pub(crate) mod check;
mod evidence;
mod hints;
mod numbers;
mod render;
pub(crate) mod report;
pub(crate) mod searched;
