//! The difference between two lists of messages in flight, as removed and added messages.
//!
//! A message's position in such a list means nothing: it shifts whenever another message arrives or
//! is sent. JSON does not tell a set from an array, so the name of the field decides.
//!
//! This is text for people. A trace's own changes, which its JSON has, keep their positions.

use serde_json::Value;

use super::change::member;
use super::{Change, Trace, actors};

/// The names of the fields that hold messages in flight, directly or in their parts.
const FIELDS: [&str; 4] = ["messages", "msgs", "network", "in_flight"];

/// One copy of a message, with the sender and the receiver if it is on a link.
type Message<'a> = (Option<[u64; 2]>, &'a Value);

/// Returns the fields in which two states differ, with messages as removed and added.
#[doc(hidden)]
pub fn changes_to_show(before: &Value, after: &Value) -> Vec<Change> {
    reworded(super::changes(before, after), before, after)
}

/// Returns a trace whose changes show messages as removed and added.
pub(super) fn to_show(trace: &Trace) -> Trace {
    let mut shown = trace.clone();
    let mut before = &shown.initial;
    for step in shown.stem.iter_mut().chain(&mut shown.cycle) {
        // The changes of an actor system already name its messages.
        if actors::step(before, &step.state).is_none() {
            step.changed = reworded(std::mem::take(&mut step.changed), before, &step.state);
        }
        before = &step.state;
    }
    shown
}

/// Replaces the changes within each list of messages by its removed and added messages.
fn reworded(changed: Vec<Change>, before: &Value, after: &Value) -> Vec<Change> {
    let mut lists = Vec::new();
    find_lists("", before, after, &mut lists);
    let mut shown = Vec::new();
    for change in changed {
        let is_within = |list: &str| {
            change.path.strip_prefix(list).is_some_and(|it| it.is_empty() || it.starts_with('.'))
        };
        match lists.iter_mut().find(|(path, _)| is_within(path)) {
            // Replace the list's first change by all its message changes. `append` empties
            // `messages`, so the list's later changes add nothing.
            Some((_, messages)) => shown.append(messages),
            None => shown.push(change),
        }
    }
    shown
}

/// Collects the path of each list of messages that has changed, with its changes.
fn find_lists(path: &str, before: &Value, after: &Value, found: &mut Vec<(String, Vec<Change>)>) {
    let join = |key: &str| if path.is_empty() { key.to_owned() } else { format!("{path}.{key}") };
    match (before, after) {
        _ if before == after => {}
        (Value::Object(old), Value::Object(new)) => {
            for (key, old) in old {
                find_lists(&join(key), old, new.get(key).unwrap_or(&Value::Null), found);
            }
        }
        (Value::Array(old), Value::Array(new)) => match changes(path, old, new) {
            Some(messages) => found.push((path.to_owned(), messages)),
            None if old.len() == new.len() => {
                for (index, (old, new)) in old.iter().zip(new).enumerate() {
                    find_lists(&join(&index.to_string()), old, new, found);
                }
            }
            None => {}
        },
        _ => {}
    }
}

/// Returns the removed messages, which only `old` has, and then the added ones. Returns `None` if
/// `old` and `new` are not lists of messages, or if they hold the same messages.
fn changes(path: &str, old: &[Value], new: &[Value]) -> Option<Vec<Change>> {
    let items = || old.iter().chain(new);
    // Positions matter in a list of counters, flags or empty slots, and in a list with one queue
    // for each node. Such a list is not a bag of messages.
    let is_scalar = |item: &Value| item.is_null() || item.is_boolean() || item.is_number();
    let is_queue = |item: &Value| {
        link(item).is_none() && item.as_array().is_some_and(|all| !all.iter().any(is_scalar))
    };
    if !path.split('.').any(|name| FIELDS.contains(&name))
        || items().any(is_scalar)
        || old.len() == new.len() && items().all(is_queue)
    {
        return None;
    }
    let (mut removed, mut added) = (messages(old), messages(new));
    // Drop the common suffix first: a set of all messages ever sent is long, and changes little.
    while removed.last().is_some_and(|last| added.last() == Some(last)) {
        (_, _) = (removed.pop(), added.pop());
    }
    added.retain(|message| {
        let index = removed.iter().position(|old| old == message);
        index.map(|index| removed.remove(index)).is_none()
    });
    let located = |ends: Option<[u64; 2]>| match ends {
        Some([from, to]) => format!("{path}.{from}.{to}"),
        None => path.to_owned(),
    };
    let removed = removed.into_iter().map(|(ends, it)| member(&located(ends), Some(it), None));
    let added = added.into_iter().map(|(ends, it)| member(&located(ends), None, Some(it)));
    Some(removed.chain(added).collect::<Vec<_>>()).filter(|changes| !changes.is_empty())
}

