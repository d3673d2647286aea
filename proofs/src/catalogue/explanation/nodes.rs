//! The events of a protocol's nodes, each above the model's sentences for it.

use serde_json::Value;

use super::{below, sentences};
use crate::report::{Annotation, Change, Trace, TraceStep, brief, changes_to_show, fold};

/// The options that a read of the store has by default. They would fill half of each transaction.
const DEFAULTS: [&str; 3] = [" order=[Key,Ascending]", " limit=0", " max_create_revision=0"];
/// The fields of a cluster's state that only the check uses.
const BOOKKEEPING: [&str; 4] = ["steps", "before", "counted", "crashes_left"];

/// Formats a run of a cluster. The last event gets `mark`. The last two events of its node also get
/// their raw changes, and so does each restart, because a node may have forgotten something.
/// `annotations` is empty if the run was not compared with a model.
pub(super) fn run(target: &str, trace: &Trace, annotations: &[Annotation], mark: &str) -> String {
    let failing_node = trace.stem.last().and_then(|step| step.lane);
    let own = (0..trace.stem.len()).rev().filter(|&index| trace.stem[index].lane == failing_node);
    let detailed: Vec<_> = own.take(2).collect();

    let (mut text, mut before) = (String::new(), &trace.initial);
    for (index, step) in trace.stem.iter().enumerate() {
        let event = sentence(step, &trace.lanes);
        let mark = if index + 1 == trace.len() { mark } else { "" };
        text += &(fold(format!("{:>4}  {event}  {mark}", index + 1).trim_end(), 10) + "\n");
        if let Some(annotation) = annotations.get(index).filter(|it| !it.model.is_empty()) {
            text += &below(&format!("in the model, {}", sentences(target, &annotation.model)));
        }
        if detailed.contains(&index) || step.action.get("Restart").is_some() {
            let changes = changes_to_show(before, &step.state).into_iter().filter_map(effect);
            text.extend(changes.map(|change| below(&without_defaults(change))));
        }
        before = &step.state;
    }
    text
}

/// Describes a step of a cluster, or returns its raw action if it is no event of a node.
pub(super) fn sentence(step: &TraceStep, lanes: &[String]) -> String {
    without_defaults(event(step, lanes).unwrap_or_else(|| step.title()))
}

/// Describes an action of a cluster. Its message, request or timer keeps the raw form.
fn event(step: &TraceStep, lanes: &[String]) -> Option<String> {
    let action = step.action.get("Network").unwrap_or(&step.action);
    let (kind, fields) = action.as_object()?.iter().next()?;
    let name = |field: &str| lanes.get(fields.get(field)?.as_u64()? as usize);
    let raw = |field: &str| {
        let value: &Value = fields.get(field)?;
        Some(brief(value.get("Client").or(value.get("Server")).unwrap_or(value)))
    };
    let message = || Some(format!("from {}: {}", name("from")?, raw("message")?));
    Some(match kind.as_str() {
        "Deliver" => format!("{} receives {}", name("to")?, message()?),
        "Duplicate" => format!("{} receives a copy {}", name("to")?, message()?),
        "Drop" => format!("the network loses a message to {} {}", name("to")?, message()?),
        "Durable" => format!("{} finishes a write", name("node")?),
        "Fire" => format!("{} has a timeout: {}", name("node")?, raw("timer")?).replace(": –", ""),
        "Request" => format!("{} gets its user's request: {}", name("node")?, raw("request")?),
        "Crash" => format!("{} crashes", name("node")?),
        "Restart" => format!("{} restarts", name("node")?),
        _ => return None,
    })
}

/// Formats a change of a cluster's state, unless it is the check's own bookkeeping, or only repeats
/// that a message has arrived or that a write has finished.
fn effect(mut change: Change) -> Option<String> {
    if change.path.ends_with(".pending") || change.path.starts_with("network") {
        let added = change.after.as_mut()?;
        if let Some(fields) = added.as_object_mut() {
            fields.retain(|name, _| !BOOKKEEPING.contains(&name.as_str()));
        }
    }
    let is_bookkeeping = change.path.split('.').any(|field| BOOKKEEPING.contains(&field));
    (!is_bookkeeping).then(|| change.to_string())
}

fn without_defaults(text: String) -> String {
    DEFAULTS.iter().fold(text, |text, default| text.replace(default, ""))
}
