//! The public form of a history: its events and its format.

use crate::object::Function;
use crate::value::Value;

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

/// A format, in which some events have a meaning of their own.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Format {
    /// Lines of Jepsen's log, such as `INFO  jepsen.util - 3 :ok :read 4`. A failed `cas` says that
    /// the comparison has failed, and a `read` of `nil` that there was no value.
    Log,
    /// Maps in EDN, one after the other or in one sequence, as Jepsen stores them and Knossos reads
    /// them. What has failed did not happen, and a `read` of `nil` says nothing.
    Edn,
    /// Objects of JSON with the same fields. What has failed did not happen.
    Json,
}

/// A history as it was read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct History {
    /// Its format.
    pub format: Format,
    /// Its events, in the order of time.
    pub events: Vec<Event>,
    /// The first value of each object, or of each register if an object has several. Without it
    /// they begin as [`Object`](crate::Object) says.
    pub initial: Option<Value>,
}
