//! The result of trace validation.

use serde_json::Value;

use crate::report::TraceStep;

/// The result of trace validation: of checking whether a log is a run of a model.
#[derive(Clone, Debug)]
pub struct Followed {
    /// The last steps of the model that match the log: as many as requested, or fewer if their
    /// states are very large.
    pub steps: Vec<LoggedStep>,
    /// The model's state before the first of `steps`, as JSON.
    pub before: Value,
    /// The number of steps that validation inserted for actions that the log omits.
    pub inserted: usize,
    /// The first line that the model could not match, and why; `None` if the whole log is valid.
    pub refusal: Option<Refusal>,
}

/// A step of the model that trace validation matched to a line of a log, or inserted.
#[derive(Clone, Debug)]
pub struct LoggedStep {
    /// The number of the log's line, counted from 1; 0 for an inserted step, which the log omits.
    pub line: usize,
    /// The model's action, with the next state and the fields that the action changed.
    pub step: TraceStep,
}

/// The first line of a log that trace validation could not match to a step of the model.
#[derive(Clone, Debug)]
pub struct Refusal {
    /// The number of the line, counted from 1.
    pub line: usize,
    /// The action of the line, as compact text.
    pub action: String,
    /// The reason: the action's guard that is false, the difference between the logged state and
    /// the model's, or the limit that was reached.
    pub why: String,
    /// Whether the log is undecided instead of invalid, because the search ended before it had
    /// tried everything or the log exceeds a limit of the model.
    pub cut: bool,
    /// The invariant that the model violates in its initial state, if that is the reason. The
    /// parameters then make the algorithm unsafe, and `line` is that of the first step.
    pub invariant: Option<&'static str>,
}
