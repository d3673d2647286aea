//! The vocabularies in which the steps of a protocol's nodes are printed.
//!
//! A step becomes one sentence: the event, the changes of the nodes, and the messages that it
//! sends. The wording reads the JSON of a trace, so one table serves a model, its wrappers and the
//! code.

pub(crate) mod code;
mod corrections;
mod network;
mod phrases;
pub(crate) mod store;

use bisim_models::common::Params;
use serde::Serialize;
use serde_json::Value;

pub(crate) use code::Code;

use crate::report::{Trace, TraceStep, counted, to_value};
use crate::shared::sentences::{NEXT_LINE, joined, listed, reword_steps};

/// The vocabulary of one algorithm.
///
/// A *pattern* is the name of an enum variant, optionally followed by a condition on its fields, as
/// in `Vote granted=true`. The first pattern that matches applies. In a *template*, `{a.b}` stands
/// for the field at that path, `{}` for the whole value, and `{noun}` for [`noun`](Self::noun).
pub(crate) struct Words {
    /// The paper's word for a node.
    pub(crate) noun: &'static str,
    /// The notation that the sentences use, if it needs an explanation.
    pub(crate) legend: Option<&'static str>,
    /// The template that describes a model's node, for searches whose nodes start out different.
    pub(crate) prepared: Option<&'static str>,
    /// The pattern of each action of the model, with the templates of its subject and predicate.
    /// The predicate is empty if the step's changes and messages say enough.
    pub(crate) actions: &'static [(&'static str, &'static str, &'static str)],
    /// The pattern and template of each message and timer. An empty template hides a message that
    /// only repeats its action.
    pub(crate) values: &'static [(&'static str, &'static str)],
    /// The fields of a node whose changes are reported, each with a template for the new value. The
    /// path of a field may end with a condition on that value, as in `role=Leader`.
    pub(crate) fields: &'static [(&'static str, &'static str)],
    /// The path and the name of each field of a model's node or message that the sentences leave
    /// out, but that a seeded bug may get wrong.
    pub(crate) details: &'static [(&'static str, &'static str)],
    /// Lists the facts that matter at the end of a counterexample to the named property.
    pub(crate) ending: fn(&Params, &str, &Trace) -> Vec<String>,
    /// The words that only the code needs.
    pub(crate) code: Code,
}

/// The actions of the wrappers that add snapshots.
const COMMON_ACTIONS: &[(&str, &str, &str)] = &[
    ("Compact", "{noun} {node}", "takes a snapshot up to index {last}"),
    ("Compact", "{noun} {node}", "takes a snapshot"),
    ("Snapshot", "{noun} {node}", "takes a snapshot of length {length}"),
];

/// The templates of fields that imply a rise, each with its replacement for a number that falls.
const FALLS: [(&str, &str); 3] = [
    ("enters term {}", "falls back to term {}"),
    ("enters epoch {}", "falls back to epoch {}"),
    ("accepts epoch {}", "lowers its accepted epoch to {}"),
];

impl Words {
    /// The vocabulary without any words.
    pub(crate) const NONE: Self = Self {
        noun: "node",
        legend: None,
        prepared: None,
        actions: &[],
        values: &[],
        fields: &[],
        details: &[],
        ending: |_, _, _| Vec::new(),
        code: Code::NONE,
    };

    /// Returns a trace of a model that prints as sentences, with the same steps as `trace` but
    /// without states.
    pub(crate) fn reword(&self, trace: &Trace) -> Option<Trace> {
        let initial = self.start(trace).map_or_else(|| trace.initial.clone(), Value::String);
        reword_steps(trace, initial, &|before, step| Some(self.sentence(before, step)))
    }

    /// Describes the initial state. Returns `None` if the nodes differ and `prepared` does not fit.
    fn start(&self, trace: &Trace) -> Option<String> {
        let nodes = nodes(&trace.initial);
        let first = nodes.first()?;
        let mut parts = vec![format!("a cluster of {}", counted(nodes.len(), self.noun))];
        parts[0].extend(self.legend.map(|legend| format!("; {legend}")));
        if nodes.iter().any(|node| !self.changes(first, node).is_empty()) {
            for (id, node) in nodes.iter().enumerate() {
                parts.push(format!("{} {id} {}", self.noun, self.fill(self.prepared?, node)?));
            }
        }
        let in_flight = self.sent(&Value::Null, &trace.initial);
        parts.extend(in_flight.iter().map(|message| format!("the network holds {message}")));
        Some(parts.join(NEXT_LINE))
    }

