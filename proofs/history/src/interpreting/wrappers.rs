//! Reports an input error instead of a violation if a result is structured unlike any write.
//!
//! A client may record a result in a wrapper, such as `{:value 1, :version 7}` for the value 1. No
//! linearization explains that result, although the system may be correct.

use crate::datum::Datum;
use crate::error::ReadError;
use crate::interpreting::plan::{Plan, Subhistory};
use crate::interpreting::request::Request;
use crate::interpreting::written::{Written, steps};
use crate::object::{Function, Object};
use crate::reading::entry::Verb;

/// Returns the elements of `state` if the object is a set or a queue, and otherwise `state` itself.
pub(crate) fn contents(object: Object, state: &Datum) -> &[Datum] {
    match object {
        Object::Set | Object::Queue => state.members(),
        _ => std::slice::from_ref(state),
    }
}

/// Returns the values that an operation read, dequeued, or matched in a successful `cas`.
pub(crate) fn seen(object: Object, request: &Request) -> Vec<&Datum> {
    let Some(answer) = &request.answer else { return Vec::new() };
    match request.function() {
        Function::Read | Function::Get => contents(object, answer).iter().collect(),
        Function::Dequeue if request.verb == Verb::Drain => answer.members().iter().collect(),
        Function::Dequeue => vec![answer],
        Function::Cas if *answer != Datum::Bool(false) => {
            request.input.members().iter().take(1).collect()
        }
        Function::Txn => steps(request, false).collect(),
        _ => Vec::new(),
    }
}

/// Fails if a violation may depend on an observed value whose structure matches no written value.
/// `conflict` holds the operations that show the violation, as indices into `key.requests`.
pub(crate) fn refuse_other_shapes(
    plan: &Plan,
    key: &Subhistory,
    conflict: &[usize],
) -> Result<(), ReadError> {
    let initial = contents(key.object, &key.initial.0);
    // If the history writes no value other than `nil`, a result may be any scalar or have the
    // structure of the initial value.
    let (has_writes, mut unwritten) = (!plan.written.is_empty(), Written::default());
    initial.iter().chain([&Datum::Int(0)]).for_each(|value| unwritten.add(value));
    let shapes = if has_writes { &plan.written } else { &unwritten };
    let is_missing = |value: &Datum| value.is_nil() || value.text() == Some("");
    let is_odd =
        |value| !(is_missing(value) || shapes.has_shape_of(value) || initial.contains(value));

    // Also check the updates that are not in `conflict`. A `cas` or a dequeue that observed a value
    // in a wrapper, such as `{:value 1}` for 1, cannot take effect in the search. The violation may
    // then show in other operations.
    let updates = key.requests.iter().filter(|request| !request.function().reads());
    let mut suspects = conflict.iter().map(|id| &key.requests[*id]).chain(updates);
    let Some((request, value)) = suspects
        .find_map(|it| Some((it, seen(key.object, it).into_iter().find(|value| is_odd(value))?)))
    else {
        return refuse_map_of_registers(plan, key, conflict);
    };
    let mut all = plan.subhistories.iter().flat_map(|key| &key.requests);
    let cure = if has_writes {
        "record the result in the same form as the written values, or use the event type info if \
         the result is an error"
    } else if all.all(|it| it.function().reads() && it.answer == request.answer) {
        "if this is the initial value, pass it with --initial, as JSON or EDN"
    } else {
        "record the operations that wrote this value"
    };
    let is_answer = request.answer.as_ref() == Some(value);
    let value = if is_answer { "this result".to_owned() } else { value.to_string() };
    let why = format!("no written value has the same structure as {value}: {cure}");
    Err(request.wrong_answer(&why))
}

/// Fails if the initial value of a violated `Registers` object seems to be a map from registers to
/// values, as in Knossos: it is a map, but no operation reads it or writes a map like it.
fn refuse_map_of_registers(
    plan: &Plan,
    key: &Subhistory,
    conflict: &[usize],
) -> Result<(), ReadError> {
    let (initial @ Datum::Map(_), Object::Registers) = (&key.initial.0, key.object) else {
        return Ok(());
    };
    let is_seen = key.requests.iter().any(|it| seen(key.object, it).contains(&initial));
    match conflict.first() {
        Some(&id) if !is_seen && !plan.written.has_shape_of(initial) => Err(key.requests[id]
            .wrong_answer(&format!(
                "--initial gives every register the whole value {initial}: pass a single value for \
                 all registers, or begin the history with a transaction that writes each register"
            ))),
        _ => Ok(()),
    }
}
