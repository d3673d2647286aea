//! `bisim prove`: exit codes, errors and JSON.

use std::path::Path;

use bisim_proofs::theorems::theorems;
use serde_json::{Value, json};

use super::{bisim, exit, folder, stderr, stdout};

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
    let only_if_finite = "sort s mutable relation lt(s, s)
                          init !lt(X, X) & (lt(X, Y) & lt(Y, Z) -> lt(X, Z))
                          safety exists X. forall Y. !lt(X, Y)";
    for (text, options, code, verdict) in [
        (LATCH.to_owned(), "", 0, "proved"),
        (LATCH.replace("new(on)", "!new(on)"), "", 2, "not-inductive"),
        (LATCH.replace("new(on)", "on & new(on)"), "--drop-guards", 2, "proved"),
        (LATCH.replace("new(on)", "!on & new(on)"), "", 3, "vacuous"),
        (format!("{LATCH} {only_if_finite}"), "--timeout 1", 4, "unknown"),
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

#[test]
#[ignore = "long: needs z3; .ci/run runs it"]
fn long_proved_is_no_accident() {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../prover/tests/specifications");
    for (name, code, words) in [
        (
            "derived-free-variable",
            1,
            ":4:18: `C` is not an argument of the derived relation `busy`",
        ),
        ("trace-hides-transition", 1, ":13:1: `transition` is not allowed inside the trace"),
        ("one-element-axiom", 3, "No model of the axioms has two elements"),
        ("monitor-never-fires", 0, "detect is never enabled"),
        ("successor", 0, "proved, vacuity undecided"),
        ("assumes-hides-axiom", 0, "!faulty(N)"),
    ] {
        let output = bisim(&folder, &format!("prove {name}.pyv"));
        let text = stdout(&output) + &stderr(&output);
        assert!(exit(&output) == code && text.contains(words), "{name}: {text}");
    }
}

/// The first file has 160,000 conditions, so it uses up the time of the proof and the tie after it.
#[test]
#[ignore = "long: needs z3; .ci/run runs it"]
fn long_the_timeout_is_that_of_the_whole_run() {
    let folder = folder("prove-timeout");
    let steps: String =
        (0..400).map(|n| format!("transition t{n}() modifies r !r'(X)\n")).collect();
    let invariants = "invariant !r(X)\n".repeat(400);
    let text = format!("sort n mutable relation r(n) init !r(X)\n{steps}{invariants}");
    std::fs::write(folder.join("many.pyv"), text).unwrap();
    let output = bisim(&folder, "prove many.pyv mutex --timeout 1 --json");
    let json: Value = serde_json::from_slice(&output.stdout).unwrap();
    let (many, mutex) = (&json["results"][0], &json["results"][1]);
    assert_eq!([&many["verdict"], &mutex["verdict"]], ["unknown", "unknown"]);
    assert!(many["unlisted"].as_u64().unwrap() > 100_000);
    assert_eq!((exit(&output), &mutex["tie"]["explored"]), (4, &json!(0)));
}
