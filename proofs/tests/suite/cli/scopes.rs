//! `bisim check --scope` and `--walks`.

use bisim_models::scope::Method;
use bisim_proofs::cli::Baseline;
use bisim_proofs::targets::{scoped, targets};
use serde_json::Value;

use super::{bisim, exit, folder, is_refused, stderr, stdout, traces};

/// The JSON of a check that must end with this code.
fn checked(test: &str, args: &str, code: i32) -> Value {
    let output = bisim(&folder(test), &format!("check {args} --json"));
    assert_eq!(exit(&output), code, "{args}: {}", stderr(&output));
    serde_json::from_slice(&output.stdout).expect("one JSON object")
}

fn verdicts(list: &Value) -> Vec<&str> {
    list.as_array().into_iter().flatten().filter_map(|item| item["verdict"].as_str()).collect()
}

#[test]
fn scopes_have_baselines_and_together_demand_every_situation() {
    for target in targets() {
        let Some(model) = scoped(&target) else { continue };
        let baseline = Baseline::read(model.name).unwrap().unwrap();
        for scope in model.scopes {
            assert_eq!(baseline.named(scope.name).is_some(), scope.method == Method::Search);
            assert!(scope.reaches.iter().all(|name| model.situations().contains(name)));
        }
        for name in model.situations() {
            assert!(model.scopes.iter().any(|scope| scope.reaches.contains(&name)), "{name}");
        }
    }
}

#[test]
fn a_search_names_the_situations_that_its_bounds_cannot_reach() {
    let scope = &checked("scope", "multi-paxos --scope new-leader", 0)["results"][0];
    assert_eq!(scope["baseline"], "= baseline (own)");
    assert_eq!(
        verdicts(&scope["situations"]).join(" "),
        "reached reached reached reached unreachable"
    );
    let cut = checked("scope", "raft --scope three --max-states 10", 4);
    assert_eq!(verdicts(&cut["results"][0]["situations"])[0], "undecided");
    let preset = bisim(&folder("scope"), "check zab --preset quick");
    assert_eq!(exit(&preset), 0);
    assert!(stdout(&preset).contains("conflicting histories · unreachable within these bounds"));
}

#[test]
fn a_counterexample_of_a_reduced_search_replays_on_the_plain_model() {
    let folder = folder("reduced-trace");
    let args = "multi-paxos --scope new-leader --set slots=1 --set phase1_quorum=1 --keep-going";
    let result = &checked("reduced", args, 2)["results"][0];
    let trace = &result["properties"][1]["trace"];
    let stem = trace["stem"].as_array().unwrap();
    let file = serde_json::json!({
        "schema": 2, "target": "multi-paxos", "system": "model", "params": result["params"],
        "property": "agreement", "verdict": "violated", "initial": trace["initial"],
        "steps": stem.iter().map(|step| &step["action"]).collect::<Vec<_>>(),
        "last": stem.last().unwrap()["state"],
    });
    std::fs::write(folder.join("trace.json"), file.to_string()).unwrap();
    assert_eq!(exit(&bisim(&folder, "replay trace.json")), 2);
}

#[test]
fn walks_sample_every_model_and_say_of_nothing_that_it_holds() {
    let all = checked("walk-all", "all --walks 3 --max-depth 50", 0);
    assert_eq!(verdicts(&all["results"]), vec!["sampled"; targets().len()]);
    for result in all["results"].as_array().unwrap() {
        let verdicts = verdicts(&result["properties"]);
        assert!(verdicts.contains(&"undecided") && !verdicts.contains(&"holds"), "{result}");
    }
}

#[test]
fn walks_find_a_commit_that_overtakes_its_proposal() {
    let folder = folder("zab-links");
    let output = bisim(&folder, "check zab --bug zab/commits-before-proposing");
    assert_eq!(exit(&output), 2, "{}", stderr(&output));
    let path = &traces(&folder)[0];
    let replay = || bisim(&folder, &format!("replay out/{}", path.file_name().unwrap().display()));
    assert_eq!(exit(&replay()), 2);
    let mut file: Value = serde_json::from_slice(&std::fs::read(path).unwrap()).unwrap();
    assert!(file["steps"].as_array().unwrap().len() < 40, "it is shortened");
    file["bug"] = Value::Null;
    std::fs::write(path, file.to_string()).unwrap();
    assert_eq!(exit(&replay()), 6, "the correct model refuses a step");
}

#[test]
fn walks_that_miss_a_bug_are_vacuous() {
    checked("mutants", "multi-paxos --walks 200 --max-depth 30 --mutants", 0);
    let few = checked("mutants", "multi-paxos --walks 5 --set values=1 --mutants", 3);
    assert_eq!(few["mutants"][0]["killed"], false);
    checked("mutants", "mutex --bug lock/late-sleeper --set threads=1 --walks 5", 3);
}

#[test]
fn wrong_arguments_get_one_error() {
    let folder = folder("scope-usage");
    for (args, cure) in [
        ("raft --scope thre", "did you mean three"),
        ("mutex --scope three", "use --preset"),
        ("raft --scope three --preset quick", "--preset"),
        ("raft --walks 0", "--walks"),
        ("raft --seed 1", "add --walks"),
        ("raft --scope three --mutants", "add --walks"),
        ("raft --walks 1 --bless", "leave out --bless"),
        ("raft --scope long --max-states 5", "leave out --max-states"),
        ("raft --walks 1 --max-depth 100001", "at most 100000"),
    ] {
        is_refused(&folder, &format!("check {args}"), cure);
    }
}

#[test]
fn a_mutant_of_a_temporal_property_is_no_survivor_of_walks() {
    let output = bisim(&folder("temporal-mutant"), "check mutex --walks 200 --mutants");
    assert_eq!(exit(&output), 0);
    assert!(String::from_utf8_lossy(&output.stderr).contains("skipped lock/late-sleeper"));
}

#[test]
fn a_baseline_is_recorded_in_the_clone_in_which_the_command_is_typed() {
    let package = folder("another-clone").join("proofs");
    let baselines = package.join("baselines");
    std::fs::create_dir_all(&baselines).unwrap();
    std::fs::write(package.join("Cargo.toml"), include_str!("../../../Cargo.toml")).unwrap();

    let output = bisim(&baselines, "check counter --preset quick --bless");
    assert_eq!(exit(&output), 0, "{}", stderr(&output));
    assert!(std::fs::read_to_string(baselines.join("counter.toml")).unwrap().contains("[quick]"));
}
