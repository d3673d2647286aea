//! Traces of threads: a file that was changed, or that is of other code, gets one clear line.

use bisim_proofs::evidence::{BugOptions, Evidence};
use bisim_proofs::report::{TraceError, TraceFile};
use bisim_proofs::targets::targets;
use bisim_proofs::threads::{Check, interleaved};
use serde_json::{Value, json};

use super::{Lock, Miscounts, MutexAlgorithm, Scenario, TryLock};

/// The trace of a mutant that this kind of evidence kills.
fn trace(target: &str, slug: &str, evidence: Evidence) -> TraceFile {
    let all = targets();
    let mut bugs = all.iter().filter(|known| known.name() == target).flat_map(|known| &known.bugs);
    let bug = bugs.find(|bug| bug.slug == slug).expect("the bug is known");
    let mutant = bug.mutants.iter().find(|mutant| mutant.evidence == evidence);
    let fate = mutant.expect("it is seeded").run(bug.slug, &BugOptions::default());
    fate.file.expect("what is killed in the code has a trace")
}

/// The reason why a trace no longer applies.
fn gone(file: &TraceFile) -> String {
    let all = targets();
    let target = all.iter().find(|target| target.name() == file.target).expect("it is a target");
    match target.replay(file) {
        Err(TraceError::NoLongerApplies(why)) => why,
        other => panic!("{other:?}"),
    }
}

#[test]
fn a_trace_of_other_code_no_longer_applies() {
    let file = trace("mutex", "lock/plain-store", Evidence::Interleaved);
    let without_bug = TraceFile { bug: None, ..file.clone() };
    assert_eq!(gone(&without_bug), "the run does not fail any more");
    let unknown = TraceFile { bug: Some("lock/no-such-bug".to_owned()), ..file.clone() };
    assert_eq!(gone(&unknown), "mutex has no bug lock/no-such-bug any more");
    let other = TraceFile { system: "another system".to_owned(), bug: None, ..file.clone() };
    assert_eq!(gone(&other), "mutex has no system another system any more");
    let mut swapped = file.clone();
    swapped.steps.swap(0, 1);
    assert_eq!(gone(&swapped), "step 1 differs from the recorded step");
    let otherwise = TraceFile { property: "mutual exclusion".to_owned(), ..file };
    assert!(gone(&otherwise).starts_with("the run now fails in another way"));
}

#[test]
fn a_replay_compares_a_message_only_if_the_code_has_made_it() {
    let replays_reworded = |scenario| {
        let mutant = interleaved::<MutexAlgorithm, Miscounts>(scenario).failing(Check::Panic);
        let file = mutant.run("miscounts", &BugOptions::default()).file.expect("it fails");
        mutant.system.replay(&file).expect("it is unchanged");
        mutant.system.replay(&TraceFile { last: json!("other words"), ..file }).is_ok()
    };
    assert!(!replays_reworded(|| Scenario::new([&[Lock]])), "the call panics");
    assert!(replays_reworded(|| Scenario::new([&[TryLock]])), "`System::end` objects");
}

#[test]
fn no_explorer_runs_what_a_damaged_trace_asks_for() {
    let file = trace("mutex", "lock/plain-store", Evidence::Interleaved);
    let damaged = |change: &dyn Fn(&mut Value)| {
        let mut file = file.clone();
        change(&mut file.initial);
        gone(&file)
    };
    assert!(
        damaged(&|run| *run = json!({ "calls": 3 }))
            .starts_with("the trace file's run cannot be parsed")
    );
    let calls = |calls: Value| damaged(&|run| run["scenario"]["calls"] = calls.clone());
    assert_eq!(
        calls(json!([[], []])),
        "the trace file's scenario has no calls, or too many threads"
    );
    assert_eq!(
        calls(json!(vec![["Lock"]; 9])),
        "the trace file's scenario has no calls, or too many threads"
    );
    let many = calls(json!(vec![vec!["Lock"; 32]; 2]));
    assert!(many.starts_with("the scenario exceeds the model's limits"), "{many}");
    for number in [0, 1_000_001, u64::MAX] {
        let why = damaged(&|run| run["schedule"]["Explored"]["execution"] = json!(number));
        assert_eq!(why, format!("the trace file's loom execution number {number} is out of range"));
    }
    let why = damaged(&|run| run["schedule"]["Explored"]["preemptions"] = json!(usize::MAX));
    assert_eq!(why, "the trace file's preemption bound exceeds loom's maximum of 255");
    let why = damaged(&|run| run["schedule"] = json!({ "Chosen": [] }));
    assert_eq!(why, "the trace is from shuttle, but this mutant runs under loom");
}

#[test]
fn a_sampled_trace_is_read_with_the_same_care() {
    let file = trace("actor-lock", "lock/unowned-release", Evidence::Sampled);
    assert_eq!(gone(&TraceFile { bug: None, ..file.clone() }), "the run does not fail any more");
    let mut explored = file.clone();
    explored.initial["schedule"] =
        json!({ "Explored": { "preemptions": null, "execution": 1, "compared": true } });
    assert_eq!(gone(&explored), "the trace is from loom, but this mutant runs under shuttle");
    let mut crowded = file;
    crowded.initial["scenario"]["calls"][0][0]["client"] = json!(200);
    assert!(gone(&crowded).starts_with("the scenario exceeds the model's limits"));
}

/// The trace of a counter says which of the counters it is.
#[test]
fn every_counter_is_right_where_a_mutant_is_wrong() {
    let file = trace("counter", "counter/lost-update", Evidence::Interleaved);
    for kind in ["AtomicCounter", "BoundedCounter", "LockedCounter", "RwLockedCounter"] {
        let mut shipped = TraceFile { bug: None, ..file.clone() };
        shipped.initial["scenario"]["setup"] = json!(kind);
        assert_eq!(gone(&shipped), "the run does not fail any more", "{kind}");
    }
    let mut unknown = file;
    unknown.initial["scenario"]["setup"] = json!("Abacus");
    assert!(gone(&unknown).starts_with("the trace file's run cannot be parsed"));
}
