//! Proofs with z3: verdicts, counterexamples, the fragment and dropped guards.

use std::time::{Duration, Instant};

use bisim_prover::{Options, Prover, Report, Status, Verdict};

use super::{LOCK, edited, example, spec};

fn prover() -> Prover {
    Prover::new(Options::default()).expect("z3 is installed")
}

pub(super) fn prove(text: &str) -> Report {
    prover().prove(&spec(text)).expect("z3 answers")
}

pub(super) fn failed(report: &Report) -> Option<&str> {
    report.conditions.iter().find(|c| c.status == Status::Fails).map(|c| c.name.as_str())
}

#[test]
fn a_program_that_is_no_solver_is_an_error() {
    for (program, error) in [("./no-z3", "cannot be started"), ("true", "without a response")] {
        let mut options = Options::default();
        options.solver = program.into();
        let found = Prover::new(options).err().unwrap().to_string();
        assert!(found.contains(error), "{found}");
    }
}

#[test]
#[ignore = "long: needs z3; .ci/run runs it"]
fn long_a_counterexample_is_the_smallest() {
    let report = prove(&LOCK[..LOCK.find("invariant").unwrap()]);
    assert_eq!(failed(&report), Some("receive preserves exclusion"));
    let found = report.counterexample.unwrap();
    assert_eq!((found.sizes["client"], found.minimal), (2, true));
    let c = usize::from(found.transition.unwrap() == "receive(c = client1)");
    assert_eq!(found.before, [format!("grant(client{c})"), format!("holds(client{})", 1 - c)]);
    assert_eq!(found.after.unwrap(), ["holds(client0)", "holds(client1)"]);
}

#[test]
#[ignore = "long: needs z3; .ci/run runs it"]
fn long_each_defect_fails_its_condition() {
    use Verdict::{NotInductive, Proved, Vacuous};
    let derived = "derived relation busy: busy <-> (exists C. holds(C))\nsafety [idle] !busy";
    let dead = "mutable relation on\ninit !on\ntransition stay() modifies on on & new(on)";
    let adding = |text: &str| format!("{LOCK}\n{text}");
    for (text, verdict, condition) in [
        (LOCK.to_owned(), Proved, None),
        (edited("!new(free)", "(free' -> false)"), Proved, None),
        (edited("!new(free)", "(free' | free)"), NotInductive, Some("send preserves free_is_free")),
        (edited("init !holds(C)", ""), NotInductive, Some("exclusion holds initially")),
        (adding(derived), NotInductive, Some("receive preserves idle")),
        (adding("invariant [no] false"), NotInductive, Some("no holds initially")),
        (adding("axiom exists C: client. C != C"), Vacuous, Some("the axioms are consistent")),
        (adding("init !free"), Vacuous, Some("there is an initial state")),
        (edited("& holds(c)", "& holds(c) & free"), Vacuous, Some("release can fire")),
        (adding(dead), Vacuous, Some("stay can fire")),
    ] {
        let report = prove(&text);
        assert_eq!((report.verdict, failed(&report)), (verdict, condition), "{text}");
        assert_eq!(report.counterexample.is_some(), verdict == NotInductive, "{text}");
    }
}

#[test]
#[ignore = "long: needs z3; .ci/run runs it"]
fn long_a_defect_that_needs_many_elements_is_found() {
    let report = prove("sort s mutable constant a: s safety !distinct(a, B, C, D, E, F)");
    assert_eq!(report.counterexample.unwrap().sizes["s"], 6);
}

#[test]
#[ignore = "long: needs z3; .ci/run runs it"]
fn long_a_claim_that_only_finite_sorts_satisfy_stays_unknown() {
    let text = "sort s mutable relation lt(s, s)
                init !lt(X, X) & (lt(X, Y) & lt(Y, Z) -> lt(X, Z))
                safety exists X. forall Y. !lt(X, Y)";
    let mut options = Options::default();
    options.timeout = Duration::from_secs(1);
    let report = Prover::new(options).unwrap().prove(&spec(text)).unwrap();
    assert_eq!(report.verdict, Verdict::Unknown);
    assert!(report.to_string().contains("outside the decidable fragment"), "{report}");
}

