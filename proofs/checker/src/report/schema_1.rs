//! The migration of trace files of schema 1. It hard-codes the names of the targets, fields and
//! properties that those files use. Users keep traces, and every release must replay them.

use serde::Deserialize;
use serde_json::{Map, Value, json};

use super::TraceFile;

/// The kind of run that a file of schema 1 records. Schema 2 has the field `system` instead.
#[derive(Deserialize, PartialEq)]
#[serde(rename_all = "kebab-case")]
enum Subject {
    Model,
    Implementation,
    Interleaving,
}

/// Migrates the fields of one object.
type Change = fn(&mut Map<String, Value>);

/// The value of the parameter `crashes` that marks a trace of a cluster run on sampled schedules.
/// Exhaustively explored clusters allowed fewer crashes.
const SAMPLED_CRASHES: u32 = 20;

/// Migrates a trace file to the current schema. A trace that stores node states or thread events
/// keeps the schema number 1, because those stay in the old format.
pub(super) fn migrate(mut fields: Map<String, Value>) -> serde_json::Result<TraceFile> {
    // A trace without a `subject` was already migrated, and then saved again.
    let Some(subject) = fields.remove("subject") else { return TraceFile::deserialize(fields) };
    let subject = Subject::deserialize(subject)?;
    fields.insert("system".to_owned(), TraceFile::MODEL.into());
    let mut file = TraceFile::deserialize(fields)?;
    file.property = property(&file.target, &file.property).to_owned();
    if subject == Subject::Model {
        model(&mut file);
    } else if file.initial.get("sites").is_some() {
        nodes(&mut file);
    } else if file.params.is_empty() && file.initial.get("calls").is_some() {
        threads(&mut file);
    } else {
        // The trace is of a model that refines another, or of a sequential implementation. Both
        // record the states of a model, so both migrate like a model's trace.
        let refinement = file.property.split_once(": ").map(|(name, _)| name);
        file.system = refinement.unwrap_or("implementation").to_owned();
        model(&mut file);
    }
    Ok(file)
}

fn model(file: &mut TraceFile) {
    file.schema = TraceFile::SCHEMA;
    let (extensions, change): (&[&str], Change) = match file.target.as_str() {
        "raft" => (&["sync", "snapshots"], raft_model),
        "rw-lock" => (&[], rw_lock),
        "bounded-load" => (&["requests"], |_| {}),
        _ => return,
    };
    file.params.extend(extensions.iter().map(|name| ((*name).to_owned(), 0)));
    let steps = file.steps.iter_mut().chain(file.cycle.iter_mut().flatten());
    steps.chain([&mut file.initial, &mut file.last]).for_each(|value| each_object(value, change));
}

fn raft_model(fields: &mut Map<String, Value>) {
    for (beside, added, value) in [
        ("voted_for", "synced", json!(0)),
        ("voted_for", "snapshot", json!(0)),
        ("messages", "ghost", Value::Null),
        ("mvote_granted", "mlog", Value::Null),
        ("mentries", "mlog", Value::Null),
    ] {
        if fields.contains_key(beside) {
            fields.entry(added).or_insert(value);
        }
    }
}

fn rw_lock(fields: &mut Map<String, Value>) {
    if let Some(arguments) = fields.remove("Turn") {
        fields.insert("Advance".to_owned(), arguments);
    }
    if let Some(Value::String(pc)) = fields.get_mut("pc") {
        *pc = pc.replace("Turning", "Advancing");
    }
}

fn nodes(file: &mut TraceFile) {
    let is_sampled = file.params.get("crashes") == Some(&SAMPLED_CRASHES);
    file.system = if is_sampled { "nodes on schedules" } else { "nodes" }.to_owned();
    let extension = if file.target == "raft" { "snapshots" } else { "progress" };
    file.params.insert(extension.to_owned(), 0);
    file.steps.iter_mut().for_each(|step| each_object(step, raft_entry));
}

fn raft_entry(fields: &mut Map<String, Value>) {
    if let Some(payload) = fields.remove("payload") {
        let command = if payload == "NoOp" { json!({ "Internal": "NoOp" }) } else { payload };
        fields.insert("command".to_owned(), command);
    }
}