    /// Describes each node of a state that fits `template`.
    pub(crate) fn each_node(&self, template: &str, state: &Value) -> Vec<String> {
        let line = |(id, node)| Some(format!("{} {id} {}", self.noun, self.fill(template, node)?));
        nodes(state).into_iter().enumerate().filter_map(line).collect()
    }

    /// Formats a part of a model's state, such as an entry, as the sentences do.
    pub(crate) fn name(&self, part: &impl Serialize) -> String {
        self.show(&to_value(part))
    }

    /// Describes a step. An action without a pattern keeps its raw title.
    fn sentence(&self, before: &Value, step: &TraceStep) -> String {
        let Some((subject, predicate)) = self.event(&step.action) else { return step.title() };
        let mut own: Vec<_> = Some(predicate).into_iter().filter(|it| !it.is_empty()).collect();
        let mut others = String::new();
        for (id, (old, new)) in nodes(before).into_iter().zip(nodes(&step.state)).enumerate() {
            let (name, changes) = (format!("{} {id}", self.noun), self.changes(old, new));
            if name == subject {
                own.extend(changes);
            } else if !changes.is_empty() {
                others += &format!("; {name} {}", joined(&changes));
            }
        }
        if subject != "the network" {
            let sent = self.sent(before, &step.state);
            own.extend(sent.iter().map(|message| format!("sends {message}")));
        }
        if own.is_empty() {
            own.push("repeats a message".to_owned());
        }
        format!("{subject} {}{others}", joined(&own))
    }

    /// Returns the subject and the predicate of an action.
    fn event(&self, action: &Value) -> Option<(String, String)> {
        self.actions.iter().chain(COMMON_ACTIONS).find_map(|(pattern, subject, predicate)| {
            let fields = phrases::matching(pattern, action)?;
            Some((self.fill(subject, fields)?, self.fill(predicate, fields)?))
        })
    }

    /// Returns a clause for each reported field that differs. A crashed node has no fields.
    fn changes(&self, old: &Value, new: &Value) -> Vec<String> {
        let mut seen = Vec::new();
        let clauses = self.fields.iter().filter_map(|(pattern, template)| {
            let (path, value) = phrases::select(pattern, new)?;
            let (_, earlier) = phrases::select(path, old)?;
            let is_new = !seen.contains(&path) && self.show(earlier) != self.show(value);
            seen.push(path);
            let fall =
                FALLS.iter().find(|it| it.0 == *template && value.as_u64() < earlier.as_u64());
            let template = fall.map_or(*template, |it| it.1);
            self.fill(template, value).filter(|clause| is_new && !clause.is_empty())
        });
        clauses.collect()
    }

    /// Describes each different message that a step has put into the network, with its receivers.
    fn sent(&self, before: &Value, after: &Value) -> Vec<String> {
        let mut sent: Vec<(String, Vec<String>)> = Vec::new();
        for (to, message) in network::added(before, after) {
            let (message, to) = (self.show(message), to.map(|to| to.to_string()));
            match sent.iter_mut().find(|(same, _)| *same == message) {
                Some((_, receivers)) => receivers.extend(to),
                None => sent.push((message, to.into_iter().collect())),
            }
        }
        let describe = |(message, receivers): (String, Vec<String>)| match &receivers[..] {
            [] => message,
            some => format!("{message} to {}", listed(some)),
        };
        sent.into_iter().filter(|(message, _)| !message.is_empty()).map(describe).collect()
    }
}

/// Returns the nodes of a state of a model.
fn nodes(state: &Value) -> Vec<&Value> {
    let state = state.get("base").unwrap_or(state);
    let list = ["servers", "acceptors"].iter().find_map(|key| state.get(key)?.as_array());
    list.into_iter().flatten().collect()
}
