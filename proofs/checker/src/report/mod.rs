//! Type-erased results of checks: reports, traces, trace files, and their text and HTML forms.

mod actors;
mod annotations;
mod browse;
mod change;
mod check;
mod debug;
mod departure;
mod findings;
mod in_flight;
mod input;
mod json;
pub(crate) mod memory_of_bug;
pub(crate) mod outcome;
mod page;
mod reason;
mod remark;
pub(crate) mod replay;
mod schema_1;
mod text;
mod trace;
mod trace_file;

#[doc(hidden)]
pub use annotations::{
    Annotation, Annotations, NodeEffect, NodeEvent, NodeInput, NodeResult, RunKind,
};
pub use change::{Change, brief, changes};
pub use check::{CheckReport, PropertyInfo, PropertyReport};
pub use debug::from_debug;
pub(crate) use debug::state_from_debug;
pub use in_flight::changes_to_show;
pub use input::{escaped, json_line, numbered_lines, read_text, shortened};
pub use json::to_value;
pub use page::{Bar, Drawn, Picture, label, page, timeline_page};
pub use reason::Reason;
pub use remark::PartialAudit;
pub(crate) use remark::{
    DEADLOCKS_NOT_SOUGHT, OUTSIDE, inapplicable_line, located, note_line, unused_option,
    violation_mark,
};
pub use text::{fold, line, render};
pub use trace::{Taken, Trace, TraceStep, taken};
pub use trace_file::{Replayed, TraceError, TraceFile, write_whole};

/// Formats `number` with commas between the thousands, as in `1,234,567`.
pub fn count(number: u64) -> String {
    let digits = number.to_string();
    let groups = digits.as_bytes().rchunks(3).rev();
    let groups = groups.map(|group| std::str::from_utf8(group).expect("digits are ASCII"));
    groups.collect::<Vec<_>>().join(",")
}

/// Formats `number` followed by `noun`, with a plural `s` if needed: `1 step`, `2 steps`.
pub fn counted(number: usize, noun: &str) -> String {
    let plural = if number == 1 { "" } else { "s" };
    format!("{} {noun}{plural}", count(number as u64))
}
