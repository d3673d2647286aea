//! The words and fields with which programs state the outcome of an operation.
//!
//! All lists hold [normalized](normalize) names.

use crate::datum::Datum;
use crate::object::Function;
use crate::reading::fields::{Field, Fields, Names, is_set, normalize};

const OK_WORDS: Names = &[
    "ok",
    "success",
    "successful",
    "succeeded",
    "committed",
    "applied",
    "ack",
    "acked",
    "acknowledged",
    "written",
    "stored",
    "swapped",
    "created",
    "updated",
    "deleted",
    "added",
    "appended",
    "enqueued",
    "acquired",
    "granted",
    "locked",
    "released",
    "unlocked",
];
const RETURNED_WORDS: Names = &["done", "complete", "completed", "finished", "noerror", "void"];
const FAIL_WORDS: Names = &["fail", "failed", "failure", "rejected", "refused", "denied"];
/// Words with an ambiguous outcome: the server may still apply a call that the client aborted.
const UNCLEAR_WORDS: Names = &["abort", "aborted"];
const UNKNOWN_WORDS: Names = &[
    "info",
    "unknown",
    "indeterminate",
    "indefinite",
    "ambiguous",
    "uncertain",
    "pending",
    "inflight",
    "incomplete",
    "timeout",
    "timedout",
    "deadlineexceeded",
    "noresponse",
    "noreply",
    "noanswer",
    "unanswered",
    "error",
    "err",
    "errored",
    "exception",
    "crash",
    "crashed",
    "canceled",
    "cancelled",
    "interrupted",
    "unavailable",
    "unreachable",
    "disconnected",
    "lost",
    "dropped",
    "eof",
    "brokenpipe",
    "connectionreset",
    "econnreset",
    "etimedout",
    "epipe",
];

/// Fields that hold nothing but the outcome.
pub(crate) const STATUS: Names = &["status", "outcome"];
/// Fields that hold a status code of HTTP, of gRPC or of a process.
pub(crate) const CODES: Names =
    &["code", "statuscode", "httpstatus", "httpcode", "resultcode", "returncode", "rc", "exitcode"];
/// Fields that hold either the outcome or a returned value.
pub(crate) const RESULTS: Names = &["output", "result", "response", "reply", "res", "resp"];
/// Fields that hold either the outcome or something unrelated.
const HINTS: Names = &["type", "kind", "state", "verdict"];
/// Flags that are true if the operation succeeded.
pub(crate) const SUCCESS: Names = &["ok", "success", "succeeded", "successful"];
/// Flags that are true if an update succeeded. They say nothing about a read.
pub(crate) const APPLIED: Names = &["applied", "committed"];
/// Flags that are true if a read found a value.
pub(crate) const FOUND: Names = &["found", "exists"];
/// Flags that are true if a `cas` swapped.
pub(crate) const SWAPPED: Names = &["swapped"];
/// Flags that are true if an update got a response. They say nothing about a read.
const ACKNOWLEDGED: Names = &["ack", "acked", "acknowledged"];
/// Flags that are true if the operation got a response.
const RESPONDED: Names = &["done", "complete", "completed", "finished", "returned", "responded"];
/// Fields in which every value is an error, unless it [says that there was none](is_no_error).
pub(crate) const ERRORS: Names = &["error", "err", "unknown", "timeout", "timedout"];
/// Fields that describe an error, unless they say that there was none.
const ERROR_DETAILS: Names = &[
    "errors",
    "errormessage",
    "errormsg",
    "errmsg",
    "errorcode",
    "errcode",
    "errno",
    "errortype",
    "errorkind",
    "iserror",
    "haserror",
    "exception",
    "failure",
];

/// The meaning of a field for the outcome of its operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Status {
    /// The operation succeeded.
    Ok,
    /// A response arrived. Another field may still report a failure.
    Returned,
    /// The operation took no effect.
    Fail,
    /// The operation may take effect at any later time, or never.
    Unknown,
    /// The field is ambiguous and may mean a failure, as `ok: false` and `aborted` do.
    Unclear,
    /// The value has no known meaning. It is harmless if another field states the outcome.
    Unrecognized,
    /// The field is null or empty, or is an error field that reports no error.
    Blank,
}

impl Status {
    /// Returns the meaning of a single word, such as `failed` or `TIMED_OUT`.
    pub(crate) fn of_word(word: &str) -> Option<Self> {
        if !word.is_empty() && word.bytes().all(|letter| letter == b'?') {
            return Some(Self::Unknown);
        }
        let word = normalize(word);
        let meanings = [
            (OK_WORDS, Self::Ok),
            (RETURNED_WORDS, Self::Returned),
            (FAIL_WORDS, Self::Fail),
            (UNCLEAR_WORDS, Self::Unclear),
            (UNKNOWN_WORDS, Self::Unknown),
        ];
        meanings.iter().find(|(words, _)| words.contains(&&*word)).map(|(_, status)| *status)
    }