fn threads(file: &mut TraceFile) {
    let run = file.initial.take();
    let (setup, calls) = match file.target.as_str() {
        "channel" => (run["capacity"].clone(), run["calls"].clone()),
        "counter" => {
            (run.get("counter").cloned().unwrap_or(json!("AtomicCounter")), run["calls"].clone())
        }
        "actor-lock" => (Value::Null, actor_calls(&run)),
        _ => (Value::Null, run["calls"].clone()),
    };
    let mut schedule = run.get("schedule").cloned().unwrap_or(json!({ "Chosen": [] }));
    if let Some(Value::Object(explored)) = schedule.get_mut("Explored") {
        explored.insert("compared".to_owned(), (file.property == "a path of the model").into());
    }
    file.system.clone_from(&file.target);
    file.initial = json!({ "scenario": { "setup": setup, "calls": calls }, "schedule": schedule });
}

/// Converts the calls in a trace of the actor lock. In the current format, each call names its
/// client, and each client ends with a `Leave` call.
fn actor_calls(run: &Value) -> Value {
    let call = |client: u64, request: &Value| json!({ "client": client, "request": request });
    let (calls, leave) = (run["calls"].as_array().into_iter().flatten(), json!("Leave"));
    let Ok(clients @ 1..) = u8::deserialize(&run["clients"]).map(u64::from) else {
        let thread = |(client, requests): (u64, &Value)| -> Value {
            let requests = requests.as_array().into_iter().flatten().chain([&leave]);
            requests.map(|request| call(client, request)).collect()
        };
        return (0..).zip(calls).map(thread).collect();
    };
    // If the trace has a positive `clients` count, a single thread makes the calls of all clients.
    let calls = calls.map(|pair| (pair[0].as_u64().unwrap_or_default() % clients, &pair[1]));
    let (mut thread, mut gone) = (Vec::new(), Vec::new());
    for (client, request) in calls.chain((0..clients).map(|client| (client, &leave))) {
        if !gone.contains(&client) {
            thread.push(call(client, request));
            gone.extend((*request == leave).then_some(client));
        }
    }
    json!([thread])
}

fn each_object(value: &mut Value, change: Change) {
    match value {
        Value::Array(items) => items.iter_mut().for_each(|item| each_object(item, change)),
        Value::Object(fields) => {
            change(fields);
            fields.values_mut().for_each(|field| each_object(field, change));
        }
        _ => {}
    }
}

/// Returns the current name of a property.
fn property<'n>(target: &str, name: &'n str) -> &'n str {
    match name {
        "a look that no moment explains" => "a sum that the counter never had",
        "a task runs after what it joins" => "a task runs after those it joins",
        "after the close nobody waits" => "after the close no thread waits",
        "everybody sleeps" => "all workers sleep",
        "everything is in use" => "every resource is in use",
        "no bin is over its capacity" => "no bin is filled over its capacity",
        "nobody passes while others work" => "no waiting thread passes while others work",
        "nobody reads for ever" => "no actor reads for ever",
        "nobody writes for ever" => "no actor writes for ever",
        "nothing is on its way" => "no value is in transit",
        "only a close turns away who waits" => "only a close turns a waiting thread away",
        "somebody enters" => "a process enters",
        "somebody sleeps" => "a thread sleeps",
        "somebody waits" if target == "abstract-lock" => "a process waits",
        "somebody waits" if target == "ticket-lock" => "a thread waits",
        "somebody writes" => "an actor writes",
        "the count is of those who work" => "the count is the number of working threads",
        "the idle are counted" => "idle workers are counted",
        "the model allows what the ring answers" => "the model allows the ring's answer",
        "the queues are who waits" => "the queues hold the waiting threads",
        "the word tells who holds the lock" => "the word agrees with the holders of the lock",
        "what clients are told is on a majority of disks" => {
            "an answered command is on a majority of disks"
        }
        "what is learned was chosen" => "a learned value was chosen",
        "what runs is run by one worker" => "a running task has one worker",
        "who draws says so" => "a drawing process raises its flag",
        "who has a number is served" => "every drawn number is served",
        "who has been served returns" => "every served thread returns",
        "who has the lock is its holder" => "a client that has the lock is its holder",
        "who has the lock is served" => "the holder of the lock is being served",
        "who is inside has the lock" => "a process inside has the lock",
        "who is let through sees the work" => "after the wait the work is seen",
        "who waits has a number" => "a waiting process has a number",
        "who waits longest is served first" => "the longest waiting thread is served first",
        "who waits passes" => "every waiting thread passes",
        _ => name,
    }
}
