#![doc = include_str!("../README.md")]
#![forbid(unsafe_code)]

mod budget;
mod datum;
mod object;
mod options;
mod record;
mod value;

mod reading;
mod interpreting;
mod searching;
mod reporting;

pub use object::{Call, Function, Object, Output};
pub use options::Options;
pub use reading::events::{Event, Kind, ReadError, operations};
pub use reading::read::{Format, History, read};
pub use reading::source::text;
pub use record::Recorder;
pub use reporting::check::{check, check_file};
pub use reporting::judge::{Judgement, Verdict, judge};
pub use reporting::report::{KeyReport, Outcome, Report, Span};
pub use searching::observed::Observed;
pub use searching::part::smallest_part;
pub use searching::search::{Answer, Limits, Operation, Specification, search};
pub use value::Value;