    /// Returns the meaning of a word, or of a message such as `rpc error: deadline exceeded`.
    /// A message never counts as a success or as a definite failure.
    pub(crate) fn of_text(text: &str) -> Option<Self> {
        let text = &text[..text.floor_char_boundary(200)];
        Self::of_word(text).or_else(|| {
            let words = words(text);
            let pairs = words.windows(2).map(<[&str]>::concat);
            let all = words.iter().map(|word| (*word).to_owned()).chain(pairs);
            let found: Vec<_> = all.filter_map(|word| Self::of_word(&word)).collect();
            match found.contains(&Self::Unknown) {
                true => Some(Self::Unknown),
                false => found.into_iter().any(Self::is_trouble).then_some(Self::Unclear),
            }
        })
    }

    /// Returns the meaning of a result that may be a status: a text, or a list such as
    /// `["error", "timeout"]`.
    pub(crate) fn of_result(value: &Datum) -> Option<Self> {
        match value.list() {
            Some(list) => Self::of_word(list.first()?.text()?).filter(|it| it.is_trouble()),
            None => Self::of_text(value.text()?),
        }
    }

    fn of_code(value: &Datum) -> Option<Self> {
        Some(match code(value)? {
            // Curl reports the code `000` when no response arrived.
            0 if value.text() == Some("000") => Self::Unknown,
            0 | 200 | 201 | 204 => Self::Returned,
            408 | 500..=599 => Self::Unknown,
            _ => Self::Unrecognized,
        })
    }

    /// Returns whether the status rules out a success or puts it in doubt.
    pub(crate) fn is_trouble(self) -> bool {
        matches!(self, Self::Fail | Self::Unknown | Self::Unclear)
    }
}

/// Splits a message into words, including at the camel case of `SocketTimeoutException`.
pub(crate) fn words(text: &str) -> Vec<&str> {
    let mut words = Vec::new();
    for mut rest in text.split(|letter: char| !letter.is_ascii_alphanumeric()) {
        while !rest.is_empty() {
            let is_hump = |two: &[u8]| two[0].is_ascii_lowercase() && two[1].is_ascii_uppercase();
            let end = rest.as_bytes().windows(2).position(is_hump).map_or(rest.len(), |at| at + 1);
            words.push(&rest[..end]);
            rest = &rest[end..];
        }
    }
    words
}

/// Returns the truth value of a flag: a boolean, 0 or 1, or their usual spellings as text.
pub(crate) fn flag(value: &Datum) -> Option<bool> {
    match value {
        Datum::Bool(flag) => Some(*flag),
        Datum::Int(number @ (0 | 1)) => Some(*number == 1),
        _ => match &*normalize(value.text()?) {
            "true" | "yes" | "1" => Some(true),
            "false" | "no" | "0" => Some(false),
            _ => None,
        },
    }
}

/// Returns whether a value is empty, or a text that stands for null.
pub(crate) fn is_none(value: &Datum) -> bool {
    match value {
        Datum::Nil => true,
        Datum::Text(text) if text.contains('?') => false,
        Datum::Text(text) => ["", "none", "null", "nil", "<nil>"].contains(&&*normalize(text)),
        Datum::List(all) | Datum::Map(all) => all.is_empty(),
        _ => false,
    }
}

/// Returns whether the value of an error field means "no error". An empty map counts as an error,
/// because Go and JavaScript serialize their errors as `{}`.
pub(crate) fn is_no_error(value: &Datum) -> bool {
    const WORDS: Names = &["ok", "success", "succeeded", "noerror", "noerr", "undefined"];
    match Fields::within(value) {
        // A map means "no error" only if it has a status code. Empty values are not enough, because
        // Serde writes an error variant as `{"Busy": null}`.
        Some(Fields(inner)) => {
            let is_code = |field: &Field| field.is(CODES) || field.is(STATUS);
            inner.iter().any(|field| is_code(field) && !is_none(&field.value))
                && inner.iter().all(|field| is_no_error(&field.value))
        }
        None => {
            is_none(value)
                || flag(value) == Some(false)
                || value.text().is_some_and(|text| WORDS.contains(&&*normalize(text)))
        }
    }
}

/// Returns whether the whole of `error` says that a key has no value. A part is not enough, as
/// `leader not found` shows.
pub(crate) fn is_not_found(error: &Datum) -> bool {
    const WORDS: Names = &["nokey", "nosuchkey", "notfound", "keynotfound", "redis:nil"];
    let error = normalize(error.text().unwrap_or_default());
    WORDS.contains(&error.trim_start_matches("err"))
}

