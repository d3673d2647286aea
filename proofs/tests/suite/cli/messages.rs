//! A message says what was checked, what was not, and what to type next.

use serde_json::{Value, json};

use super::{bisim, exit, folder, is_refused, stdout, traces};

#[test]
fn the_last_line_counts_the_unreached_rare_states_and_names_a_scope() {
    for args in ["raft", "raft --walks 2", "raft zab"] {
        let output = bisim(&folder("unreached"), &format!("check {args} --preset quick"));
        let said = stdout(&output);
        let (missed, last) = (said.matches("– rare state").count(), said.lines().last().unwrap());
        assert_eq!(exit(&output), 0, "{said}");
        assert!(last.contains(&format!("; {missed} ")), "{said}");
        assert!(last.contains("run bisim check raft") && last.contains(" --scope "), "{said}");
    }
}

#[test]
fn an_action_that_always_leaves_the_bounds_is_named() {
    let run = |args: &str| {
        stdout(&bisim(&folder("leaving"), &format!("check raft --preset quick {args}")))
    };
    assert!(run("").contains("actions, which always exceeded the bounds: DuplicateMessage\n"));
    for (args, is_named) in [
        ("--set max_dup=2", false),
        ("--max-states 100", false),
        ("--walks 20", true),
        ("--walks 20 --set max_dup=2", false),
    ] {
        let all: Value = serde_json::from_str(&run(&format!("{args} --json"))).unwrap();
        let leaving = all["results"][0]["actions_leaving_boundary"].as_array().unwrap();
        assert_eq!(leaving.contains(&json!("DuplicateMessage")), is_named, "{args}");
    }
}

#[test]
fn a_time_limit_truncates_each_check_that_exceeds_it() {
    for (args, code, truncated) in [
        ("two-phase-commit --set managers=15 --seconds 1", 4, 1),
        ("raft zab --walks 1000000000 --seconds 1", 4, 2),
        ("counter --seconds 18446744073709551615", 0, 0),
    ] {
        let output = bisim(&folder("seconds"), &format!("check {args}"));
        let said = stdout(&output);
        let found = said.matches("truncated at --seconds").count();
        assert_eq!((exit(&output), found), (code, truncated), "{said}");
    }
}

#[test]
fn json_names_the_time_limit_as_the_cut() {
    let args = "check two-phase-commit --set managers=15 --seconds 1 --json";
    let all: Value = serde_json::from_str(&stdout(&bisim(&folder("time-limit"), args))).unwrap();
    let result = &all["results"][0];
    assert_eq!((&result["cut"], &result["timed_out"]), (&json!("time-limit"), &json!(true)));
}

#[test]
fn a_search_that_keeps_going_saves_each_counterexample() {
    let folder = folder("each-trace");
    let args = "multi-paxos --scope new-leader --set slots=1 --set phase1_quorum=1 --keep-going";
    let said = stdout(&bisim(&folder, &format!("check {args}")));
    let (files, violated) = (traces(&folder), said.matches("· violated in").count());
    assert!(violated > 1 && files.len() == violated, "{said}");
    for file in files {
        let replay = format!("replay out/{}", file.file_name().unwrap().display());
        assert!(said.contains(&replay), "{said}");
        assert_eq!(exit(&bisim(&folder, &replay)), 2);
    }
}

#[test]
fn an_error_names_the_option_to_change() {
    for (args, says) in [
        ("check raft --servers 3", "--set servers=3"),
        ("check --max-term=4 raft", "--set max_term=4"),
        ("explore raft --sync", "--set sync=VALUE"),
        ("check raft --sed 3", "a similar argument exists: '--se"),
        ("check paxos --liveness", "unexpected argument '--liveness'"),
        ("history --initial {0 a.edn b.edn", "error: --initial: "),
    ] {
        is_refused(&folder("option"), args, says);
    }
}

#[test]
fn a_pass_does_not_read_as_a_failure_and_json_keeps_its_names() {
    for (args, name) in [
        ("simulate raft --seeds 1", "writes lost"),
        ("simulate raft --seeds 1", "two leaders at once"),
        ("conform wait-group --weaken", "killed by"),
    ] {
        for (flag, has_name) in [("", false), ("--json", true)] {
            let output = bisim(&folder("labels"), &format!("{args} {flag}"));
            assert_eq!((exit(&output), stdout(&output).contains(name)), (0, has_name), "{args}");
        }
    }
}

#[test]
fn a_bug_or_a_file_in_the_wrong_place_leads_to_its_command() {
    for (args, says) in [
        ("raft/no-log-check", "run `bisim check raft --bug raft/no-log-check`"),
        ("lock/relaxed-unlock", "run `bisim check mutex --bug lock/relaxed-unlock`"),
        ("lock --bug unfenced", "run `bisim check lease-lock --bug lock/unfenced`"),
        ("raft --bug lock/unfenced", "run `bisim check lease-lock --bug lock/unfenced`"),
        ("lock --bug unfencd", "did you mean lock/unfenced?"),
        ("lock --bug nosuch", "`bisim list lock` shows the bugs"),
        ("raft.tla", "`bisim check raft` for the built-in model, or see docs/check-your-own.md"),
        ("specs/Mine.tla", "Mine.tla: see docs/check-your-own.md"),
        ("raft.pyv", "run `bisim prove raft.pyv`"),
        ("run.edn", "run `bisim history run.edn`"),
    ] {
        is_refused(&folder("misplaced"), &format!("check {args}"), says);
    }
}

#[test]
fn a_passing_check_says_why_an_alarming_state_is_no_bug() {
    for (target, property, says) in [
        ("raft", "commitIndex decreases", "harmless"),
        ("lease-lock", "a stale write arrives", "expected"),
        ("lease-queue", "two workers run one task", "expected"),
    ] {
        let said =
            stdout(&bisim(&folder("alarming"), &format!("check {target} --preset standard")));
        assert!(said.lines().any(|it| it.contains(property) && it.contains(says)), "{said}");
        assert!(!said.contains("  ! "), "{said}");
    }
}
