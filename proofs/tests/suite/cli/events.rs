//! Counterexamples as plain events.

use std::path::Path;

use super::{bisim, exit, folder, stdout};

/// Joins the folded lines of a text.
fn unfolded(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

#[test]
fn a_replay_prints_events_and_with_verbose_the_raw_states() {
    let traces = Path::new(env!("CARGO_MANIFEST_DIR")).join("logs/traces");
    for (name, event, raw) in [
        ("2-raft-model", "server 2 is a leader in term 3 with the log [0@3]", "current_term=3"),
        ("2-raft-model", "9 server 0 counts its votes, and becomes the leader ◀", "BecomeLeader("),
        ("2-raft-nodes", "5 server 1 times out, enters term 1, votes for 1, starts", "Fire("),
        ("2-raft-nodes", "legend: a term is 1 more in the model", "Fire("),
        ("1-paxos-sampled", "the bug changes step 5", "the model allows"),
        ("1-paxos-nodes", "sends acceptor 0, acceptor 1 and acceptor 2 a request", "Prepare("),
    ] {
        let [plain, verbose] = ["", "--verbose"]
            .map(|flag| unfolded(&stdout(&bisim(&traces, &format!("replay {name}.json {flag}")))));
        assert!(plain.contains(event) && !plain.contains(raw), "{plain}");
        assert!(verbose.contains(raw) && !verbose.contains(event), "{verbose}");
    }
}

#[test]
fn a_named_bug_shows_its_reason_and_its_run() {
    let text = unfolded(&stdout(&bisim(&folder("events-bugs"), "bugs channel/leaked-buffer")));
    assert!(text.contains("missing each step is correct, but the channel never drops"), "{text}");
    assert!(text.contains("1 thread 0 calls TrySend"), "{text}");
}

#[test]
fn a_check_prints_events_and_its_json_keeps_the_actions() {
    let folder = folder("events");
    for (args, event, action) in [
        ("paxos --bug paxos/ignores-reported-values", "leader 1 proposes value", "Phase2a"),
        (
            "zab --bug zab/proposes-too-late",
            "and commits up to (1, 1) ✗",
            "FollowerProcessCOMMITLD",
        ),
    ] {
        let run = |flag| bisim(&folder, &format!("check {args} --workers 1 {flag}"));
        let (plain, raw) = (run(""), format!("{action}("));
        let text = unfolded(&stdout(&plain));
        assert!(exit(&plain) == 2 && text.contains(event) && !text.contains(&raw), "{text}");
        assert!(stdout(&run("--verbose")).contains(&raw));
        assert!(stdout(&run("--json")).contains(&format!("\"action\":{{\"{action}\"")));
    }
}
