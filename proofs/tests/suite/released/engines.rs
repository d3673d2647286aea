//! A user of the engines that dadb819 added: checks in one line, property tests, and the prover.

use std::sync::atomic::AtomicBool;

use bisim_checker::scope::ScopedModel;
use bisim_checker::{Check, Verdict};
use bisim_conformance::{Report, Step, Test};
use bisim_models::common::Preset;
use bisim_models::raft::Raft;
use bisim_models::scope::{Method, Scopes};
use bisim_proofs::targets::{scoped, targets};
use bisim_proofs::theorems::{Divergence, Specification, Theorem, TieReport, theorems};
use bisim_prover::Universe;
use stateright::{Model, Property};

/// Counts modulo this number.
struct Modulo(u8);

impl Model for Modulo {
    type State = u8;
    type Action = ();

    fn init_states(&self) -> Vec<u8> {
        vec![0]
    }

    fn actions(&self, _: &u8, actions: &mut Vec<()>) {
        actions.push(());
    }

    fn next_state(&self, count: &u8, (): ()) -> Option<u8> {
        Some((count + 1) % self.0)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::always("one digit", |_, count| *count < 10)]
    }
}

#[test]
fn a_plain_model_is_checked_in_one_line() {
    let check = |modulus| Check::of(Modulo(modulus)).threads(1).max_depth(99).max_states(99);
    check(10).keep_going().run().assert_holds();
    assert_eq!(check(11).run().verdict, Verdict::Violated);
}

#[test]
fn code_is_tested_against_a_plain_model() {
    let test = |modulus: u8| -> Report {
        let apply = |count: &mut u8, step: Step<'_, Modulo>| {
            assert_eq!((*count, *step.action), (*step.before, ()));
            *count = (*count + 1) % modulus;
            assert_eq!(count, step.after);
        };
        Test::new().seed(1).cases(8).max_steps(50).operations(&Modulo(3), |count| *count, apply)
    };
    test(3).assert_holds();
    let wrong = test(4);
    assert_eq!((wrong.verdict(), wrong.seed().is_some()), (Verdict::Violated, true));
    assert_eq!(wrong.counterexample().map(|trace| trace.len()), Some(3));
}

#[test]
fn a_history_is_checked_from_its_text() {
    use bisim_history::{Object, Options, Outcome, check};
    let text = r#"{"process": 0, "type": "invoke", "f": "read"}
        {"process": 0, "type": "ok", "f": "read", "value": 7}"#;
    for (initial, outcome) in [("7", Outcome::Linearizable), ("8", Outcome::NotLinearizable)] {
        let mut options = Options::default();
        (options.object, options.initial) = (Some(Object::Register), Some(initial.to_owned()));
        assert_eq!(check(text.as_bytes(), &options).unwrap().outcome(), outcome);
    }
}

#[test]
fn a_specification_is_read_and_executed() {
    let text = "sort thread
        mutable relation holds(thread)
        init !holds(T)
        transition lock(t: thread) modifies holds
          !holds(T) & (new(holds(T)) <-> holds(T) | T = t)
        safety [exclusion] holds(A) & holds(B) -> A = B";
    let lock = Specification::read(text).unwrap();
    let mut shadow = Universe::new(&lock, &[("thread", 2)]).unwrap().start().unwrap();
    shadow.fire("lock", &[1]).unwrap();
    shadow.agrees("holds", |[thread]| thread == 1).unwrap();
    shadow.check_invariants().unwrap();
    assert!(shadow.fire("lock", &[0]).is_err());

    let mut options = bisim_prover::Options::default();
    options.solver = "./no-solver".into();
    assert!(bisim_prover::Prover::new(options).is_err());
}

#[test]
fn theorems_and_scopes_are_found_by_their_target() {
    let theorem = |name: &str| theorems().into_iter().find(|theorem| theorem.target() == name);
    let names = "mutex rw-lock lease-lock replicated-counter task-queue lease-queue hash-ring \
        paxos multi-paxos raft zab reconfiguration";
    assert!(names.split(' ').all(|name| theorem(name).is_some()));
    let mutex: Theorem = theorem("mutex").unwrap();
    let spec = Specification::read(mutex.text()).unwrap();
    let report: TieReport = mutex.tie(&spec, Preset::Quick, &AtomicBool::new(false));
    let divergence: Option<Divergence> = report.divergence;
    assert!(report.verdict == Verdict::Holds && divergence.is_none());

    let raft = targets().into_iter().find(|target| target.name() == "raft").unwrap();
    let model: ScopedModel = scoped(&raft).unwrap();
    let three = model.scopes.iter().find(|scope| scope.name == "three").unwrap();
    assert_eq!((three.method, model.scopes.len()), (Method::Search, Raft::SCOPES.len()));
}
