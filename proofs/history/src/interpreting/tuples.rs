//! Values of the form `[key value]`, as `jepsen.independent` and Maelstrom write them.

use std::collections::BTreeSet;

use crate::datum::Datum;
use crate::error::ReadError;
use crate::interpreting::request::Request;
use crate::object::Function;
use crate::reading::entry::Verb;

/// Returns whether the values are `[key value]` pairs, which is so if some invocation makes sense
/// only with a key. Writes of pairs are not enough, because a register may hold pairs.
pub(crate) fn detect(requests: &[Request]) -> Result<bool, ReadError> {
    use Function::{Acquire, AddAndGet, Append, Cas, Dequeue, Get, Read, Release, Txn};
    let all_fit = requests.iter().all(|request| {
        let fits = |[_, value]: &[Datum; 2]| request.function() != Cas || value.pair().is_some();
        request.input.pair().is_some_and(fits)
            || (request.input.is_nil() && request.function().reads())
    });
    let needs_key = |request: &Request| {
        request.input.pair().is_some_and(|[key, value]| match request.verb {
            Verb::Delete | Verb::Drain | Verb::Call(Read | Get | Dequeue | Acquire | Release) => {
                value.is_nil() && !key.is_nil()
            }
            Verb::Call(Cas | Txn | AddAndGet) => {
                all_fit && matches!(key, Datum::Int(_) | Datum::Text(_))
            }
            Verb::Call(Append) => all_fit && value.text().is_some(),
            Verb::Call(_) => false,
        })
    };
    if requests.iter().any(needs_key) {
        return Ok(true);
    }
    refuse_other_keys(requests).map(|()| false)
}

/// Fails if the argument of a read seems to name a key, although not as a `[key value]` pair.
fn refuse_other_keys(requests: &[Request]) -> Result<(), ReadError> {
    let writes = requests.iter().filter(|request| request.function().overwrites());
    let mut keys = BTreeSet::new();
    for write in writes {
        match &write.input {
            Datum::Map(fields) => keys.extend(fields.iter().flat_map(Datum::members)),
            other => keys.extend(other.pair().map(|[key, _]| key)),
        }
    }
    let names_key = |read: &&Request| {
        read.function().reads()
            && !read.input.is_nil()
            && read.answer.as_ref().is_some_and(|answer| *answer != read.input)
            && (keys.contains(&read.input) || !read.input.members().is_empty())
    };
    let Some(read) = requests.iter().find(names_key) else { return Ok(()) };
    // Suggest `--key-tuples false` only if the argument matches no key of a write. Otherwise that
    // option could merge different keys and cause a false violation.
    let mut parts = read.input.members().iter().flat_map(|it| it.members().iter().chain([it]));
    let is_key = keys.contains(&read.input) || parts.any(|part| keys.contains(part));
    let other =
        if is_key { "" } else { ", or pass --key-tuples false if the read's value is not a key" };
    let why = format!("a read takes no argument: put the key in the field `key`{other}");
    Err(read.wrong_input(&why))
}

/// Splits the `[key value]` argument and result of `request`, and moves the key to `request.key`.
/// If the request already has a key, the two keys form a pair.
pub(crate) fn split(request: &mut Request) -> Result<(), ReadError> {
    let answered = request.answer.as_ref().and_then(Datum::pair).cloned();
    let [key, input] = match (request.input.pair(), &answered) {
        (Some(pair), _) => pair.clone(),
        (None, answered) if request.input.is_nil() && request.function().reads() => {
            [answered.as_ref().map_or(Datum::Nil, |[key, _]| key.clone()), Datum::Nil]
        }
        _ if request.function() == Function::Cas && request.input.members().len() == 3 => {
            return Err(request.wrong_input("expected [key [old new]]: put both values in a list"));
        }
        _ => {
            return Err(request.wrong_input(
                "expected [key value]: write the key in every operation, or in none",
            ));
        }
    };
    match (answered, &request.answer) {
        (Some([same, answer]), _) if same == key => request.answer = Some(answer),
        (Some(_), _) => {
            return Err(request.wrong_answer("call and result have different keys"));
        }
        (None, Some(answer)) if request.function().answers() && !answer.is_nil() => {
            return Err(request.wrong_answer(
                "this result lacks the key that the other operations have: write it as [key value]",
            ));
        }
        (None, _) => {}
    }
    request.input = input;
    request.is_mismatch |= request.is_mismatch_if_keyed;
    request.key = match std::mem::take(&mut request.key) {
        Datum::Nil => key,
        outer => Datum::List([outer, key].into()),
    };
    Ok(())
}
