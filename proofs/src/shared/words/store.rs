//! The requests and responses of a store in words, which all its clients share.

use bisim::store::{Answer, Bytes, Error, KeyValue, Keys, Message, Operation, Request, Txn};
use serde::Deserialize as _;
use serde_json::Value;

use super::Code;
use crate::report::counted;
use crate::shared::sentences::listed;

/// The words of a store and of its clients' sessions.
pub(crate) const CODE: Code = Code {
    server: Some("the store"),
    asked: "is asked to {}",
    timers: &[
        ("Look", "polling timer"),
        ("Renew", "renewal timer"),
        ("Lease =false", "lease timer A"),
        ("Lease", "lease timer B"),
        ("Server", "timer for the expiry of lease {}"),
    ],
    ..Code::NONE
};

/// The names of a client's requests, and of the keys in its responses.
///
/// Each pattern is a verb and the start of a key, and the first that fits applies. The verb is
/// `put`, `delete`, `read`, `if` for a comparison, or `found` for a key in a response. In a name,
/// `{}` stands for the rest of the key, and `{value}` and `{lease}` for those of a found key.
pub(crate) type Names = &'static [(&'static str, &'static str)];

/// Describes a request by its purpose, or a response by what it has found.
pub(crate) fn message(value: &Value, names: Names) -> Option<String> {
    Some(match Message::deserialize(value).ok()? {
        Message::Request { id, request } => {
            format!("request {} ({})", id.0, purpose(&request, names))
        }
        Message::Response { id, result } => {
            let result = match result {
                Ok(response) => outcome(&response.answer, names),
                // The store never returns this error, so the checks inject it as a late one.
                Err(Error::TooLarge) => "an error, such as a timeout".to_owned(),
                Err(error) => format!("the error \"{error}\""),
            };
            format!("the response to request {} ({result})", id.0)
        }
    })
}

fn purpose(request: &Request, names: Names) -> String {
    match request {
        Request::Operation(operation) => {
            let parts = parts(operation);
            name(&parts, names).unwrap_or_else(|| listed(&parts))
        }
        Request::LeaseGrant { id, .. } => format!("grant lease {}", id.0),
        Request::LeaseKeepAlive(id) => format!("renew lease {}", id.0),
        Request::LeaseRevoke(id) => format!("revoke lease {}", id.0),
    }
}

/// Returns the verb and the key of each part of `operation`, except those of a failed transaction.
fn parts(operation: &Operation) -> Vec<String> {
    let part = |verb: &str, keys: &Keys| match keys {
        Keys::One(key) => format!("{verb} {}", text(key)),
        Keys::Between(first, _) | Keys::From(first) => format!("{verb} {}*", text(first)),
    };
    match operation {
        Operation::Range(range) => vec![part("read", &range.keys)],
        Operation::Put(put) => vec![format!("put {}", text(&put.key))],
        Operation::DeleteRange(keys) => vec![part("delete", keys)],
        Operation::Txn(Txn { compare, success, .. }) => {
            let conditions = compare.iter().map(|it| part("if", &it.keys));
            conditions.chain(success.iter().flat_map(parts)).collect()
        }
    }
}

fn name(parts: &[String], names: Names) -> Option<String> {
    names.iter().find_map(|(pattern, name)| {
        Some(name.replace("{}", parts.iter().find_map(|part| part.strip_prefix(pattern))?))
    })
}

fn outcome(answer: &Answer, names: Names) -> String {
    let found = found(answer).into_iter().filter_map(|KeyValue { key, value, lease, .. }| {
        let name = name(&[format!("found {}", text(key))], names).filter(|it| !it.is_empty())?;
        Some(name.replace("{value}", &text(value)).replace("{lease}", &lease.0.to_string()))
    });
    let is_refused = matches!(answer, Answer::Txn { succeeded: false, .. });
    let verdict = if is_refused { "nothing changed" } else { "done" };
    match &Vec::from_iter(found)[..] {
        [] => verdict.to_owned(),
        many @ [_, _, _, _, ..] => format!("{verdict}; found {}", counted(many.len(), "key")),
        few => format!("{verdict}; found {}", listed(few)),
    }
}

fn found(answer: &Answer) -> Vec<&KeyValue> {
    match answer {
        Answer::Range { kvs, .. } => kvs.iter().collect(),
        Answer::Txn { answers, .. } => answers.iter().flat_map(found).collect(),
        _ => Vec::new(),
    }
}

fn text(bytes: &Bytes) -> String {
    let text = str::from_utf8(bytes).ok().filter(|text| !text.contains(char::is_control));
    text.map_or_else(|| counted(bytes.len(), "byte"), str::to_owned)
}
