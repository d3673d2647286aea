//! The outcomes that a record with times can have.

use crate::datum::Datum;

/// The outcome of an operation, as its record reports it.
pub(crate) enum Ending {
    /// The operation returned this result, which is `nil` for an update that returned nothing. For
    /// a `cas`, `false` means that it did not swap.
    Answered(Datum),
    /// The operation succeeded, but the record omits its result.
    AnswerOmitted,
    /// A call that returns a value, such as a read, has no status, and its output is a map without
    /// a `value` field or a non-zero unknown field. The call counts as returning `nil`.
    EmptyOutput,
    /// The operation failed and took no effect.
    Failed { has_error: bool },
    /// The record has the type or status `info`, or it has a null or empty value in the field
    /// where other records state their success.
    Unknown,
    /// The record reports an error or a timeout, so the operation may or may not have taken effect.
    Error,
    /// The record of a call that returns a value, such as a read, has no result and no status.
    NoResponse,
    /// The record of an update lacks the field in which other records state their success.
    Unconfirmed,
}
