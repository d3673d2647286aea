//! Defects break the theorems, and their ties to models and code. `bisim prove` and the tests
//! `*::tied` show that both hold.

use std::sync::atomic::AtomicBool;

use bisim_models::common::Preset;
use bisim_proofs::checker::Verdict;
use bisim_proofs::targets::targets;
use bisim_proofs::theorems::{Specification, Theorem, TieReport, theorems};
use bisim_prover::{Options, Prover, Status, Universe};

fn tie(theorem: &Theorem, text: &str) -> TieReport {
    let spec = Specification::read(text).expect("the text has no mistake");
    theorem.tie(&spec, Preset::Quick, &AtomicBool::new(false))
}

fn theorem(target: &str) -> Theorem {
    theorems().into_iter().find(|theorem| theorem.target() == target).expect("it has a theorem")
}

fn text_with(target: &str, edits: &[(&str, &str)]) -> String {
    edits.iter().fold(theorem(target).text().to_owned(), |text, (from, to)| {
        assert!(text.contains(from), "{target}: {from}");
        text.replacen(from, to, 1)
    })
}

fn edited(target: &str, edits: &[(&str, &str)]) -> TieReport {
    tie(&theorem(target), &text_with(target, edits))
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
        ("mutex", "then marking else pc(T)))\n\n# swap(un", "then idle else pc(T)))\n\n# swap(un"),
        (
            "rw-lock",
            "= reader_sleeps then reader_retries else writer_retries",
            "= idle then idle else idle",
        ),
        ("rw-lock", "!new(readers_wait)", "new(readers_wait)"),
        ("lease-lock", "new(fence) = t", "new(fence) = r"),
        ("replicated-counter", "new(value) = v", "new(value) = value"),
        ("read-index", "then reading(C) else", "then false else"),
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
    ("the queue stays within its capacity", "the capacity of the queue"),
    ("no task waits beside an idle executor", "Liveness"),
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
            let Some(model) = mutant.system.model().filter(|it| !it.is_copy()) else { continue };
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

#[test]
fn a_theorem_names_what_its_title_might_suggest() {
    for (target, words) in [
        ("raft", "A follower's unsynced tail"),
        ("raft", "a snapshot removes no entry"),
        ("zab", "a snapshot removes none"),
        ("lease-lock", "an earlier one may write until a later one has written"),
    ] {
        let leaves_out = theorem(target).specification().statement().leaves_out.clone().unwrap();
        assert!(leaves_out.contains(words), "{target}: {leaves_out}");
    }
}

/// No invariant could save this proof: a run violates the claim.
#[test]
fn a_lock_that_grants_out_of_turn_lets_an_earlier_holder_write() {
    let text = text_with("lease-lock", &[("& (forall C, T. key(C, T) -> le(t, T))", "")]);
    let spec = Specification::read(&text).unwrap();
    let universe = Universe::new(&spec, &[("client", 2), ("token", 6)]).unwrap();
    let mut shadow = universe.order("le").unwrap().start().unwrap();
    let run: [(&str, &[usize]); 12] = [
        ("acquire", &[0, 1]),
        ("acquire", &[1, 2]),
        ("grant", &[1, 2]),
        ("hold", &[1, 2]),
        ("write", &[1, 2]),
        ("stop", &[1]),
        ("expire", &[1, 3]),
        ("grant", &[0, 1]),
        ("hold", &[0, 1]),
        ("write", &[0, 1]),
        ("accept", &[1, 4]),
        ("accept", &[2, 5]),
    ];
    for (transition, arguments) in run {
        shadow.fire(transition, arguments).unwrap();
    }
    assert_eq!(shadow.check_invariants(), Err("no_earlier_holder_writes is false".into()));
}

/// Acknowledges an add, and changes neither the revision nor the value.
const DROP: &str = "transition drop(c: client, n: number, v: integer) modifies last, applied
    & request(c, revision, n, v)
    & (forall C, N. new(last(C, N)) <-> (if C = c then N = n else last(C, N)))
    & (forall C, N. new(applied(C, N)) <-> applied(C, N) | C = c & N = n)
    transition ask(";

/// A target, a piece of its specification with a replacement, and the property that then fails.
type Defect = (&'static str, &'static str, &'static str, &'static str);

const DEFECTS: &[Defect] = &[
    ("replicated-counter", "transition ask(", DROP, "applied_add_counts"),
    ("replicated-counter", "new(value) = v", "new(value) = value", "value_is_the_latest"),
    ("lease-lock", "& le(fence, t)", "", "no_earlier_holder_writes"),
    ("lease-queue", "& finished(t, a)", "", "effect_was_finished"),
    ("multi-paxos", "& (forall N. member2(N, q) -> two_b(N, c, s, v))", "", "settled_is_chosen"),
];

const MORE_DEFECTS: &[Defect] = &[
    (
        "replicated-counter",
        "plus(v, amount(c, a), w)",
        "plus(v, amount(c, n), w)",
        "request_is_new",
    ),
    ("lease-lock", "& written(t)", "", "only_holders_write"),
    ("lease-queue", "& claimed(w, t, a)", "", "running_was_claimed"),
    ("lease-queue", "& pending(t, most)", "& pending(t, zero)", "dead_had_its_attempts"),
    ("hash-ring", "= ring(p) & (", "= ring(p) & ahead(k, p) & (", "every_key_has_an_owner"),
    (
        "mutex",
        "marking else pc(T)))\n\n# swap(un",
        "holding else pc(T)))\n# swap(un",
        "mutual_exclusion",
    ),
    ("paxos", "exists W. two_b(N, B, W)", "exists C, W. two_b(N, C, W)", "learned_is_chosen"),
    ("read-index", "& le(k, i)", "", "no_read_is_stale"),
];

fn are_refuted(defects: &[Defect]) {
    let prover = Prover::new(Options::default()).expect("z3 is installed");
    for (target, from, to, property) in defects {
        let spec = Specification::read(&text_with(target, &[(from, to)])).expect("it is read");
        let report = prover.prove(&spec).expect("z3 answers");
        let failed = report.conditions.iter().find(|condition| condition.status == Status::Fails);
        assert_eq!(report.verdict, bisim_prover::Verdict::NotInductive, "{target}: {to}");
        assert!(failed.is_some_and(|failed| failed.name.contains(property)), "{target}: {report}");
    }
}

#[test]
#[ignore = "long: needs z3; .ci/run runs it"]
fn long_a_defect_refutes_its_theorem() {
    are_refuted(DEFECTS);
}

#[test]
#[ignore = "deep: needs z3; .ci/deep runs it"]
fn deep_more_defects_refute_their_theorems() {
    are_refuted(MORE_DEFECTS);
}

#[test]
#[ignore = "deep: .ci/deep runs it"]
fn deep_raft_and_zab_are_tied_on_every_edge_of_three_servers() {
    for theorem in ["raft", "zab"].map(theorem) {
        let report = theorem.tie(&theorem.specification(), Preset::Deep, &AtomicBool::new(false));
        assert!(report.verdict == Verdict::Holds && report.refined > 100_000, "{report}");
    }
}