/// Returns the integer in `value`, which may be written as a string.
pub(crate) fn code(value: &Datum) -> Option<i64> {
    match value {
        Datum::Int(code) => Some(*code),
        _ => value.text()?.parse().ok(),
    }
}

/// Returns whether `code` is a common HTTP status code, or 0, which means no response.
pub(crate) fn is_http_code(code: i64) -> bool {
    matches!(code, 0 | 200..=204 | 400..=404 | 408..=412 | 429 | 499..=504)
}

/// Returns whether `value` is a duration, such as 5000 or `2.5s`. 0 and 1 count as flags instead.
pub(crate) fn is_duration(value: &Datum) -> bool {
    let Some(text) = value.text() else {
        return matches!(value, Datum::Int(2..) | Datum::Number(_));
    };
    let unit = text.trim_start_matches(|next: char| next.is_ascii_digit() || next == '.');
    unit.len() < text.len()
        && flag(value).is_none()
        && ["", "ns", "us", "ms", "s", "m", "m0s"].contains(&unit.trim_start())
}

/// Returns the flags that are named after an update, and are true if it took effect.
///
/// `added`, `created` and `deleted` are not among them. They are often false after a success that
/// had nothing to change.
pub(crate) fn own_flags(function: Function) -> Names {
    match function {
        Function::Cas => &["swapped", "updated", "written", "stored"],
        Function::Acquire => &["acquired", "granted", "locked"],
        Function::Release => &["released", "unlocked"],
        Function::Write | Function::Put => &["written", "stored"],
        Function::Append => &["appended"],
        Function::Enqueue => &["enqueued"],
        _ => &[],
    }
}

/// A field that states something about the outcome.
pub(crate) struct Claim {
    pub(crate) status: Status,
    pub(crate) field: Field,
}

/// Removes the fields that state something about the outcome, and returns their claims.
pub(crate) fn claims(fields: &mut Fields, is_update: bool) -> Vec<Claim> {
    let mut found = Vec::new();
    for field in std::mem::take(&mut fields.0) {
        let nested = Fields::within(&field.value).filter(|_| field.is(STATUS) || field.is(RESULTS));
        let nested = nested.map(|mut inner| claims(&mut inner, is_update)).unwrap_or_default();
        match meaning(&field, is_update) {
            _ if !nested.is_empty() => found.extend(nested),
            Some(status) => found.push(Claim { status, field }),
            None => fields.0.push(field),
        }
    }
    found
}

/// Returns what a field states about the outcome, if anything.
pub(crate) fn meaning(field: &Field, is_update: bool) -> Option<Status> {
    let value = &field.value;
    let text = || Status::of_result(value);
    let blank = || is_none(value).then_some(Status::Blank);
    let or_if_false = |no| flag(value).map(|flag| if flag { Status::Ok } else { no });
    if field.is(ERRORS) {
        let is_ok = value.text().is_some_and(|text| text.eq_ignore_ascii_case("ok"));
        match is_ok {
            true => Some(Status::Returned),
            false if is_no_error(value) => is_set(value).then_some(Status::Blank),
            false => Some(Status::Unknown),
        }
    } else if field.is(ERROR_DETAILS) {
        let is_fine = is_no_error(value) || (field.name == "errors" && is_none(value));
        (!is_fine).then_some(Status::Unknown)
    } else if field.is(STATUS) {
        let code = Status::of_code(value).map(|status| match status {
            Status::Unrecognized => Status::Unclear,
            status => status,
        });
        code.or_else(|| or_if_false(Status::Unclear).or_else(blank).or_else(text))
            .or(Some(Status::Unclear))
    } else if field.is(CODES) {
        Status::of_code(value).or_else(text)
    } else if field.is(SUCCESS) || (field.is(APPLIED) && is_update) {
        let other = || value.text().map(|_| Status::Unrecognized);
        or_if_false(Status::Unclear).or_else(blank).or_else(text).or_else(other)
    } else if field.is(ACKNOWLEDGED) && is_update {
        or_if_false(Status::Unknown).or_else(blank)
    } else if field.is(RESPONDED) {
        flag(value).map(|flag| if flag { Status::Returned } else { Status::Unknown })
    } else if field.is(RESULTS) && is_update && matches!(value, Datum::Bool(_) | Datum::Nil) {
        or_if_false(Status::Unclear).or_else(blank)
    } else if field.is(RESULTS) || field.is(HINTS) {
        text()
    } else if flag(value) == Some(true) {
        // A flag such as `"failed": true`.
        Status::of_word(&field.name).filter(|status| status.is_trouble())
    } else {
        // A reason such as `"failed": "busy"` does not say whether the operation took effect.
        let is_reason = flag(value).is_none() && !is_none(value) && !matches!(value, Datum::Int(_));
        (is_reason && (field.is(FAIL_WORDS) || field.is(UNCLEAR_WORDS))).then_some(Status::Unclear)
    }
}
