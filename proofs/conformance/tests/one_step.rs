//! Tests of the check of one step from any state, on a register that promises increasing numbers.

use bisim::protocol::{Event, NodeId, Out, Protocol};
use bisim_conformance::Verdict;
use bisim_conformance::cluster::NodeMutation;
use bisim_conformance::evidence::{BugOptions, ConformReport};
use bisim_conformance::one_step::{
    self, Case, Choices, Clauses, Input, OneStep, Outcome, State, all,
};
use serde::{Deserialize, Serialize};
use serde_json::json;

const RIGHT: u8 = 0;
const PROMISES_AGAIN: u8 = 1;
const ANSWERS_EARLY: u8 = 2;
const WRITES_ONE_BYTE: u8 = 3;
const PANICS: u8 = 4;
const IGNORES_ALL: u8 = 5;
/// A bug with two distinct panics: one on a message of 9 or more, and one on the message 0.
const PANICS_TWICE: u8 = 6;

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
struct Register<const BUG: u8> {
    promised: u64,
}

impl<const BUG: u8> Protocol for Register<BUG> {
    type Durable = u64;
    type Record = u64;
    type Message = u64;
    type Request = ();
    type Reply = ();
    type Timer = ();
    type Step = u64;
    type Ignored = ();

    fn apply(disk: &mut u64, record: &u64) {
        *disk = *record;
    }

    fn handle<O: Out<Self>>(&mut self, event: Event<Self>, out: &mut O) {
        match event {
            Event::Recover(disk) => self.promised = disk,
            Event::Message { from, message } if BUG != IGNORES_ALL => {
                assert!(BUG != PANICS || message < 9, "too large");
                assert!(BUG != PANICS_TWICE || message < 9, "too large");
                assert!(BUG != PANICS_TWICE || message > 0, "too small");
                if message > self.promised || (BUG == PROMISES_AGAIN && message == self.promised) {
                    self.promised = message;
                    let id =
                        out.write(if BUG == WRITES_ONE_BYTE { message % 256 } else { message });
                    out.step(id, || message);
                    out.send((BUG != ANSWERS_EARLY).then_some(id), from, message);
                }
            }
            _ => out.ignore(()),
        }
    }
}

impl<const BUG: u8> OneStep for Register<BUG> {
    type Node = Self;
    type Context = ();

    const NAME: &'static str = "register";
    const SAMPLED: &'static str = "numbers up to 1,000";
    const ENUMERATED: &'static str = "numbers up to 3";

    fn draw(choices: &mut Choices) -> Option<Case<Self>> {
        let most = choices.bound(3, 1_000);
        let promised = choices.within(0..=most);
        let mut state = State::new(Self { promised }, choices.mostly(promised, 0..=most));
        state.waits = choices.flag();
        let input = match choices.flag() {
            false => Input::message(NodeId(1), choices.mostly(promised, 0..=most)),
            true => Input::Restart,
        };
        Some(((), state, input))
    }

    fn invariant(state: &State<Self>) -> Clauses {
        all([("the disk has the promise", state.written() == state.node.promised)])
    }

    /// Checks that each step promises a higher number, and that the node stores and sends it.
    fn check((): &(), outcome: &Outcome<Self>) -> Result<Vec<&'static str>, String> {
        let mut promised = outcome.before.disk;
        for &step in outcome.steps() {
            if std::mem::replace(&mut promised, step) >= step {
                return Err(format!("the model refuses {step}"));
            }
        }
        if promised != outcome.after.disk || !outcome.sent().map(|(_, m)| m).eq(outcome.steps()) {
            return Err("the model and the node differ".into());
        }
        Ok(outcome.steps().map(|_| "promise").collect())
    }

    fn transitions() -> Vec<&'static str> {
        vec!["promise"]
    }
}

/// Asserts that `report` is a violation for `reason`, and has shrunk to `promised` and `message`.
#[track_caller]
fn fails(report: &ConformReport, reason: &str, promised: u64, message: u64) {
    assert_eq!(report.verdict, Verdict::Violated);
    assert!(
        report.divergence.as_ref().is_some_and(|why| why.to_string().contains(reason)),
        "{report:?}"
    );
    let trace = report.trace.as_ref().expect("a violation has a trace");
    assert_eq!(trace.initial["node"]["promised"], promised);
    assert_eq!(trace.stem[0].action, json!({ "Message": { "from": 1, "message": message } }));
}

#[test]
fn the_right_node_passes_a_sample_and_every_small_case() {
    assert_eq!(one_step::sample::<Register<RIGHT>>(0, 1_000).verdict, Verdict::Holds);
    let report = one_step::enumerate::<Register<RIGHT>>();
    assert!(report.verdict == Verdict::Holds && report.exhaustive);
    // Each of 4 promised values has 9 cases: 4 messages times 2 values of `waits`, and a restart.
    assert_eq!(report.figures[0].value, 4 * (2 * 4 + 1));
}

#[test]
fn each_kind_of_failure_is_found_and_shrinks() {
    fails(&one_step::enumerate::<Register<PROMISES_AGAIN>>(), "the model refuses", 0, 0);
    fails(&one_step::sample::<Register<PROMISES_AGAIN>>(0, 1_000), "the model refuses", 0, 0);
    fails(&one_step::sample::<Register<ANSWERS_EARLY>>(0, 1_000), "before the latest write", 0, 1);
    fails(&one_step::sample::<Register<WRITES_ONE_BYTE>>(0, 1_000), "the disk has the", 0, 256);
    fails(&one_step::sample::<Register<PANICS>>(0, 1_000), "too large", 0, 9);
}

#[test]
fn a_failure_does_not_shrink_to_another_one() {
    fails(&one_step::sample::<Register<PANICS_TWICE>>(0, 1_000), "too large", 0, 9);
}

#[test]
fn a_transition_that_never_fires_is_vacuous() {
    let report = one_step::enumerate::<Register<IGNORES_ALL>>();
    assert_eq!((report.verdict, report.exhaustive), (Verdict::Vacuous, false));
    assert_eq!(report.notes, ["promise never fires"]);
}

#[test]
fn the_trace_of_a_mutant_replays_until_its_state_is_changed() {
    let mutant = one_step::mutant::<Register<RIGHT>>(NodeMutation::on_recovery(|disk| *disk /= 2));
    let fate = mutant.run("register/forgets", &BugOptions::default());
    assert!(mutant.is_killed(&fate));
    let mut file = fate.file.unwrap();
    let replayed = mutant.system.replay(&file).unwrap();
    assert_eq!((replayed.verdict, Some(replayed.trace)), (Verdict::Violated, fate.trace));
    file.initial["state"]["disk"] = 7.into();
    assert!(mutant.system.replay(&file).is_err());
    file.initial = json!(null);
    assert!(mutant.system.replay(&file).is_err());
}
