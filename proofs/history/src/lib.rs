#![doc = include_str!("../README.md")]
#![forbid(unsafe_code)]

mod budget;
mod check;
mod datum;
mod decide;
mod edn;
mod entry;
mod events;
mod explain;
mod infer;
mod judge;
mod number;
mod object;
mod observed;
mod options;
mod parse;
mod part;
mod plan;
mod progress;
mod project;
mod read;
mod record;
mod render;
mod report;
mod request;
mod rows;
mod search;
mod seen;
mod shapes;
mod source;
mod tuples;
mod value;

pub use check::{check, check_file};
pub use events::{Event, Kind, ReadError, operations};
pub use judge::{Judgement, Verdict, judge};
pub use object::{Call, Function, Object, Output};
pub use observed::Observed;
pub use options::Options;
pub use part::smallest_part;
pub use read::{Format, History, read};
pub use record::Recorder;
pub use report::{KeyReport, Outcome, Report, Span};
pub use search::{Answer, Limits, Operation, Specification, search};
pub use source::text;
pub use value::Value;
