//! `bisim check --bug`: a seeded bug shows, or the user is told that it does not.

use bisim_models::common::Preset;
use bisim_proofs::targets::targets;
use serde_json::{Value, json};

use super::{bisim, exit, folder, stderr, stdout};

/// Enough states for most bugs to show, and few enough to be explored at once.
const SOON: &str = "--max-states 3000";

/// Each bug of a model is checked at the bounds of its record, at which its mutant is killed (see
/// `*::mutants`). So the check finds the bug; here it does so where that takes no time.
#[test]
fn every_seeded_bug_is_looked_for_where_it_shows() {
    let folder = folder("every-bug");
    let (mut found, mut cut) = (0, 0);
    for target in targets() {
        for bug in &target.bugs {
            let Some((model, from)) = bug.model() else { continue };
            let args = format!("check {} --bug {} {SOON} --json", target.name(), bug.slug);
            let output = bisim(&folder, &args);
            let report: Value = serde_json::from_slice(&output.stdout).expect("one JSON object");
            let result = &report["results"][0];
            for (name, value) in model.params(from).iter() {
                assert_eq!(result["params"][name], json!(value), "{args}: {name}");
            }
            match exit(&output) {
                2 => found += 1,
                4 => cut += 1,
                other => panic!("{args} ends with {other}: {}", stdout(&output)),
            }
        }
    }
    assert!(found > 60 && cut < found / 2, "{found} bugs are found, {cut} take longer");
}

#[test]
fn bugs_are_also_run_one_by_one() {
    let folder = folder("one-bug");
    let output = bisim(&folder, "bugs counter/no-wait-group --json");
    assert_eq!(exit(&output), 0, "{}", stderr(&output));
    let report: Value = serde_json::from_slice(&output.stdout).expect("one JSON object");
    let results = report["results"].as_array().expect("a list of bugs");
    assert_eq!(results.len(), 1);
    assert_eq!(results[0]["bug"], "counter/no-wait-group");
    let record = results[0]["record"].as_str().expect("a place");
    assert!(record.starts_with("proofs/src/counter/counter/bugs"), "{record}");
}

#[test]
fn a_bug_that_the_bounds_hide_does_not_hold() {
    let folder = folder("hidden-bug");
    for args in [
        "check mutex --bug lock/late-sleeper --set threads=1",
        "check paxos --bug paxos/adopts-any-value --preset quick",
        "check bounded-load --bug hash_ring/forwarded-unchecked --set bins=1",
    ] {
        let output = bisim(&folder, args);
        let text = stdout(&output);
        let last = text.lines().last().expect("there is a verdict");
        assert_eq!(exit(&output), 3, "{last} {}", stderr(&output));
        let shown = args.split(" --set").next().and_then(|args| args.split(" --preset").next());
        assert!(last.contains("causes no violation within these bounds"), "{last}");
        assert!(last.ends_with(&format!("bisim {}", shown.expect("a command"))), "{last}");
        assert!(!text.contains(": holds"), "{text}");
    }
}

/// The bug of this mutant is that something is never reached any more.
#[test]
fn a_goal_that_is_lost_is_a_violation() {
    let folder = folder("lost-goal");
    let output = bisim(&folder, "check paxos --bug paxos/rejects-newer-accept");
    assert_eq!(exit(&output), 2);
    assert!(stdout(&output).ends_with("votes without a promise\" is never reached\n"));
}

/// `explore` takes the same bounds, so that the words of `check` are few.
#[test]
fn the_words_for_the_explorer_name_what_is_not_usual() {
    let folder = folder("explore-words");
    let words = |args: &str| {
        let text = stdout(&bisim(&folder, &format!("check {args}")));
        let line =
            text.lines().find_map(|line| line.trim().strip_prefix("explore  bisim explore "));
        line.expect("there is a violation").to_owned()
    };
    let standard = Preset::Standard.name();
    assert_eq!(words("mutex --bug lock/late-sleeper"), "mutex --bug lock/late-sleeper");
    let wide = format!("mutex --bug lock/late-sleeper --preset {standard}");
    assert_eq!(words(&wide), "mutex --bug lock/late-sleeper --set threads=3");
    assert_eq!(words("peterson --set fairness=none"), "peterson --set fairness=none");
}
