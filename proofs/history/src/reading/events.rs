//! The events of a history, and the operations that they make.

use std::collections::BTreeMap;
use std::fmt;

use crate::interpreting::request::{Conventions, join};
use crate::reading::entry::Entry;
use crate::{Call, Format, Function, Operation, Options, Value};

/// The kind of an event.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// An operation begins.
    Invoke,
    /// It has succeeded.
    Ok,
    /// It has failed.
    Fail,
    /// Nobody knows its outcome: it may have happened, or still will.
    Info,
}

/// A line of a history.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Event {
    /// The line in its file, from 1.
    pub line: usize,
    /// The process, which does one thing at a time.
    pub process: Value,
    /// The kind.
    pub kind: Kind,
    /// The function.
    pub function: Function,
    /// The object, if there are several.
    pub key: Value,
    /// The argument, or the answer.
    pub value: Value,
}

/// The reason why a history cannot be read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReadError {
    /// The line, from 1.
    pub line: usize,
    /// The reason.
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

/// Joins the beginnings and ends of operations, by object. What the events mean depends on the
/// format.
///
/// # Errors
/// An end without a beginning or with another key, or a process that begins two operations.
pub fn operations(
    events: &[Event],
    format: Format,
) -> Result<BTreeMap<Value, Vec<Operation<Call>>>, ReadError> {
    let conventions = Conventions::new(format.into(), &Options::default());
    let mut objects = BTreeMap::<_, Vec<_>>::new();
    for request in join(events.iter().map(Entry::from))? {
        let all = objects.entry(request.key.plain()).or_default();
        all.extend(request.counts(conventions).then(|| request.plain(conventions)));
    }
    Ok(objects)
}
