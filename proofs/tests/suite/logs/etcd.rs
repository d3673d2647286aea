//! Traces of etcd-io/raft. The fixtures were recorded from its `RawNode`s on a random schedule,
//! with pre-votes, snapshots, crashes, and messages that are lost, duplicated and reordered.

use std::sync::atomic::AtomicBool;

use bisim_proofs::checker::log::Refusal;
use bisim_proofs::raft::etcd::{is_trace, validate};
use serde_json::{Value, json};

/// Three nodes with bootstrap entries, and three leaders.
pub(super) const THREE: &str = include_str!("etcd-3.ndjson");
/// Five nodes that start from a snapshot at index 100,000, and two leaders.
const FIVE: &str = include_str!("etcd-5.ndjson");

fn events(text: &str) -> Vec<Value> {
    text.lines().map(|line| line.parse::<Value>().expect("it is JSON")["event"].take()).collect()
}

fn verdict(events: &[Value]) -> Result<Option<Refusal>, String> {
    let lines: Vec<_> = events.iter().map(Value::to_string).collect();
    Ok(validate(&lines.join("\n"), 0, &AtomicBool::new(false))?.followed.refusal)
}

/// The events up to the last one with this name.
fn until(name: &str) -> Vec<Value> {
    let mut events = events(THREE);
    events.truncate(
        events.iter().rposition(|event| event["name"] == name).expect("there is one") + 1,
    );
    events
}

/// Appends a copy of the last event under another name.
fn then<'e>(events: &'e mut Vec<Value>, name: &str) -> &'e mut Value {
    events.push(events.last().expect("there is one").clone());
    let event = events.last_mut().expect("there is one");
    event["name"] = name.into();
    event
}

#[track_caller]
fn ends_in_violation(events: &[Value], says: &str) {
    let refusal =
        verdict(events).expect("it can be read").unwrap_or_else(|| panic!("{says}: it holds"));
    assert!(!refusal.cut && refusal.why.contains(says), "{says}: {refusal:?}");
    assert_eq!(refusal.line, events.len(), "{says}");
}

#[test]
fn real_traces_are_runs_of_the_model() {
    assert!(!is_trace(super::RAFT_RS));
    for (text, nodes) in [(THREE, 3), (FIVE, 5)] {
        let logged = format!("{{\"level\":\"info\",\"msg\":\"started\"}}\n{text}");
        assert!(is_trace(&logged));
        let validated = validate(&logged, 5, &AtomicBool::new(false)).unwrap();
        assert!(validated.followed.refusal.is_none(), "{:?}", validated.followed.refusal);
        assert_eq!((validated.events, validated.lanes.len()), (text.lines().count(), nodes));
    }
}

#[test]
fn a_wrong_number_is_refused_at_its_line() {
    for (name, field, says) in [
        ("Commit", "/state/commit", "commit is"),
        ("Ready", "/log", "log is"),
        ("BecomeCandidate", "/state/term", "term is"),
        ("SendRequestVoteRequest", "/msg/logTerm", "msg.logTerm is"),
        ("SendRequestVoteRequest", "/msg/index", "msg.index is"),
        ("SendAppendEntriesRequest", "/msg/commit", "msg.commit is"),
        ("SendAppendEntriesResponse", "/msg/index", "msg.index is"),
        ("ReceiveAppendEntriesResponse", "/msg/index", ", differs: index is"),
    ] {
        let mut events = until(name);
        let number = events.last_mut().unwrap().pointer_mut(field).unwrap();
        *number = (number.as_u64().unwrap() + 20).into();
        ends_in_violation(&events, says);
    }
}

#[test]
fn a_leader_may_append_one_entry_that_no_event_announces() {
    let is_append = |it: &Value| it["msg"]["type"] == "MsgAppResp" && it["msg"]["to"] == it["nid"];
    for (announced, appended, holds) in
        [(0, 1, true), (1, 1, true), (0, 2, false), (1, 0, false), (1, 2, false), (1, 20, false)]
    {
        let mut events = events(THREE);
        events.truncate(events.iter().position(is_append).unwrap() + 1);
        (0..announced).for_each(|_| _ = then(&mut events, "Replicate"));
        let append = then(&mut events, "SendAppendEntriesResponse");
        append["log"] = (append["log"].as_u64().unwrap() + appended).into();
        append["msg"]["index"] = append["log"].clone();
        if holds {
            assert!(verdict(&events).unwrap().is_none(), "{announced} announced");
        } else {
            ends_in_violation(&events, "msg.index is");
        }
    }
}

#[test]
fn a_leader_needs_a_majority() {
    let mut events = until("BecomeCandidate");
    then(&mut events, "BecomeLeader")["role"] = "StateLeader".into();
    ends_in_violation(&events, "no majority");
}

#[test]
fn a_restart_must_keep_what_the_node_has_promised() {
    let mut events = until("BecomeLeader");
    then(&mut events, "InitState");
    then(&mut events, "BecomeFollower")["role"] = "StateFollower".into();
    assert!(verdict(&events).unwrap().is_none());
    for (field, lost) in
        [("/state/vote", json!("0")), ("/state/term", json!(1)), ("/log", json!(3))]
    {
        let mut events = events.clone();
        *events.last_mut().unwrap().pointer_mut(field).unwrap() = lost;
        ends_in_violation(&events, "the node restarts with term");
    }
}

#[test]
fn a_crash_may_undo_a_vote_that_no_node_receives() {
    let mut events = events(THREE);
    events
        .truncate(events.iter().position(|e| e["name"] == "SendRequestVoteResponse").unwrap() + 1);
    then(&mut events, "InitState");
    let restarted = then(&mut events, "BecomeFollower");
    restarted["role"] = "StateFollower".into();
    restarted["state"] = json!({ "term": 1, "vote": "0", "commit": 3 });
    assert!(verdict(&events).unwrap().is_none());
    then(&mut events, "ReceiveRequestVoteResponse");
    ends_in_violation(&events, "the sender has lost its state");
}

#[test]
fn a_change_of_members_leaves_the_rest_undecided() {
    let mut events = until("Commit");
    then(&mut events, "ChangeConf");
    then(&mut events, "ApplyConfChange")["prop"] = json!({ "cc": { "newconf": ["1", "2"] } });
    let refusal = verdict(&events).unwrap().unwrap();
    assert!(refusal.cut && refusal.line == events.len(), "{refusal:?}");
}

#[test]
fn traces_that_are_not_merged_are_no_violation() {
    for first in ["1", "2", "3"] {
        let mut events = events(THREE);
        events.sort_by_key(|event| event["nid"] != first);
        assert!(verdict(&events).unwrap_err().ends_with("sorted by time"));
    }
}
