//! The requests and responses of a store in words, which all its clients share.

use bisim::store::{
    Answer, By, Bytes, Compare, Direction, KeyValue, Keys, Message, Operation, Property, Range,
    Relation, Request, Response, Revision, Txn,
};
use serde::Deserialize as _;
use serde_json::Value;

use super::Code;
use crate::report::{brief, counted, to_value};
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
    special: message,
    short,
    ..Code::NONE
};

fn short(value: &Value) -> Option<String> {
    Some(match Message::deserialize(value).ok()? {
        Message::Request { id, .. } => format!("request {}", id.0),
        Message::Response { id, .. } => format!("the response to request {}", id.0),
    })
}

fn message(value: &Value) -> Option<String> {
    let content = match Message::deserialize(value).ok()? {
        Message::Request { request: it, .. } => request(&it),
        Message::Response { result: Ok(Response { revision, answer: it }), .. } => {
            format!("{}, at revision {}", answer(&it).unwrap_or("done".to_owned()), revision.0)
        }
        Message::Response { result: Err(error), .. } => {
            format!("the error {}", brief(&to_value(&error)))
        }
    };
    Some(format!("{} ({content})", short(value)?))
}

fn request(request: &Request) -> String {
    match request {
        Request::Operation(it) => operation(it),
        Request::LeaseGrant { id, .. } => format!("grant lease {}", id.0),
        Request::LeaseKeepAlive(id) => format!("renew lease {}", id.0),
        Request::LeaseRevoke(id) => format!("revoke lease {}", id.0),
    }
}

fn operation(operation: &Operation) -> String {
    match operation {
        Operation::Range(it) => format!("read {}", range(it)),
        Operation::Put(put) => {
            let value =
                if put.value.is_empty() { "" } else { &format!("\"{}\" into ", text(&put.value)) };
            let lease =
                if put.lease.0 == 0 { "" } else { &format!(" under lease {}", put.lease.0) };
            format!("put {value}{}{lease}", text(&put.key))
        }
        Operation::DeleteRange(it) => format!("delete {}", keys(it)),
        Operation::Txn(it) => transaction(it),
    }
}

fn transaction(Txn { compare, success, failure }: &Txn) -> String {
    let all = |operations: &[Operation]| match operations {
        [] => "do nothing".to_owned(),
        _ => listed(&Vec::from_iter(operations.iter().map(operation))),
    };
    let conditions = listed(&Vec::from_iter(compare.iter().map(condition)));
    match (compare.is_empty(), failure.is_empty()) {
        (true, _) => all(success),
        (_, true) => format!("if {conditions}: {}", all(success)),
        _ => format!("if {conditions}: {}; else: {}", all(success), all(failure)),
    }
}

fn condition(Compare { keys: subject, relation, property }: &Compare) -> String {
    let (name, value) = match property {
        Property::Version(version) => ("version", *version),
        Property::Create(revision) => ("creation revision", revision.0),
        Property::Mod(revision) => ("revision", revision.0),
        Property::Lease(lease) => ("lease", lease.0),
        Property::Value(value) => {
            return format!(
                "the value of {} {} \"{}\"",
                keys(subject),
                verb(*relation),
                text(value)
            );
        }
    };
    match (relation, value, property) {
        (_, 1.., _) | (.., Property::Lease(_)) | (Relation::Less, ..) => {
            format!("the {name} of {} {} {value}", keys(subject), verb(*relation))
        }
        (Relation::Equal, ..) => format!("{} is absent", keys(subject)),
        _ => format!("{} exists", keys(subject)),
    }
}

fn verb(relation: Relation) -> &'static str {
    match relation {
        Relation::Equal => "is",
        Relation::Greater => "is above",
        Relation::Less => "is below",
        Relation::NotEqual => "is not",
    }
}

fn range(Range { keys: all, order, limit, max_create_revision }: &Range) -> String {
    let end = match order {
        (By::Create | By::Mod, Direction::Ascending) => "oldest",
        (By::Create | By::Mod, Direction::Descending) => "newest",
        (_, Direction::Ascending) => "first",
        (_, Direction::Descending) => "last",
    };
    let part = match limit {
        0 => String::new(),
        1 => format!("the {end} of "),
        _ => format!("the {end} {limit} of "),
    };
    match max_create_revision {
        Revision(0) => format!("{part}{}", keys(all)),
        Revision(last) => format!("{part}{} up to revision {last}", keys(all)),
    }
}

/// Names a set of keys. A prefix ends in an asterisk.
fn keys(keys: &Keys) -> String {
    match keys {
        Keys::One(key) => text(key),
        Keys::Between(first, _) if *keys == Keys::prefix(first) => format!("{}*", text(first)),
        Keys::Between(first, end) => format!("the keys from {} to {}", text(first), text(end)),
        Keys::From(first) => format!("the keys from {}", text(first)),
    }
}

/// Describes the result of an operation. Returns `None` for a write, which has none.
fn answer(result: &Answer) -> Option<String> {
    match result {
        Answer::Range { kvs, .. } if kvs.is_empty() => Some("found nothing".to_owned()),
        Answer::Range { kvs, .. } if kvs.len() > 3 => {
            Some(format!("found {}", counted(kvs.len(), "key")))
        }
        Answer::Range { kvs, .. } => {
            Some(format!("found {}", listed(&Vec::from_iter(kvs.iter().map(entry)))))
        }
        Answer::Txn { succeeded, answers } => {
            let verdict = if *succeeded { "succeeded" } else { "the condition is false" };
            let parts = [verdict.to_owned()].into_iter().chain(answers.iter().filter_map(answer));
            Some(Vec::from_iter(parts).join(", "))
        }
        _ => None,
    }
}

fn entry(KeyValue { key, value, .. }: &KeyValue) -> String {
    if value.is_empty() { text(key) } else { format!("\"{}\" in {}", text(value), text(key)) }
}

fn text(bytes: &Bytes) -> String {
    let text = str::from_utf8(bytes).ok().filter(|text| !text.contains(char::is_control));
    text.map_or_else(|| counted(bytes.len(), "byte"), str::to_owned)
}
