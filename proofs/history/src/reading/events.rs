//! The public form of a history: its events and its format.

use crate::object::Function;
use crate::value::Value;

/// The type of an event in a history: an invocation, or one of three kinds of completion.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// A client invokes an operation.
    Invoke,
    /// The operation succeeded.
    Ok,
    /// The operation failed, and did not take effect.
    Fail,
    /// The outcome is unknown: the operation may have taken effect, or may still do so.
    Info,
}

/// An event in a history: the invocation or the completion of an operation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Event {
    /// The line of the event in its file, counted from 1.
    pub line: usize,
    /// The ID of the client. A client runs one operation at a time.
    pub process: Value,
    /// Whether the event invokes an operation or completes it, and with which outcome.
    pub kind: Kind,
    /// The function that the operation calls.
    pub function: Function,
    /// The key of the object that the operation accesses, or [`Value::Nil`] if the event has none.
    pub key: Value,
    /// The argument of an invocation, or the result of a successful completion.
    pub value: Value,
}

/// The file format of a history. It determines the meaning of a failed compare-and-set (`cas`) and
/// of a `read` that returns `nil`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Format {
    /// Lines of Jepsen's log, such as `INFO  jepsen.util - 3 :ok :read 4`. A failed `cas` means
    /// that the comparison failed, and a `read` of `nil` means that the object had no value.
    Log,
    /// EDN maps, one after another or in one list, as Jepsen writes them and Knossos reads them.
    /// The check ignores failed operations, and a `read` of `nil` matches any value.
    Edn,
    /// JSON objects with Jepsen's fields `process`, `type`, `f` and `value`. The check ignores
    /// failed operations, and a `read` of `nil` means that the object had no value.
    Json,
}

/// A parsed history: the invocations and completions of all clients' operations.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct History {
    /// The format of the file, which determines the meaning of some events.
    pub format: Format,
    /// The events, in real-time order.
    pub events: Vec<Event>,
    /// The initial value of each object, or of each register of a multi-register object. `None`
    /// uses the default of the [`Object`](crate::Object).
    pub initial: Option<Value>,
}
