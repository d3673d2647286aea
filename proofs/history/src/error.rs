//! The error for a history that cannot be checked.

use std::fmt;

/// The error for a history that is malformed or ambiguous, or that does not fit its object.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReadError {
    /// The line of the input to which the error refers, counted from 1.
    pub line: usize,
    /// A message that describes the problem.
    pub why: String,
}

impl ReadError {
    /// Returns a function that gives a reason this line.
    pub(crate) fn at(line: usize) -> impl Fn(String) -> Self {
        move |why| Self { line, why }
    }
}

impl fmt::Display for ReadError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "line {}: {}", self.line, self.why)
    }
}

impl std::error::Error for ReadError {}
