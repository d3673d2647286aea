//! Simplifies the state of an `ActorModel` for display. Messages in flight become one list, timers
//! lose their wrappers, and a consistency tester shows only its completed operations.

use serde_json::{Map, Value};

use super::change::member;
use super::{Change, brief, changes};

/// The fields of an `ActorModelState`, other than `actor_states`, with one item for each actor.
const OF_ACTORS: [&str; 4] = ["timers_set", "random_choices", "crashed", "storages"];

/// Returns the nonempty fields of an initial state, or `None` if it is no `ActorModelState`.
pub(super) fn beginning(state: &Value) -> Option<Map<String, Value>> {
    let is_empty = |value: &Value| {
        matches!(value, Value::Null | Value::Bool(false)) || value.as_array() == Some(&Vec::new())
    };
    let mut fields = readable(state)?;
    fields.retain(|name, value| match value.as_array() {
        Some(items) if OF_ACTORS.contains(&name.as_str()) => !items.iter().all(is_empty),
        _ => !is_empty(value),
    });
    Some(fields)
}

/// Returns the changes of a step, or `None` if the states are not `ActorModelState`s. Messages that
/// leave the network are omitted, because the action already names the one that it consumes.
pub(super) fn step(before: &Value, after: &Value) -> Option<Vec<Change>> {
    let (mut old, mut new) = (readable(before)?, readable(after)?);
    let mut lists = vec!["network"];
    lists.extend(
        [before, after].iter().all(|it| returned(&it["history"]).is_some()).then_some("history"),
    );
    let mut added = Vec::new();
    for name in lists {
        let (old, new) = (old.shift_remove(name)?, new.shift_remove(name)?);
        let mut unmatched: Vec<_> = old.as_array()?.iter().collect();
        for item in new.as_array()? {
            match unmatched.iter().position(|known| *known == item) {
                Some(index) => _ = unmatched.swap_remove(index),
                None => added.push(member(name, None, Some(item))),
            }
        }
    }
    Some([changes(&Value::Object(old), &Value::Object(new)), added].concat())
}

fn readable(state: &Value) -> Option<Map<String, Value>> {
    let mut fields = state.as_object().filter(|it| it.contains_key("actor_states"))?.clone();
    for (name, inner) in [("timers_set", "/Timers"), ("random_choices", "/RandomChoices/map")] {
        for item in fields.get_mut(name)?.as_array_mut()? {
            *item = item.pointer_mut(inner)?.take();
        }
    }
    fields.insert("network".to_owned(), in_flight(state.get("network")?)?.into());
    if let Some(operations) = returned(state.get("history")?) {
        fields.insert("history".to_owned(), operations.into());
    }
    Some(fields)
}

/// Returns a description of each message in `network`, repeated for each copy in flight.
fn in_flight(network: &Value) -> Option<Vec<String>> {
    let (kind, content) = network.as_object()?.iter().next()?;
    let mut messages = Vec::new();
    if kind == "UnorderedDuplicating" {
        // The first field holds the messages. Skip the second, which is the last one delivered.
        for envelope in content.get(0)?.as_array()? {
            messages.push(opened(&brief(envelope))?);
        }
    }
    // The other two kinds of network are maps. `from_debug` parses an empty map as an array, so a
    // value that is not an object has no entries.
    let mut entries: Vec<_> = content.as_object().into_iter().flatten().collect();
    entries.sort_by_key(|(key, _)| *key);
    for (key, value) in entries {
        if let Some(copies) = value.as_u64() {
            messages.extend(std::iter::repeat_n(opened(key)?, copies as usize));
        } else {
            let (from, to) = key.strip_prefix("[Id(")?.strip_suffix(")]")?.split_once("),Id(")?;
            let queue = value.as_array()?.iter();
            messages.extend(queue.map(|message| format!("{} from {from} to {to}", brief(message))));
        }
    }
    Some(messages)
}

/// Rewrites the [`brief`] form of an envelope as "message from sender to receiver".
fn opened(envelope: &str) -> Option<String> {
    let (from, rest) = envelope.strip_prefix("Envelope(src=Id(")?.split_once(") dst=Id(")?;
    let (to, message) = rest.strip_suffix(')')?.split_once(") msg=")?;
    Some(format!("{message} from {from} to {to}"))
}

/// Describes the completed operations in `history`. Returns `None` unless it is one of Stateright's
/// consistency testers and is well formed.
fn returned(history: &Value) -> Option<Vec<String>> {
    let names = ["LinearizabilityTester", "SequentialConsistencyTester"];
    let tester = names.into_iter().find_map(|name| history.get(name))?;
    let threads = tester.get("history_by_thread").filter(|_| tester["is_valid_history"] == true)?;
    let mut returned = Vec::new();
    for (thread, operations) in threads.as_object().into_iter().flatten() {
        for operation in operations.as_array()? {
            let [call, result] = operation.as_array()?.last_chunk()?.each_ref().map(brief);
            returned.push(format!("{call} of {thread} returns {result}"));
        }
    }
    Some(returned)
}
