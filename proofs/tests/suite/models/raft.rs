//! The model of Raft: the states that it reaches, and the properties of its extensions.

use bisim_models::common::Kind;
use bisim_proofs::checker::{NO_DEADLOCK, Options, PropertyVerdict, Verdict};
use bisim_proofs::evidence::{BugOptions, CheckReport, Evidence};

use super::{check, params, target};

fn run(constants: &[(&str, u32)]) -> CheckReport {
    let (raft, options) = (target("raft"), Options { workers: 2, ..Options::default() });
    let report = check(&raft, &params(&raft, constants), &options);
    assert!(report.outcome.cut.is_none(), "{constants:?} is explored to the end");
    report
}

/// Three servers: an entry is overwritten, a new leader keeps what is committed, and what a server
/// holds to be committed goes backwards, with and without history.
#[test]
#[ignore = "long: .ci/run runs it"]
fn long_figure_8_reaches_everything() {
    for (history, distinct, depth) in [(0, 230_536, 51), (1, 237_636, 51)] {
        let constants = [("servers", 3), ("max_term", 4), ("max_log", 1), ("start", 2)];
        let report = run(&[constants.as_slice(), &[("history", history)]].concat());
        assert_eq!(report.verdict, Verdict::Holds);
        assert_eq!(
            (report.outcome.distinct, report.outcome.depth),
            (distinct, depth),
            "history {history}"
        );
        for name in ["an overwritten entry", "a leader change keeps a committed entry"] {
            let reached = report.properties.iter().find(|property| property.info.name == name);
            assert_eq!(reached.expect(name).verdict, PropertyVerdict::Reached, "{name}");
        }
    }
}

/// A scenario needs its servers and terms; the error says which.
#[test]
fn a_scenario_lies_within_the_bounds() {
    let raft = target("raft");
    let refused = raft.model.at(&params(&raft, &[("start", 1)])).err();
    let why = refused.expect("two servers are no figure 8").to_string();
    assert!(why.contains("servers is 3") && why.contains("max_term 5"), "{why}");
}

/// With the extensions, each alone and all together, the properties hold; when hardened, nothing
/// goes backwards.
#[test]
#[ignore = "long: .ci/run runs it"]
fn long_the_extensions_are_safe() {
    let base = [("max_term", 2), ("max_log", 2), ("max_msgs", 2)];
    let extensions = [
        ("max_entries", 2),
        ("step_down", 1),
        ("free_next", 1),
        ("hardened", 1),
        ("sync", 1),
        ("snapshots", 1),
    ];
    let flags = target("raft").model.parameters.iter().filter(|it| matches!(it.kind, Kind::Flag));
    for flag in flags.filter(|flag| flag.name != "history") {
        assert!(extensions.contains(&(flag.name, 1)), "{} is left out", flag.name);
    }
    let actions_of = |(name, _): &(&str, u32)| match *name {
        "snapshots" => 2,
        "step_down" | "free_next" | "sync" => 1,
        _ => 0,
    };
    for on in extensions.iter().map(std::slice::from_ref).chain([extensions.as_slice()]) {
        let report = run(&[base.as_slice(), on].concat());
        assert_eq!(report.verdict, Verdict::Holds, "{on:?} {:?}", report.properties);
        println!("{on:?}: {} states, depth {}", report.outcome.distinct, report.outcome.depth);
        let hardened = on.contains(&("hardened", 1));
        let backwards = |name: &str| report.properties.iter().any(|p| p.info.name == name);
        assert_eq!(backwards("commitIndex never decreases"), hardened);
        assert_eq!(backwards("commitIndex decreases"), !hardened);
        assert_eq!(report.outcome.actions.len(), 10 + on.iter().map(actions_of).sum::<usize>());
    }
}

/// Every property that must always hold is broken by a bug, but for the one of all models: a server
/// of Raft can always time out.
#[test]
fn every_property_is_needed() {
    let raft = target("raft");
    let mutants = || raft.bugs.iter().flat_map(|bug| &bug.mutants);
    let properties = raft.model.properties();
    let always = properties.iter().filter(|p| p.kind == "always" && p.name != NO_DEADLOCK);
    for property in always {
        let mut explored = mutants().filter(|mutant| mutant.evidence == Evidence::Explored);
        assert!(explored.any(|mutant| mutant.check == property.name), "{}", property.name);
    }
}

/// The shortest trace is no longer than that of the literature.
#[test]
fn a_vote_that_is_forgotten_takes_at_most_eight_steps() {
    let raft = target("raft");
    let bug = raft.bugs.iter().find(|bug| bug.slug == "raft/forgotten-vote").expect("it is known");
    let trace = bug.mutants[0].run(bug.slug, &BugOptions::default()).trace.expect("it is killed");
    assert!(trace.len() <= 8, "it takes {} steps", trace.len());
}

/// Row T9: the trace is that of Figure 8. (c) S1 replicates its old entry to S2 and commits it by
/// counting; (d) S5 is elected with the vote of S2.
#[test]
fn committing_an_old_term_is_figure_8() {
    let raft = target("raft");
    let bug = raft.bugs.iter().find(|bug| bug.row == "T9").expect("the bug is known");
    let fate = bug.mutants[0].run(bug.slug, &BugOptions::default());
    let steps = fate.file.expect("it is killed").steps;
    let place = |wanted: serde_json::Value| steps.iter().position(|step| *step == wanted);
    let sent = place(serde_json::json!({"AppendEntries": {"i": 0, "j": 1, "entries": 1}}));
    let committed = place(serde_json::json!({"AdvanceCommitIndex": {"i": 0}}));
    let elected = place(serde_json::json!({"BecomeLeader": {"i": 2}}));
    assert!(sent.is_some() && sent < committed && committed.is_some() && elected.is_some());
}
