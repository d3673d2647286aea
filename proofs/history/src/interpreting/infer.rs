//! Infers the object of each key and its initial value, if the user does not specify them.

use crate::budget::Budget;
use crate::datum::Datum;
use crate::error::ReadError;
use crate::interpreting::request::{Conventions, Request};
use crate::object::{Function, Object};
use crate::reading::entry::Verb;

/// Infers the object (data type) of each key from its operations. The other keys settle some
/// ambiguous cases: for example, a key that is only read, as an integer, is a counter if another
/// key is a counter.
pub(crate) fn objects(
    keys: &[Vec<Request>],
    conventions: Conventions,
    budget: &Budget<'_>,
) -> Result<Vec<Object>, ReadError> {
    let own = keys.iter().map(|requests| {
        budget.spend(0).map_err(ReadError::at(1))?;
        object(requests, conventions)
    });
    let own = own.collect::<Result<Vec<_>, _>>()?;
    if own.contains(&Object::Tokens) {
        refuse_status_as_token(keys)?;
    }
    let [counters, sets, stores] =
        [Object::Counter, Object::Set, Object::KeyValue].map(|object| own.contains(&object));
    let settle = |(requests, own): (&Vec<Request>, Object)| {
        let observers = requests.iter().filter(|request| request.function().answers());
        let answer = observers.filter_map(|read| read.answer.as_ref()).find(|seen| !seen.is_nil());
        let only = |is: fn(Function) -> bool| requests.iter().all(|one| is(one.function()));
        match answer {
            Some(Datum::Int(_)) if counters && only(Function::reads) => Object::Counter,
            Some(Datum::List(_) | Datum::Set(_)) if sets && only(Function::reads) => Object::Set,
            Some(Datum::Text(text)) if stores && own == Object::Register && text.is_empty() => {
                Object::KeyValue
            }
            None if sets && own == Object::Counter && only(|f| f != Function::AddAndGet) => {
                Object::Set
            }
            _ => own,
        }
    };
    Ok(keys.iter().zip(own).map(settle).collect())
}

/// Fails if every `acquire` in a file of records returns the same number, and some key has two of
/// them. The number is then a status, or else a fencing token that never increases.
fn refuse_status_as_token(keys: &[Vec<Request>]) -> Result<(), ReadError> {
    let is_grant = |it: &&Request| it.function() == Function::Acquire && it.answer.is_some();
    let second = keys.iter().find_map(|requests| requests.iter().filter(is_grant).nth(1));
    let Some(second) = second.filter(|request| request.record.is_some()) else { return Ok(()) };
    if keys.iter().flatten().filter(is_grant).any(|other| other.answer != second.answer) {
        return Ok(());
    }
    Err(second.wrong_answer(
        "every acquire returns this number: remove the field if it is a status, or pass --object \
         tokens if it is a fencing token",
    ))
}

/// Infers the object of one key from all its operations. If no object supports them all, tries
/// again without those that the search does not need, such as failed writes.
fn object(requests: &[Request], conventions: Conventions) -> Result<Object, ReadError> {
    let calls: Vec<_> = requests.iter().map(|request| request.plain(conventions)).collect();
    let of_first = |length: usize| {
        let counted = calls[..length].iter().zip(requests).filter(|(_, of)| of.counts(conventions));
        Object::of(counted.map(|(call, _)| call))
    };
    Object::of(calls.iter()).or_else(|| of_first(calls.len())).ok_or_else(|| {
        let lengths: Vec<_> = (1..calls.len()).collect();
        let odd = &requests[lengths.partition_point(|length| of_first(*length).is_some())];
        let why = format!(
            "no data type supports both {} (line {}) and the earlier operations on its key: give \
             each object its own key, or choose a type with --object",
            odd.verb, odd.begin.line
        );
        ReadError { line: requests[0].begin.line, why }
    })
}

/// The values that a key-value store returns for an absent key: `nil` or the empty string.
pub(crate) struct Missing {
    pub(crate) initial: Datum,
    pub(crate) deleted: Datum,
}

impl Missing {
    /// Infers the value of a new key and of a deleted key, for all keys together. The initial value
    /// is `nil` or `""`, whichever more operations saw before any write could have stored it. On a
    /// tie, it is the value that was seen more often in all, and else `""`.
    pub(crate) fn new<'r>(keys: impl Iterator<Item = &'r Vec<Request>> + Clone) -> Self {
        let empty = Datum::from("");
        let [(nil_seen, nil_first), (empty_seen, empty_first)] = [&Datum::Nil, &empty].map(|it| {
            let counts = keys.clone().map(|requests| sightings(requests, it));
            counts.fold((0, 0), |sum, one| (sum.0 + one.0, sum.1 + one.1))
        });
        let nil_if = |is_nil| if is_nil { Datum::Nil } else { empty.clone() };
        Self {
            initial: nil_if((nil_first, nil_seen) > (empty_first, empty_seen)),
            deleted: nil_if(nil_seen > 0 || empty_seen == 0),
        }
    }
}

/// Returns how many operations saw `value`, and how many of those ended before the first write of
/// `value` or delete began. A `cas` that expects `value` counts as seeing it unless it failed.
fn sightings(requests: &[Request], value: &Datum) -> (usize, usize) {
    let cas = |request: &Request, at: usize| {
        request.function() == Function::Cas && request.input.members().get(at) == Some(value)
    };
    let writes = |request: &&Request| {
        let is_value = !request.function().reads() && request.input == *value;
        let has_failed = request.end.is_some() && request.answer.is_none();
        !has_failed && (is_value || request.verb == Verb::Delete || cas(request, 1))
    };
    let written = requests.iter().find(writes).map_or(usize::MAX, |write| write.begin.event);
    let saw = requests.iter().filter(|request| match &request.answer {
        Some(answer) if request.function().reads() => answer == value,
        Some(answer) => *answer != Datum::Bool(false) && cas(request, 0),
        None => request.end.is_none() && cas(request, 0),
    });
    let is_first = |request: &&Request| request.end.is_some_and(|end| end.event < written);
    (saw.clone().count(), saw.filter(is_first).count())
}
