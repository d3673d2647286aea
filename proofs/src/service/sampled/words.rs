//! The steps of a replicated service's members, in plain words.

use serde_json::Value;

use crate::shared::words::{Code, Words};

pub(crate) const CODE: Words = Words {
    actions: &[
        ("Exchange", "the nodes", "finish their oldest writes, and receive their next messages"),
        ("Settle", "the nodes", "exchange messages until they are idle"),
        ("Tick", "the nodes", "become idle, and then their periodic timers fire"),
        ("Suspect", "node {}", "times out, and the followers that it reaches drop their leader"),
        ("Partition", "a partition", "cuts off the nodes {}"),
        ("Heal", "the partition", "ends"),
        ("Depose", "a partition", "cuts off all leaders, and node {} times out"),
        ("Copy", "the network", "saves a copy of each message in flight"),
        ("Release", "the saved copies", "enter the network again"),
        ("Call", "client {1}", "sends its command to node {0}"),
        ("Reconfigure removes=true", "node {node}", "is asked to keep only the voters {voters}"),
        ("Reconfigure", "node {node}", "is asked to make all but {voters} learners"),
        ("Transfer", "node {0}", "is asked to transfer its leadership to node {1}"),
        ("Stall", "node {}", "stops applying entries"),
        ("Resume", "the stalled nodes", "apply entries again"),
        ("Durable", "node {node}", "finishes a write"),
        ("Fire", "node {node}", "times out"),
        ("Crash", "node {node}", "crashes"),
        ("Restart", "node {node}", "restarts"),
    ],
    values: &[("Raft", "{}"), ("Zab", "{}"), ("MultiPaxos", "{}")],
    code: Code { asked: "gets a request", reply: Some("a reply"), special: message, ..Code::NONE },
    ..Words::NONE
};

/// Describes a message between members.
fn message(value: &Value) -> Option<String> {
    let (kind, fields) = value.get("body")?.as_object()?.iter().next()?;
    Some(match &**kind {
        "Core" | "Part" if fields.to_string().contains("\"Stop\"") => {
            format!("the entry that stops configuration {}", fields[0])
        }
        "Core" | "Part" => format!("a consensus message of configuration {}", fields[0]),
        "Status" => format!(
            "a status (configuration {}, stored up to index {})",
            fields["configuration"], fields["stored"]
        ),
        "Invite" => format!("an invitation to configuration {}", fields["number"]),
        "Fetch" => "a request for the state".to_owned(),
        "Entries" => "decided entries".to_owned(),
        "Chunk" => "a chunk of a snapshot".to_owned(),
        "PreVote" => "a request for a pre-vote".to_owned(),
        "PreVoteGranted" => "a pre-vote".to_owned(),
        "TimeoutNow" => "an order to stand for election".to_owned(),
        "AskIndex" => "a request for a read index".to_owned(),
        "ReadIndex" => format!("the read index {}", fields[1]),
        "Confirm" => "a request to confirm the leader".to_owned(),
        "Confirmed" => "a confirmation of the leader".to_owned(),
        _ => return None,
    })
}
