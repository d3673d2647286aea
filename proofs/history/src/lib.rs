#![doc = include_str!("../README.md")]
#![forbid(unsafe_code)]

// A check has four phases:
//
// - `reading`: from the bytes of a file to the events of its clients.
// - `interpreting`: from events to the operations on each key.
// - `searching`: the search for a linearization, or for a few operations that have none.
// - `reporting`: the entry points, and their results.

mod budget;
mod datum;
mod error;
mod object;
mod options;
mod record;
mod specification;
mod value;

// The phases of a check, in their order. Each imports only the phases before it.
mod reading;
mod interpreting;
mod searching;
mod reporting;

#[doc = include_str!("formats.md")]
pub mod formats {}

pub use error::ReadError;
pub use object::{Call, Function, Object, Output};
pub use options::Options;
pub use record::Recorder;
pub use reporting::check::{check, check_file};
pub use reporting::report::{KeyReport, Outcome, Report, Span};
pub use reporting::searched::{SearchReport, search};
pub use searching::observed::Observed;
pub use searching::search::Limits;
pub use specification::{Operation, Specification};
pub use value::Value;
