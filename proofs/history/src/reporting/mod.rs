//! The entry points that run all phases of a check, and the results that they return.

pub(crate) mod check;
mod evidence;
pub(crate) mod judge;
mod hints;
mod numbers;
mod render;
pub(crate) mod report;
