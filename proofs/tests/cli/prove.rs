//! `bisim prove`: exit codes, errors and JSON.

use bisim_proofs::theorems::theorems;
use serde_json::{Value, json};

use super::{bisim, exit, folder};

const LATCH: &str = "# Theorem: The latch \x1b[2J stays set.
mutable relation on
init on
transition press() modifies on new(on)
safety [stays] on";

#[test]
fn an_error_is_one_line_with_its_cure() {
    let folder = folder("prove-errors");
    std::fs::write(folder.join("typo.pyv"), LATCH.replace("init on", "init off")).unwrap();
    for (args, code, words) in [
        ("prove all --solver ./no-z3", 69, "apt-get install z3"),
        ("prove typo.pyv", 1, "typo.pyv:3:6: unknown name `off`"),
        ("prove missing.pyv", 1, "missing.pyv: "),
        ("prove paxso", 1, "did you mean paxos?"),
        ("prove bakery", 1, "bakery has no theorem"),
    ] {
        let output = bisim(&folder, args);
        let error = String::from_utf8_lossy(&output.stderr);
        assert_eq!((exit(&output), error.lines().count()), (code, 1), "{args}: {error}");
        assert!(error.contains(words) && output.stdout.is_empty(), "{args}: {error}");
    }
}

#[test]
#[ignore = "long: needs z3; .ci/run runs it"]
fn long_each_verdict_has_its_exit_code() {
    let folder = folder("prove-verdicts");
    let infinite = "sort s immutable function f(s): s immutable constant z: s
                    axiom f(X) != z & (f(X) = f(Y) -> X = Y)";
    for (text, options, code, verdict) in [
        (LATCH.to_owned(), "", 0, "proved"),
        (LATCH.replace("new(on)", "!new(on)"), "", 2, "not-inductive"),
        (LATCH.replace("new(on)", "on & new(on)"), "--drop-guards", 2, "proved"),
        (LATCH.replace("new(on)", "!on & new(on)"), "", 3, "vacuous"),
        (format!("{LATCH} {infinite}"), "--timeout 1", 4, "unknown"),
    ] {
        std::fs::write(folder.join("latch.pyv"), &text).unwrap();
        let output = bisim(&folder, &format!("prove latch.pyv {options}"));
        assert_eq!((exit(&output), output.stdout.contains(&0x1b)), (code, false), "{text}");
        let output = bisim(&folder, &format!("prove latch.pyv {options} --json"));
        let json: Value = serde_json::from_slice(&output.stdout).unwrap();
        assert_eq!(json["results"][0]["verdict"], verdict);
    }
}

#[test]
#[ignore = "long: needs z3; .ci/run runs it"]
fn long_a_broken_promise_needs_one_acceptor_and_two_ballots() {
    let folder = folder("prove-paxos");
    let paxos = theorems().into_iter().find(|theorem| theorem.target() == "paxos").unwrap();
    std::fs::write(folder.join("broken.pyv"), paxos.text().replace("& !left(n, b)", "")).unwrap();
    let output = bisim(&folder, "prove paxos broken.pyv --preset quick --json");
    let json: Value = serde_json::from_slice(&output.stdout).unwrap();
    let (right, broken) = (&json["results"][0], &json["results"][1]);
    assert_eq!([&right["verdict"], &right["tie"]["verdict"]], ["proved", "holds"]);
    let sizes = json!({ "ballot": 2, "node": 1, "quorum": 1, "value": 1 });
    assert_eq!((exit(&output), &broken["counterexample"]["sizes"]), (2, &sizes));
}