/// Returns each copy of each message in a list.
fn messages(items: &[Value]) -> Vec<Message<'_>> {
    let mut all = Vec::with_capacity(items.len());
    for item in items {
        if let Some((ends, queue)) = link(item) {
            all.extend(queue.iter().map(|message| (Some(ends), message)));
        } else {
            let (message, copies) = counted(item).unwrap_or((item, 1));
            all.extend(std::iter::repeat_n((None, message), copies.into()));
        }
    }
    all
}

/// Parses a network link between two nodes, with its queued messages: `[[from, to], queue]`.
fn link(item: &Value) -> Option<([u64; 2], &[Value])> {
    let [ends, Value::Array(queue)] = item.as_array()?.as_slice() else { return None };
    let [from, to] = ends.as_array()?.as_slice() else { return None };
    Some(([from.as_u64()?, to.as_u64()?], queue))
}

/// Parses a member of Raft's message bag: `[message, copies]`. The message must have an `mterm`,
/// because in other models the number in such a pair may be a node id.
fn counted(item: &Value) -> Option<(&Value, u8)> {
    let [message, copies] = item.as_array()?.as_slice() else { return None };
    message.as_object()?.values().next()?.get("mterm")?;
    Some((message, copies.as_u64()?.try_into().ok()?))
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::changes_to_show;

    fn shown(field: &str, before: Value, after: Value) -> String {
        let found = changes_to_show(&json!({ field: before }), &json!({ field: after }));
        found.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ")
    }

    #[test]
    fn messages_are_removed_and_added_whatever_their_positions() {
        let [a, b, c] = [1, 2, 3].map(|to| json!({ "Ask": { "to": to } }));
        for (before, after, expected) in [
            (json!([a, b]), json!([b, c]), "msgs -Ask(to=1), msgs +Ask(to=3)"),
            (json!([a, c]), json!([a, b, c]), "msgs +Ask(to=2)"),
            (json!([a, a, b]), json!([a, b]), "msgs -Ask(to=1)"),
            (json!([[a, 0]]), json!([[a, 2]]), "msgs -[Ask(to=1),0], msgs +[Ask(to=1),2]"),
            (json!([[[], [a]]]), json!([[[], [b]]]), "msgs.0.1 -Ask(to=1), msgs.0.1 +Ask(to=2)"),
            (
                json!([[[0, 1], [a]], [[1, 0], [b]]]),
                json!([[[1, 0], [b]], [[2, 0], [a]]]),
                "msgs.0.1 -Ask(to=1), msgs.2.0 +Ask(to=1)",
            ),
        ] {
            assert_eq!(shown("msgs", before, after), expected);
        }
    }

    #[test]
    fn a_bag_shows_the_copy_that_comes_or_goes() {
        let [a, b] = [1, 2].map(|term| json!({ "Vote": { "mterm": term } }));
        let shown = shown("messages", json!([[a, 2]]), json!([[a, 1], [b, 1]]));
        assert_eq!(shown, "messages -Vote(mterm=1), messages +Vote(mterm=2)");
    }

    #[test]
    fn other_lists_keep_their_positions_and_a_new_order_is_a_change() {
        let (ab, ba, bc) = (json!(["a", "b"]), json!(["b", "a"]), json!(["b", "c"]));
        assert_eq!(shown("pc", ab.clone(), bc), "pc.0: a→b, pc.1: b→c");
        assert_eq!(shown("msgs", ab, ba), "msgs.0: a→b, msgs.1: b→a");
        assert_eq!(shown("network", json!([null, "a"]), json!(["b", "a"])), "network.0: –→b");
    }
}
