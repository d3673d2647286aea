//! Long logs, and logs that pass a limit of their model.

use std::sync::atomic::AtomicBool;

use bisim_proofs::checker::log::Log;
use serde_json::json;

use super::{follow, model, refusal, target};

/// The eight lines in which server 0 becomes leader.
fn election() -> String {
    let lines = include_str!("inputs/raft-value.jsonl").lines().skip(1).take(8);
    lines.collect::<Vec<_>>().join("\n")
}

#[test]
fn a_parameter_that_is_too_small_is_no_violation() {
    let leader = election() + "\n" + r#"{"action":{"ClientRequest":{"i":0,"v":0}},"times":2}"#;
    let round = r#"
        {"action":{"Acquire":{"thread":0}}}
        {"action":{"Release":{"thread":0}}}"#;
    for (name, before, action) in [
        ("raft", "", json!({ "Timeout": { "i": 2 } })),
        ("raft", &leader, json!({ "AppendEntries": { "i": 0, "j": 1, "entries": 2 } })),
        ("raft", &leader, json!({ "AppendEntries": { "i": 0, "j": 1, "entries": 0 } })),
        ("raft", &leader, json!({ "StepDown": { "i": 0 } })),
        ("raft", &leader, json!({ "Sync": { "i": 0 } })),
        ("raft", &leader, json!({ "TakeSnapshot": { "i": 0, "last": 1 } })),
        ("raft", &leader, json!({ "SetNextIndex": { "i": 0, "j": 1, "next": 2 } })),
        ("paxos", "", json!({ "Phase1b": { "acc": 9, "bal": 0 } })),
        ("mutex", "", json!({ "Acquire": { "thread": 9 } })),
        ("mutex", &round.repeat(9), json!({ "Acquire": { "thread": 0 } })),
    ] {
        let log = Log::parse(&format!("{before}\n{}", json!({ "action": action }))).unwrap();
        let why = model(&target(name), &[]).follow(&log, 0, &AtomicBool::new(false)).unwrap_err();
        assert!(why.contains("parameters do not allow"), "{action}: {why}");
    }
    let missing = r#"{"action":{"AppendEntries":{"i":0,"j":1,"entries":3}}}"#;
    assert!(!refusal("raft", &format!("{leader}\n{missing}")).cut, "the leader has two entries");
}

#[test]
fn the_last_index_leaves_a_log_undecided() {
    let requests = r#"{"action":{"ClientRequest":{"i":0,"v":0}},"times":100000}"#;
    let refusal = refusal("raft", &format!("{}\n{requests}", election()));
    assert!(refusal.cut && refusal.why.ends_with("no larger index"), "{refusal:?}");
}

/// Only a request before the restart explains the last line. The search has dropped that state by
/// the time that it returns to it.
#[test]
fn a_step_is_inserted_far_back() {
    let restart = r#"{"action":{"Restart":{"i":0}}}"#;
    let timeouts = "{\"action\":{\"Timeout\":{\"i\":1}},\"times\":2}\n".repeat(2_000);
    let servers = json!([{ "durable": { "log": [{ "term": 2 }] } }, {}]);
    let last = json!({ "action": { "Timeout": { "i": 1 } }, "state": { "servers": servers } });
    let log = format!("{}\n{restart}\n{timeouts}{last}", election());
    assert_eq!(refusal("raft", &log).line, 2_010);
    let followed = follow("raft", &format!("{{\"insert\":[\"ClientRequest\"]}}\n{log}"));
    assert!(followed.refusal.is_none(), "{:?}", followed.refusal);
    assert_eq!(followed.inserted, 1);
    let last = followed.steps.iter().map(|logged| {
        json!([logged.line, logged.step.state["servers"][1]["durable"]["current_term"]])
    });
    assert_eq!(json!(last.collect::<Vec<_>>()), json!([[2010, 4001], [2010, 4002], [2011, 4003]]));
}

#[test]
fn a_line_is_read_up_to_its_limits_and_refused_beyond_them() {
    let line = |extra: &str| format!(r#"{{"action":{{"Timeout":{{"i":0}}}},"extra":{extra}}}"#);
    let long = |bytes: usize| line(&format!("\"{}\"", "x".repeat(bytes - line("\"\"").len())));
    let deep = |levels: usize| line(&("[".repeat(levels - 1) + &"]".repeat(levels - 1)));
    for (within, beyond, says) in [
        (long(4 << 20), long((4 << 20) + 1), "line 1 exceeds 4 MiB"),
        (deep(127), deep(128), "line 1 nests arrays and objects more than 127 levels deep"),
    ] {
        assert!(follow("raft", &within).refusal.is_none(), "{says}");
        let why = Log::parse(&beyond).map(drop).unwrap_err();
        assert!(why.starts_with(says), "{why}");
    }
}

#[test]
fn an_index_has_one_spelling_in_an_object() {
    let line = |state| json!({ "action": { "Timeout": { "i": 0 } }, "state": state }).to_string();
    let padded =
        line(json!({ "servers": { "00": { "durable": { "current_term": 2 } }, "1": {} } }));
    assert!(follow("raft", &padded).refusal.is_none());
    for state in [
        json!({ "servers": { "0": {}, "00": {} } }),
        json!({ "servers": [{ "volatile": { "match_index": { "1": 0, "+1": 0 } } }, {}] }),
    ] {
        let why = Log::parse(&line(state)).unwrap_err();
        assert!(why.contains("are the same index"), "{why}");
    }
}