#[test]
#[ignore = "long: needs z3; .ci/run runs it"]
fn long_the_fragment_has_no_cycle_of_sorts() {
    for (text, cycle) in [
        ("init exists Y. r(X, Y)", ""),
        ("init exists X. r(X, Y)", "a b a"),
        ("init !(forall X. r(X, Y))", "a b a"),
        ("init q(Y) <-> (forall X. r(X, Y))", "a b a"),
        ("init q(Y) | (exists X, Z. r(X, Z))", ""),
        ("transition t() modifies q new(q(Y)) <-> (forall X. r(X, Y))", "a b a"),
        ("transition t() modifies q new(q(Y)) <-> (exists X. r(X, Y))", ""),
    ] {
        let report = prove(&format!(
            "sort a sort b mutable relation r(a, b) mutable relation q(b)
             immutable function f(a): b axiom f(X) = f(Z) -> X = Z
             invariant exists Y. q(Y) {text}"
        ));
        let outside = report.conditions.iter().find(|condition| !condition.decidable);
        assert_eq!(outside.map(|c| c.cycle.join(" ")).unwrap_or_default(), cycle, "{text}");
    }
}

#[test]
#[ignore = "long: needs z3; .ci/run runs it"]
fn long_a_guard_is_needed_or_listed() {
    let guards = "& free # not needed for safety\n& !holds(c) & !grant(c) # not needed for safety";
    let reports = prover().drop_guards(&spec(&edited("& free", guards))).unwrap();
    let found: Vec<_> = reports.iter().map(|r| (r.guard.as_str(), r.is_as_stated())).collect();
    let expected = [
        ("free", false),
        ("!holds(c)", false),
        ("!grant(c)", true),
        ("grant(c)", true),
        ("holds(c)", true),
    ];
    assert_eq!(found, expected);
}

#[test]
#[ignore = "long: needs z3; .ci/run runs it"]
fn long_the_authors_words_hide_no_axiom() {
    let text = prove(example!("assumes-hides-axiom")).to_string();
    assert!(
        text.contains("A reliable network.") && text.contains("axioms      !faulty(N)"),
        "{text}"
    );
}

#[test]
#[ignore = "long: needs z3; .ci/run runs it"]
fn long_nothing_is_left_to_do_after_the_deadline() {
    let steps = (0..400).map(|n| format!("transition t{n}() modifies r r(X) & !new(r(X))\n"));
    let text = "sort n mutable relation r(n) init !r(X)\n".to_owned();
    let many = spec(&(text + &steps.collect::<String>() + &"invariant !r(X)\n".repeat(400)));
    let mut options = Options::default();
    options.deadline = Some(Instant::now());
    options.progress = Some(std::sync::Arc::new(|_, _, name| panic!("{name} is attempted")));
    let prover = Prover::new(options).unwrap();
    let report = prover.prove(&many).unwrap();
    assert_eq!(report.verdict, Verdict::Unknown);
    assert!(report.conditions.len() <= 1000);
    assert_eq!(report.conditions.len() + report.unlisted, 2 + 400 + 400 * 400 + 400);
    let guards = prover.drop_guards(&many).unwrap();
    assert!(guards.len() == 400 && guards.iter().all(|guard| guard.verdict == Verdict::Unknown));
}

#[test]
#[ignore = "long: needs z3; .ci/run runs it"]
fn long_a_counterexample_with_millions_of_facts_is_not_shown() {
    let wide = format!("mutable relation wide({})", ["s"; 24].join(", "));
    let report = prove(&format!("sort s {wide} mutable constant a: s safety a = X"));
    assert_eq!((report.verdict, report.counterexample.is_none()), (Verdict::NotInductive, true));
}
