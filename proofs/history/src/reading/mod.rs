//! The first phase of a check: parses the bytes of a file into client events.

pub(crate) mod clock;
mod comments;
mod completions;
mod context;
pub(crate) mod doubts;
pub(crate) mod edn;
mod ending;
pub(crate) mod entry;
mod fields;
mod ignored;
mod json;
pub(crate) mod number;
pub(crate) mod parse;
pub(crate) mod parsed;
mod reply;
mod rows;
pub(crate) mod source;
pub(crate) mod status;
pub(crate) mod swaps;
mod timed;
mod workloads;
