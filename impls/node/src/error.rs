//! The errors of members and clients.

use std::any::Any;
use std::fmt;

/// A failure. It prints as one line, with the cause and the cure.
#[derive(Clone, PartialEq, Eq)]
pub struct Error {
    kind: ErrorKind,
    line: String,
}

/// The kind of an [`Error`]. For a request, it tells whether the request took effect.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum ErrorKind {
    /// An argument, a setting or a certificate is wrong. The request had no effect.
    Refused,
    /// The cluster was overloaded until the timeout. The request had no effect.
    Busy,
    /// The client reached no leader before the timeout. The request had no effect.
    Unavailable,
    /// The request may have taken effect, or may still, at most once.
    Unknown,
    /// The state machine panicked, or cannot encode or decode a value. The command was applied.
    Machine,
    /// The operating system refused a file or a port.
    Io,
    /// The folder has lost data. A member with a new id must replace this one.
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
    /// Returns the kind.
    pub fn kind(&self) -> ErrorKind {
        self.kind
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.line)
    }
}

/// One line too, because a `main` that returns an error prints this form.
impl fmt::Debug for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} ({:?})", self.line, self.kind)
    }
}

impl std::error::Error for Error {}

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
