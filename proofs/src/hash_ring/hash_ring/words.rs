//! The states and steps of the hash ring's model, in plain words.

use std::collections::{BTreeMap, BTreeSet};

use bisim_models::hash_ring::ring::{Action, State, owner};

use crate::report::Trace;
use crate::shared::sentences::{self, named};

pub(super) fn reword(trace: &Trace) -> Option<Trace> {
    sentences::reword(trace, describe, sentence)
}

fn describe(state: &State) -> String {
    let points = state.ring.iter().map(|point| format!("{}@{}", point.node, point.slot));
    match &points.collect::<Vec<_>>()[..] {
        [] => "the ring is empty; a point is written as node@position".to_owned(),
        points => format!("the ring is [{}]", points.join(" ")),
    }
}

fn sentence(before: &State, action: Action, after: &State) -> Option<String> {
    let event = match action {
        Action::AddNode { node, weight } => format!("node {node} joins with weight {weight}"),
        Action::RemoveNode { node } => format!("node {node} leaves"),
        Action::Reweigh { node, weight } => format!("node {node} gets weight {weight}"),
        Action::LookUp { key, node } => {
            return Some(format!("a lookup at position {key} finds {}", named("node", node)));
        }
        Action::PreferenceList { key, nodes } => {
            return Some(format!("the replicas of position {key} are {}", named("node", nodes)));
        }
    };
    // Each point ends a range of keys that have the same owner.
    let mut moves = BTreeMap::<_, BTreeSet<_>>::new();
    for key in before.ring.iter().chain(&after.ring).map(|point| point.slot) {
        let (from, to) = (owner(&before.ring, key), owner(&after.ring, key));
        if from.is_some() && from != to {
            moves.entry([from, to].map(|it| named("node", it))).or_default().insert(key);
        }
    }
    let moves = moves.iter().map(|([from, to], keys)| {
        format!("; the keys at {} move from {from} to {to}", named("position", keys))
    });
    Some(format!("{event}; {}{}", describe(after), moves.collect::<String>()))
}
