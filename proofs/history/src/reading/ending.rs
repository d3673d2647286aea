//! The outcomes that a record with times can have.

use crate::datum::Datum;

/// The way in which an operation ended.
pub(crate) enum Ending {
    /// It succeeded with this answer.
    Answered(Datum),
    /// It succeeded, and the record omits the answer.
    AnswerOmitted,
    /// It succeeded with an output that holds only zero values.
    EmptyOutput,
    /// It took no effect.
    Failed { has_error: bool },
    /// The record says that the outcome is unknown.
    Unknown,
    /// The record reports an error.
    Error,
    /// The record has neither an answer nor a status.
    NoResponse,
    /// The record of an update lacks the field in which other records state their success.
    Unconfirmed,
}
