//! `bisim check` without options: its further checks, and the form of its report.

use bisim_test_support::output;
use serde_json::Value;

use super::{bisim, command, exit, folder, stdout};

#[test]
fn only_a_plain_check_goes_beyond_the_standard_preset() {
    let run = |args| stdout(&bisim(&folder("further"), &format!("check channel {args}")));
    for (args, further) in [
        ("--json --workers 1 --stats --witnesses", 1),
        ("--json --preset standard", 0),
        ("--json --engine bisim", 0),
    ] {
        let all: Value = serde_json::from_str(&run(args)).unwrap();
        let lengths = ["results", "further_checks"].map(|key| all[key].as_array().unwrap().len());
        assert_eq!(lengths, [1, further], "{args}");
    }
    let text = run("");
    assert!(text.contains("✓ --set threads=2 --set capacity=2 · 277 states\n"), "{text}");
    assert!(text.ends_with(" 2 searches\n") && !text.contains("actions"), "{text}");
}

#[test]
#[ignore = "deep: .ci/deep runs it"]
fn deep_the_check_of_raft_fits_a_screen_and_says_what_it_has_sampled() {
    let text = stdout(&bisim(&folder("plain-raft"), "check raft"));
    assert!(text.ends_with("5 searches; 4 scopes (~) only sampled\n"), "{text}");
    assert!(text.lines().count() <= 30, "{text}");
    assert!(text.lines().all(|line| line.chars().count() <= 100), "{text}");
}

#[test]
fn a_property_that_the_bounds_rule_out_does_not_apply() {
    for (args, applies) in
        [("threads=1", false), ("threads=1 --walks 9", false), ("threads=2", true)]
    {
        let run =
            |flag| stdout(&bisim(&folder("exempt"), &format!("check rw-lock --set {args} {flag}")));
        assert_ne!(run("").contains("readers share · does not apply at these bounds"), applies);
        let all: Value = serde_json::from_str(&run("--json")).unwrap();
        let mut properties = all["results"][0]["properties"].as_array().unwrap().iter();
        let shared = properties.find(|it| it["name"] == "readers share").unwrap();
        let verdict = if applies { "reached" } else { "inapplicable" };
        assert!(shared["applies"] == applies && shared["verdict"] == verdict, "{shared}");
        assert_eq!(shared["source"], "Courtois, Heymans, Parnas 1971");
    }
}

#[test]
fn marks_have_colours_only_where_they_are_wanted() {
    for (variables, is_coloured) in
        [(&[][..], false), (&["CLICOLOR_FORCE"], true), (&["CLICOLOR_FORCE", "NO_COLOR"], false)]
    {
        let mut check = command(&folder("colours"), "check peterson");
        let ended = output(check.env_clear().envs(variables.iter().map(|name| (name, "1"))));
        assert_eq!((exit(&ended), stdout(&ended).contains("\x1b[32m✓\x1b[0m")), (0, is_coloured));
    }
}

#[test]
fn the_help_fits_the_terminal() {
    let text = stdout(&output(command(&folder("help"), "check --help").env("COLUMNS", "80")));
    assert!(text.contains("--stats") && text.lines().all(|it| it.chars().count() <= 80), "{text}");
}

#[test]
fn the_short_help_leaves_the_rare_options_to_the_long_one() {
    for (args, has_rare) in [("check -h", false), ("check --help", true)] {
        let text = stdout(&bisim(&folder("short-help"), args));
        assert!(text.contains("--witnesses"), "{text}");
        assert_eq!(["--hosts", "--bless"].map(|it| text.contains(it)), [has_rare; 2], "{text}");
    }
}

#[test]
fn witnesses_are_the_runs_to_the_reached_properties() {
    let run = |args: &str| stdout(&bisim(&folder("witnesses"), &format!("check {args}")));
    for args in ["paxos --preset quick", "paxos --preset quick --walks 200"] {
        assert!(!run(args).contains("a run that reaches"));
        let text = run(&format!("{args} --witnesses"));
        let (_, steps) = text.split_once("a run that reaches \"a value is chosen\"").expect(&text);
        assert!(steps.contains("\n   1  ") && !steps.contains("Phase2b"), "{text}");
        assert_eq!(text.matches(" ✓\n").count(), text.matches("✓ sometimes").count(), "{text}");
        assert!(run(&format!("{args} --witnesses --verbose")).contains("Phase2b"));
    }
    assert!(run("semaphore --set threads=1 --witnesses").contains("no witness"));
}

#[test]
fn a_surprising_witness_is_explained() {
    for (target, says) in [
        ("raft", "it may vote for a rival"),
        ("paxos", "need not adopt"),
        ("lease-lock", "is still in flight"),
        ("hash-ring", "a key after the last point"),
        ("rpc", "at most once · no violation · under at-most-once and exactly-once"),
        ("rpc", "expected under at-least-once"),
    ] {
        let args = format!("check {target} --preset quick --witnesses");
        let text = stdout(&bisim(&folder("surprising"), &args));
        assert!(text.split_whitespace().collect::<Vec<_>>().join(" ").contains(says), "{text}");
    }
}
