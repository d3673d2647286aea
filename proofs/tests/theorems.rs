//! The ties between specifications, models and code: defects break them. The tests `*::tied`
//! show that they hold.

use std::sync::atomic::AtomicBool;

use bisim_models::common::Preset;
use bisim_proofs::checker::Verdict;
use bisim_proofs::targets::targets;
use bisim_proofs::theorems::{Specification, Theorem, TieReport, theorems};

fn tie(theorem: &Theorem, text: &str) -> TieReport {
    let spec = Specification::read(text).expect("the text has no mistake");
    theorem.tie(&spec, Preset::Quick, &AtomicBool::new(false))
}

fn edited(target: &str, edits: &[(&str, &str)]) -> TieReport {
    let theorem = theorems().into_iter().find(|t| t.target() == target).expect("it has a theorem");
    let text = edits.iter().fold(theorem.text().to_owned(), |text, (from, to)| {
        assert!(text.contains(from), "{target}: {from}");
        text.replacen(from, to, 1)
    });
    tie(&theorem, &text)
}

#[test]
fn every_specification_explains_itself() {
    for theorem in theorems() {
        let words = theorem.specification().statement().clone();
        assert!(words.theorem.and(words.assumes).and(words.leaves_out).is_some());
        for (above, line) in theorem.text().lines().zip(theorem.text().lines().skip(1)) {
            if let Some(rest) = line.strip_prefix("invariant").or(line.strip_prefix("safety")) {
                assert!(rest.starts_with(" [") && above.starts_with('#'), "{line}");
            }
        }
    }
}

#[test]
fn a_wrong_label_breaks_the_tie() {
    for (target, one, other) in [
        ("mutex", "sleep", "refuse"),
        ("raft", "restart", "step_down"),
        ("reconfiguration", "apply", "fetch"),
        ("zab", "give_up", "forget_delivered"),
    ] {
        let [one, other] = [one, other].map(|name| format!("transition {name}("));
        let report = edited(target, &[(&one, "@@"), (&other, &one), ("@@", &other)]);
        assert_eq!(report.verdict, Verdict::Violated, "{target}: {report}");
    }
}

#[test]
fn a_wrong_update_breaks_the_tie() {
    for (target, from, to) in [
        ("mutex", "new(word) = contended", "new(word) = locked"),
        ("rw-lock", "!new(readers_wait)", "new(readers_wait)"),
        ("lease-lock", "new(fence) = t", "new(fence) = r"),
        ("replicated-counter", "new(value) = v", "new(value) = r"),
        ("task-queue", "queued(T) & T != t", "queued(T)"),
        ("reconfiguration", "then stored(n) else", "then last(n) else"),
        ("hash-ring", "wle(needs(P), w)", "needs(P) = w"),
        ("paxos", "then !le(b, B)", "then le(B, b)"),
        ("multi-paxos", "N = n & S = s then B = b", "N = n then B = b"),
        ("multi-paxos", "in_snapshot(N, S) | N = n & S = s", "in_snapshot(N, S) | N = n"),
        ("multi-paxos", "B = b & in_snapshot(n, S)", "B = b & !in_snapshot(n, S)"),
        ("zab", "then snapshot(l, I, U, E)", "then snapshot(n, I, U, E)"),
        ("zab", "then snapshot(n, I, U, E) else", "then false else"),
        ("raft", "log(N, I, U) & !(N = n & unsynced(n, I))", "log(N, I, U)"),
        ("zab", "offered(e, I, U) & ile(I, i)", "offered(e, I, U)"),
    ] {
        let report = edited(target, &[(from, to)]);
        assert!(report.divergence.is_some_and(|found| !found.steps.is_empty()), "{target}");
    }
}

#[test]
fn a_transition_that_never_fires_is_vacuous() {
    let extra = "transition idle_step() = word = locked\ntransition ";
    let report = edited("mutex", &[("transition ", extra)]);
    assert_eq!((report.verdict, report.fired["idle_step"]), (Verdict::Vacuous, 0));
}

/// The properties of models whose mutants may keep the tie, each with the words by which the
/// theorem leaves it out.
const LEFT_OUT: &[(&str, &str)] = &[
    ("a preference list names each member once", "Preference lists"),
    ("an acceptor votes without a promise", "Liveness"),
    ("every task is done or dead at last", "Liveness"),
    ("commitIndex never decreases", "commitIndex and matchIndex only grow"),
    ("matchIndex never decreases", "commitIndex and matchIndex only grow"),
    ("a configuration in use needs no earlier member", "which disks hold a starting state"),
    ("ShouldNotBeTriggered", "ShouldNotBeTriggered"),
];

#[test]
#[ignore = "long: .ci/run runs it"]
fn long_every_seeded_safety_bug_of_a_model_breaks_the_tie() {
    let targets = targets();
    for theorem in theorems() {
        let target = targets.iter().find(|target| target.name() == theorem.target()).unwrap();
        let leaves_out = theorem.specification().statement().leaves_out.clone().unwrap();
        let mutants = target.bugs.iter().flat_map(|bug| bug.mutants.iter().map(|m| (bug.slug, m)));
        let mut broken = 0;
        for (slug, mutant) in mutants {
            let is_left_out =
                |(name, words): &(&str, &str)| *name == mutant.check && leaves_out.contains(words);
            let Some(model) = mutant.system.model() else { continue };
            if LEFT_OUT.iter().any(is_left_out) {
                continue;
            }
            let params = model.params(Preset::Standard);
            let params = if target.name() == "zab" { params.with("links", 1) } else { params };
            let control = theorem.divergence(&target.model.at(&params).unwrap(), 1_000);
            assert!(control.is_none(), "{slug}: the model diverges without the bug: {control:?}");
            let mut limits = [1_000, 10_000, 100_000, 1_000_000].into_iter();
            let found = limits.find_map(|edges| theorem.divergence(&model.at(&params), edges));
            println!("{slug}: {}", found.unwrap_or_else(|| panic!("{slug} keeps the tie")));
            broken += 1;
        }
        assert!(broken > 0, "{} has no mutant", target.name());
    }
}
