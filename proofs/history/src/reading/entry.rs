//! Builds a client event from the fields of a map.

use crate::datum::Datum;
use crate::object::Function;
use crate::reading::fields::Fields;
use crate::reading::status::{Status, claims, is_duration};
use crate::reading::workloads;

/// The fields of an event.
pub(crate) const NAMES: [&str; 6] = ["process", "type", "f", "key", "value", "error"];

/// The type of an event: an invocation, or one of three kinds of completion.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    Invoke,
    Ok,
    /// The operation failed, and did not take effect.
    Fail,
    /// The outcome is unknown: the operation may have taken effect, or may still do so.
    Info,
}

/// A function of a history: one of [`Function`], delete, or drain.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Verb {
    Call(Function),
    Delete,
    /// Dequeues until the queue is empty, and returns the list of dequeued elements.
    Drain,
}

impl Verb {
    pub(crate) fn parse(name: &str) -> Option<Self> {
        match name {
            "delete" => Some(Self::Delete),
            "drain" => Some(Self::Drain),
            _ => Function::parse(name).map(Self::Call),
        }
    }

    /// Parses a function name. The error lists all known names.
    pub(crate) fn named(name: &Datum) -> Result<Self, String> {
        name.text().and_then(Self::parse).ok_or_else(|| {
            let known = Function::NAMES.map(|(name, _)| name).join(", ");
            format!("unknown function {}: expected one of {known}, delete, drain", name.name())
        })
    }

    /// Returns the function that the search applies. A delete is a write of the value that an
    /// absent key has.
    pub(crate) fn function(self) -> Function {
        match self {
            Self::Call(function) => function,
            Self::Delete => Function::Write,
            Self::Drain => Function::Dequeue,
        }
    }
}

impl std::fmt::Display for Verb {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Call(function) => function.fmt(f),
            Self::Delete => f.write_str("delete"),
            Self::Drain => f.write_str("drain"),
        }
    }
}

/// An event: the invocation or the completion of an operation.
#[derive(Clone, Debug)]
pub(crate) struct Entry {
    pub(crate) line: usize,
    pub(crate) process: Datum,
    pub(crate) kind: Kind,
    pub(crate) verb: Verb,
    pub(crate) key: Datum,
    pub(crate) value: Datum,
    pub(crate) has_error: bool,
    /// True if the operation succeeded and should return a value, but the file omits the value.
    pub(crate) omits_answer: bool,
    /// True if an update reports more than its success, in a field whose content is not in `value`.
    pub(crate) has_other_result: bool,
    /// The index of the event's record, in a file of records with times. Events pair up by this
    /// index, because the records of one process may overlap.
    pub(crate) record: Option<usize>,
}

pub(crate) fn kind(name: &str) -> Option<Kind> {
    match name {
        "invoke" => Some(Kind::Invoke),
        "ok" => Some(Kind::Ok),
        "fail" => Some(Kind::Fail),
        "info" => Some(Kind::Info),
        _ => None,
    }
}

/// Parses an event type that is not spelled as in Jepsen, such as `OK`, `failed` or `timeout`. If
/// the event has an error, a synonym such as `failed` or `success` gives `Info`. Only Jepsen's own
/// `fail` guarantees that such an operation took no effect.
fn other_kind(name: &str, fields: &[Datum]) -> Option<Kind> {
    kind(&name.to_ascii_lowercase()).or_else(|| match Status::of_word(name)? {
        Status::Ok | Status::Fail if reports_error(fields) => Some(Kind::Info),
        Status::Ok => Some(Kind::Ok),
        Status::Fail => Some(Kind::Fail),
        Status::Unknown => Some(Kind::Info),
        _ => None,
    })
}

/// Returns whether a field of an event, such as `error` or `err`, leaves its outcome unknown. A
/// duration in `timeout` is a time limit.
fn reports_error(fields: &[Datum]) -> bool {
    claims(&mut Fields::new(fields), true).iter().any(|claim| {
        let is_limit = claim.field.is(&["timeout"]) && is_duration(&claim.field.value);
        claim.status == Status::Unknown && !is_limit
    })
}

/// Returns whether an event comes from the nemesis, Jepsen's fault injector. The events of the
/// process `nemesis` do, except an `ok` of a known function. Of any other named process, only an
/// `info` event with an unknown function does.
pub(crate) fn is_nemesis(process: &Datum, kind_of: &Datum, function: &Datum) -> bool {
    let kind = kind_of.text().and_then(kind);
    let is_known = || function.text().and_then(Verb::parse).is_some();
    match process.text() {
        Some("nemesis" | ":nemesis") => !(kind == Some(Kind::Ok) && is_known()),
        Some(_) => kind == Some(Kind::Info) && !is_known(),
        None => false,
    }
}

impl Entry {
    /// Creates an event without a key and a value.
    pub(crate) fn bare(line: usize, process: Datum, kind: Kind, verb: Verb) -> Self {
        let (key, value, record) = (Datum::Nil, Datum::Nil, None);
        let (has_error, omits_answer, has_other_result) = (false, false, false);
        Self {
            line,
            process,
            kind,
            verb,
            key,
            value,
            has_error,
            omits_answer,
            has_other_result,
            record,
        }
    }

    /// Builds an event from alternating field names and values. Returns `None` for a nemesis event.
    pub(crate) fn new(line: usize, fields: &[Datum]) -> Result<Option<Self>, String> {
        use Function::{Add, Cas, Enqueue, Put, Write};
        let mut found = [None; NAMES.len()];
        for [name, value] in fields.as_chunks().0 {
            let name = name.text().unwrap_or_default();
            if let Some(at) = NAMES.iter().position(|known| *known == name)
                && found[at].replace(value).is_some_and(|first| first != value)
            {
                return Err(format!(
                    "the field `{name}` appears twice with different values: remove one"
                ));
            }
        }
        let [process, kind_of, f, key, value, error] =
            found.map(|field| field.unwrap_or(&Datum::Nil));
        if is_nemesis(process, kind_of, f) {
            return Ok(None);
        }
        // Detect unsupported workloads first. Elle's histories may omit the invocation and the
        // function of a transaction, which would otherwise cause a less helpful error.
        if f.is_nil() {
            workloads::refuse(&"txn".into(), value)?;
        } else if f.text() == Some("txn") || kind_of.text() == Some("invoke") {
            workloads::refuse(f, value)?;
        }
        if let Some(at) = found[..3].iter().position(Option::is_none) {
            return Err(format!(
                "the event has no field `{}`: every event needs process, type and f",
                NAMES[at]
            ));
        }
        let named = |name| kind(name).or_else(|| other_kind(name, fields));
        let kind = kind_of.text().and_then(named).ok_or_else(|| {
            format!("unknown event type {kind_of}: expected invoke, ok, fail or info")
        })?;
        let verb = Verb::named(f)?;
        let needs_argument = matches!(verb, Verb::Call(Write | Put | Add | Enqueue));
        if kind == Kind::Invoke && needs_argument && found[4].is_none() {
            return Err(format!("{verb} has no field `value`: add one with the argument"));
        }
        let [process, key, value] = [process, key, value].map(Datum::clone);
        let is_failed_cas = (kind, verb) == (Kind::Fail, Verb::Call(Cas));
        let has_error = !error.is_nil() || (is_failed_cas && reports_error(fields));
        let omits_answer = (kind, found[4]) == (Kind::Ok, None) && verb.function().answers();
        let bare = Self::bare(line, process, kind, verb);
        Ok(Some(Self { key, value, has_error, omits_answer, ..bare }))
    }
}
