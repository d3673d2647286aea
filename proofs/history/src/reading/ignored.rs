//! The fields that the reader does not know, and that may still change the meaning of a record.
//!
//! A latency or the name of a node is safe to ignore. A field such as `is_timeout` is not, because
//! its operation would count as a success. The reader refuses such a field.

use std::collections::BTreeMap;

use rustc_hash::FxHashSet;

use crate::datum::Datum;
use crate::error::ReadError;
use crate::reading::context::Context;
use crate::reading::ending::Ending;
use crate::reading::entry::{Entry, Kind, NAMES, Verb};
use crate::reading::fields::{Field, Fields, Names, is_set};
use crate::reading::status::{
    RESULTS, Status, code, flag, is_duration, is_http_code, is_no_error, words,
};

/// Words that suggest a failure or an unknown outcome, in addition to those that [`Status`] knows.
const DOUBTS: Names = &[
    "doubt",
    "indoubt",
    "maybe",
    "rollback",
    "rolledback",
    "reverted",
    "exc",
    "errors",
    "panic",
    "traceback",
    "stacktrace",
    "expired",
    "unconfirmed",
    "unacked",
    "uncommitted",
];
/// Field values that describe a call that is still in flight.
const UNFINISHED: Names = &["sent", "submitted", "queued", "started", "waiting", "retrying"];
/// Words in the name of a flag that is true if an update succeeded.
const SUCCESSES: Names = &[
    "ok",
    "success",
    "succeeded",
    "successful",
    "confirmed",
    "acked",
    "acknowledged",
    "committed",
    "applied",
    "accepted",
    "completed",
];
/// The last words of field names, such as `close_reason`, whose value may describe the outcome.
const MESSAGES: Names = &["reason", "msg", "message", "cause", "detail", "details", "state"];
/// The last words in the names of fields that hold a status.
const CODES: Names = &["status", "code", "outcome", "rc", "http", "grpc"];
const PROTOCOLS: Names = &["http", "grpc", "rpc"];
/// The last words of field names that denote an identifier or a time, such as `timeout_ms`.
const HARMLESS: Names =
    &["id", "uuid", "node", "host", "server", "s", "sec", "secs", "seconds", "ms", "us", "ns"];
/// Field names that may denote the key of an operation, but also have other uses.
const KEYS: Names = &["k", "keyname", "keyid", "register", "reg", "object", "obj", "objectid"];

/// The condition under which the reader rejects an unknown field, because it may state an outcome.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Condition {
    Always,
    /// Another successful record of the same function has another value, or lacks the field.
    VariesInFunction,
    /// Any other successful record has another value, or lacks the field.
    VariesInFile,
}

/// An ignored field that may state the outcome of its record.
pub(crate) struct Hint {
    /// The field. A nested field has its path as its name, such as `meta.error`.
    field: Field,
    condition: Condition,
}

impl Hint {
    /// Returns the unread fields of a record that may state its outcome, including nested fields.
    pub(crate) fn find(fields: &Fields, is_update: bool) -> Vec<Self> {
        let mut hints = Vec::new();
        for field in &fields.0 {
            if let Some(condition) = condition(field, is_update) {
                hints.push(Self { field: field.clone(), condition });
            } else if let Some(inner) = Fields::within(&field.value) {
                for mut hint in Self::find(&inner, is_update) {
                    let [outer, inner] =
                        [field, &hint.field].map(|it| it.spelling.text().unwrap_or_default());
                    let path = Datum::from(&*format!("{outer}.{inner}"));
                    hint.field = Field::new(&[path, hint.field.value]);
                    hints.push(hint);
                }
            }
        }
        hints
    }

    /// Estimates the bytes that the hint takes.
    pub(crate) fn weight(&self) -> usize {
        self.field.weight()
    }
}

/// Returns the words in the first 200 bytes of `text`, in lower case.
fn lower_words(text: &str) -> Vec<String> {
    let text = &text[..text.floor_char_boundary(200)];
    words(text).into_iter().map(str::to_ascii_lowercase).collect()
}

