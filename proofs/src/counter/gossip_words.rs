//! The states and steps of the three gossip counters' models, in plain words.

use bisim_models::common::Params;
use bisim_models::counter::gossip::{Action, EscrowCounter, GCounter, Payload, PnCounter, State};
use serde_json::Value;

use crate::report::{Trace, counted};
use crate::shared::sentences::{self, each, last_step, listed, news};
use crate::shared::words::{Code, Words};

/// A node's copy of a counter.
pub(super) trait Replica: Payload {
    /// Names the updates that the copy has counted, as in "2 increments by node 0".
    fn updates(&self) -> Vec<String>;
}

impl Replica for GCounter {
    fn updates(&self) -> Vec<String> {
        by_node(&self.0, "increment")
    }
}

impl Replica for PnCounter {
    fn updates(&self) -> Vec<String> {
        [by_node(&self.p.0, "increment"), by_node(&self.n.0, "decrement")].concat()
    }
}

impl Replica for EscrowCounter {
    fn updates(&self) -> Vec<String> {
        let mut updates = Vec::new();
        for (from, row) in self.r.iter().enumerate() {
            for (to, &count) in row.0.iter().enumerate().filter(|(_, count)| **count > 0) {
                updates.push(match from == to {
                    true => format!("{} by node {from}", counted(count.into(), "increment")),
                    false => {
                        format!("{} from node {from} to {to}", counted(count.into(), "transfer"))
                    }
                });
            }
        }
        [updates, by_node(&self.u.0, "decrement")].concat()
    }
}

fn by_node(counts: &[u8], noun: &str) -> Vec<String> {
    let nonzero = counts.iter().enumerate().filter(|(_, count)| **count > 0);
    nonzero.map(|(id, &count)| format!("{} by node {id}", counted(count.into(), noun))).collect()
}

pub(super) fn reword<C: Replica>(trace: &Trace) -> Option<Trace> {
    sentences::reword(trace, describe::<C>, sentence)
}

pub(super) fn fault<C: Replica>(_: &Params, trace: &Trace) -> Option<String> {
    let (before, after) = last_step::<State<C>>(trace)?;
    (0..).zip(before.counter.iter().zip(&after.counter)).find_map(|(id, (old, new))| {
        let mut both = new.clone();
        both.merge(old);
        if both != *new {
            return Some(format!("node {id} has forgotten an update"));
        }
        let other = after.counter.iter().position(|copy| copy.own(id) > new.own(id))?;
        Some(format!("node {other} counts more updates by node {id} than node {id} does"))
    })
}

fn describe<C: Replica>(state: &State<C>) -> String {
    format!("the true value is {}; {}", state.sum, copies(state))
}

fn copies<C: Replica>(state: &State<C>) -> String {
    each("node", &state.counter, |copy| format!("has {}", content(copy)))
}

fn content(copy: &impl Replica) -> String {
    match &copy.updates()[..] {
        [] => format!("the value {}", copy.value()),
        updates => format!("the value {} ({})", copy.value(), listed(updates)),
    }
}

fn sentence<C: Replica>(before: &State<C>, action: Action<C>, after: &State<C>) -> Option<String> {
    let event = match action {
        Action::Increment { node } => format!("node {node} increments"),
        Action::Decrement { node } => format!("node {node} decrements"),
        Action::Transfer { from, to } => {
            format!("node {from} gives node {to} a right to decrement")
        }
        Action::Gossip { from, to } => format!("node {to} merges the copy of node {from}"),
        Action::Send { from } => format!("node {from} sends its copy"),
        Action::Receive { to, message } => {
            format!("node {to} merges a copy with {}", content(&message))
        }
    };
    Some(event + &news(&copies(before), &copies(after)))
}

/// The events of the code.
pub(super) const CODE: Words = Words {
    values: &[
        ("Read", "read the count"),
        ("Update", "{}"),
        ("Increment", "add {}"),
        ("Decrement", "subtract {}"),
        ("Transfer", "transfer {amount} of its rights to node {to}"),
        ("Ok", "the count {}"),
        ("Err", "a refusal ({})"),
    ],
    fields: &[("counter", "now has {}")],
    code: Code {
        asked: "is asked to {}",
        states: &["has {counter}"],
        disks: &["{}"],
        special: counts,
        ..Code::NONE
    },
    ..Words::NONE
};

/// Describes a counter of the code, which consists of maps from nodes to their counts.
fn counts(value: &Value) -> Option<String> {
    let part = |(key, inner): (&String, &Value)| match (key.parse::<u32>(), &**key) {
        (Ok(node), _) if inner.is_number() => Some(format!("a count of {inner} for node {node}")),
        (Ok(node), _) => Some(format!("from node {node} {}", counts(inner)?)),
        (_, "p") => Some(format!("as increments {}", counts(inner)?)),
        (_, "n" | "u") => Some(format!("as decrements {}", counts(inner)?)),
        (_, "r") => Some(format!("as rights {}", counts(inner)?)),
        _ => None,
    };
    let parts = value.as_object()?.iter().map(part).collect::<Option<Vec<_>>>()?;
    Some(if parts.is_empty() { "no counts".to_owned() } else { listed(&parts) })
}
