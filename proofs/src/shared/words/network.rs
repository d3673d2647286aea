//! The messages in flight, in the JSON of a model.

use serde_json::Value;

use super::phrases::select;

/// One copy of a message, with its receiver unless it is a broadcast.
type InFlight<'a> = (Option<u64>, &'a Value);

/// Returns the messages that only the second state has in flight.
pub(super) fn added<'a>(before: &Value, after: &'a Value) -> Vec<InFlight<'a>> {
    let (mut old, mut new) = (in_flight(before), in_flight(after));
    new.retain(|message| {
        let index = old.iter().position(|earlier| earlier == message);
        index.map(|index| old.swap_remove(index)).is_none()
    });
    new
}

fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

fn in_flight(state: &Value) -> Vec<InFlight<'_>> {
    let (state, mut all) = (state.get("base").unwrap_or(state), Vec::new());
    // Raft's model has a bag of `[message, copies]`.
    for pair in items(&state["messages"]) {
        let to = select("*.mdest", &pair[0]).and_then(|(_, to)| to.as_u64());
        all.extend((0..pair[1].as_u64().unwrap_or(1)).map(|_| (to, &pair[0])));
    }
    // The models of Paxos have a set of messages, and Zab's has a queue at `[from][to]`.
    for item in items(&state["msgs"]) {
        all.extend(item.is_object().then_some((None, item)));
        for (to, queue) in (0..).zip(items(item)) {
            all.extend(items(queue).map(|message| (Some(to), message)));
        }
    }
    all
}