/// Returns whether a word, or two adjacent words joined, suggest that an operation did not succeed.
/// `info` does not count, because it has too many other meanings.
fn has_doubt(words: &[String]) -> bool {
    let is_doubt = |word: &str| {
        DOUBTS.contains(&word)
            || (word != "info" && Status::of_word(word).is_some_and(Status::is_trouble))
    };
    words.iter().any(|word| is_doubt(word)) || words.windows(2).any(|two| is_doubt(&two.concat()))
}

/// Returns whether a string, or any string in a list, suggests that an operation did not succeed.
fn reports_trouble(value: &Datum) -> bool {
    match value {
        Datum::Text(text) if !is_no_error(value) => {
            UNFINISHED.contains(&&*text.to_ascii_lowercase()) || has_doubt(&lower_words(text))
        }
        _ => value.list().is_some_and(|list| list.iter().any(reports_trouble)),
    }
}

/// Returns the condition under which a field may state an outcome; `None` if it is harmless.
fn condition(field: &Field, is_update: bool) -> Option<Condition> {
    use Condition::{Always, VariesInFile, VariesInFunction};
    let (name, value) = (lower_words(field.spelling.text()?), &field.value);
    let last = name.last()?.as_str();
    let has = |names: Names| name.iter().any(|word| names.contains(&word.as_str()));
    let (is_flag, is_code) = (matches!(value, Datum::Bool(_)), CODES.contains(&last));
    if HARMLESS.contains(&last) && !is_flag {
        None
    } else if has_doubt(&name) {
        let is_limit = field.name.contains("timeout") && is_duration(value);
        let is_count = matches!(value, Datum::Int(_));
        let condition = if is_count { VariesInFunction } else { Always };
        (!is_no_error(value) && !is_limit).then_some(condition)
    } else if let Some(flag) = flag(value).filter(|_| has(SUCCESSES)) {
        Some(if is_update && !flag { Always } else { VariesInFunction })
    } else if reports_trouble(value) {
        Some(if is_code || MESSAGES.contains(&last) { Always } else { VariesInFile })
    } else if let Some(code) = code(value).filter(|_| is_code || field.is(RESULTS)) {
        let is_fine = matches!(code, 200 | 201 | 204) || (code == 0 && !has(&["http"]));
        let is_status = has(PROTOCOLS) || (code != 0 && is_http_code(code));
        let condition = if is_status { Some(Always) } else { is_code.then_some(VariesInFunction) };
        condition.filter(|_| !is_fine)
    } else if let Some(text) = value.text().filter(|_| is_code && !is_no_error(value)) {
        let condition = if name.len() == 1 { Always } else { VariesInFunction };
        Status::of_word(text).is_none().then_some(condition)
    } else {
        None
    }
}

/// The key under which `Hints` counts an unknown field that may state an outcome: function, field
/// name and field value. The function is `None` if the field is compared across the whole file.
type Sighting = (Option<String>, String, Datum);

/// Counts the unknown fields that may state an outcome, to find those that differ between
/// successful records.
#[derive(Default)]
pub(crate) struct Hints {
    /// The number of successful records of each function, and under `None` of all functions.
    successes: BTreeMap<Option<String>, usize>,
    /// For each suspicious field and value, the number of successful records that have it, and the
    /// error to report if other successful records lack it.
    seen: BTreeMap<Sighting, (usize, Option<ReadError>)>,
}

