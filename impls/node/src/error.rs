//! The errors of members and clients.

use std::any::Any;
use std::fmt;

/// An error from a member or a client. It displays as one line that gives the cause and, where
/// possible, a remedy.
#[derive(Clone, PartialEq, Eq)]
pub struct Error {
    kind: ErrorKind,
    line: String,
}

/// The category of an [`Error`]. For a failed request, it tells whether the request took effect.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum ErrorKind {
    /// The request was rejected, for example for an invalid argument, setting or certificate. It
    /// had no effect.
    Refused,
    /// The cluster or the client stayed overloaded until the timeout. The request had no effect.
    Busy,
    /// No leader served the request before the timeout. The request had no effect.
    Unavailable,
    /// The outcome is unknown: the request may have taken effect, or may still do so, at most once.
    Unknown,
    /// The state machine panicked or diverged from the other members, or a value could not be
    /// encoded or decoded. If [`Client::call`](crate::Client::call) returns this kind, the command
    /// was applied.
    Machine,
    /// An operation on a file, a socket or a thread failed, or the data folder is locked.
    Io,
    /// A member's data folder, or a backup, is corrupt or has lost data. Replace a damaged member
    /// with one that has a new id.
    Damaged,
}

impl ErrorKind {
    /// Creates an error. Its text may come from the network, so control characters are escaped.
    pub(crate) fn because(self, text: impl fmt::Display) -> Error {
        let mut line = String::new();
        for letter in text.to_string().chars().take(2000) {
            match letter.is_control() {
                true => line.extend(letter.escape_default()),
                false => line.push(letter),
            }
        }
        Error { kind: self, line }
    }
}

impl Error {
    /// Returns the category of this error, which tells whether a failed request took effect.
    pub fn kind(&self) -> ErrorKind {
        self.kind
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.line)
    }
}

/// Formats the error on one line, because a `main` that returns an error prints its `Debug` form.
impl fmt::Debug for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} ({:?})", self.line, self.kind)
    }
}

impl std::error::Error for Error {}

/// Returns the error for a thread or a runtime that cannot be created.
pub(crate) fn no_resources(why: std::io::Error) -> Error {
    ErrorKind::Io.because(format!(
        "cannot start a member ({why}): check the resource limits with `ulimit -a`"
    ))
}

/// Returns the innermost cause of an error.
pub(crate) fn root_cause(error: &(dyn std::error::Error + 'static)) -> String {
    match (error.source(), error.downcast_ref::<tonic::Status>()) {
        (Some(source), _) => root_cause(source),
        (None, Some(status)) => status.message().to_owned(),
        (None, None) => error.to_string(),
    }
}

/// Returns the message of a panic.
pub(crate) fn panic_message(panic: &(dyn Any + Send)) -> &str {
    let owned = panic.downcast_ref::<String>().map(String::as_str);
    owned.or(panic.downcast_ref::<&str>().copied()).unwrap_or("no message")
}