impl Hints {
    /// Counts the `hints` of a successful record, for `finish` to compare. Fails at once if a hint
    /// alone makes the outcome of a successful or failed record ambiguous.
    pub(crate) fn add(
        &mut self,
        hints: Vec<Hint>,
        (verb, ending): (Verb, &Ending),
        context: &Context,
        wrong: impl Fn(String) -> ReadError,
    ) -> Result<(), ReadError> {
        let refusal = |field: &Field| {
            wrong(format!(
                "{verb} has the unknown field {field}, which may report a failure or a timeout: \
                 set `status` to ok, fail or info in every record, or remove the field"
            ))
        };
        // A string that the object may hold is data, such as the value that a write replaced.
        let is_data = |value: &Datum| value.text().is_some() && context.may_hold(value);
        let mut hints = hints.into_iter().filter(|hint| !is_data(&hint.field.value));
        let has_answer = match ending {
            Ending::Unknown | Ending::Error | Ending::NoResponse | Ending::Unconfirmed => {
                return Ok(());
            }
            Ending::Failed { .. } => {
                let is_unknown = |Hint { field, .. }: &Hint| {
                    let said =
                        if field.value.text().is_some() { &field.value } else { &field.spelling };
                    Status::of_result(said) == Some(Status::Unknown)
                };
                return hints.find(is_unknown).map_or(Ok(()), |hint| Err(refusal(&hint.field)));
            }
            Ending::Answered(value) => verb.function().answers() && is_set(value),
            Ending::AnswerOmitted | Ending::EmptyOutput => false,
        };
        for scope in [None, Some(verb.to_string())] {
            *self.successes.entry(scope).or_default() += 1;
        }
        for Hint { field, condition } in hints {
            if condition == Condition::Always {
                return Err(refusal(&field));
            }
            let scope = (condition == Condition::VariesInFunction).then(|| verb.to_string());
            let sighting = (scope, field.name.clone(), field.value.clone());
            let (count, error) = self.seen.entry(sighting).or_default();
            *count += 1;
            // A read that returned a value got a response, so `finish` need not reject this record.
            if error.is_none() && !has_answer {
                *error = Some(refusal(&field));
            }
        }
        Ok(())
    }

    /// Fails if only some of the successful records have a suspicious field and value, which may
    /// then mark the records that failed. Records of reads that returned a non-zero value cause no
    /// error. Reports the error with the lowest line.
    pub(crate) fn finish(self) -> Result<(), ReadError> {
        let varying = self.seen.into_iter().filter_map(|((scope, ..), (count, error))| {
            error.filter(|_| self.successes.get(&scope).is_some_and(|all| count < *all))
        });
        varying.min_by_key(|error| error.line).map_or(Ok(()), Err)
    }
}

/// The first value of each ignored field that may be a key, by its name.
#[derive(Default)]
pub(crate) struct Keys(BTreeMap<String, Datum>);

impl Keys {
    /// Checks the unread fields of a record that has no key. Fails if a field that may be the key
    /// has different values in different records.
    pub(crate) fn add(&mut self, fields: &Fields) -> Result<(), String> {
        fields.0.iter().filter(|field| field.is(KEYS)).try_for_each(|field| self.compare(field))
    }

    fn compare(&mut self, field: &Field) -> Result<(), String> {
        let first = self.0.entry(field.name.clone()).or_insert_with(|| field.value.clone());
        if *first != field.value {
            let name = field.spelling.name();
            return Err(format!(
                "the field `{name}` varies between operations and may be the key: rename it to \
                 `key`, or remove it"
            ));
        }
        Ok(())
    }
}

/// The ignored fields that may be the key, in events that have none.
#[derive(Default)]
pub(crate) struct EventKeys {
    first: Keys,
    /// The names and values of those fields in the invocations.
    seen: FxHashSet<(String, Datum)>,
    /// The error for the first such field that varies.
    pub(crate) varying: Option<ReadError>,
    /// True if a field is named `key` in another case, or two invocations have one value in such a
    /// field. Otherwise it may as well number the operations.
    pub(crate) is_likely: bool,
}

impl EventKeys {
    /// Notes the alternating names and values of an event.
    pub(crate) fn add(&mut self, entry: &Entry, fields: &[Datum]) {
        let is_settled = self.is_likely && self.varying.is_some();
        if is_settled || entry.kind != Kind::Invoke || !entry.key.is_nil() {
            return;
        }
        let unread = fields.as_chunks().0.iter().filter(|[name, value]| {
            !value.is_nil() && name.text().is_some_and(|name| !NAMES.contains(&name))
        });
        for field in unread.map(Field::new).filter(|field| field.is(KEYS) || field.name == "key") {
            if let Err(why) = self.first.compare(&field) {
                self.varying.get_or_insert(ReadError { line: entry.line, why });
            }
            self.is_likely |= field.name == "key" || !self.seen.insert((field.name, field.value));
        }
    }
}
