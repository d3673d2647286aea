//! Paxos: after each event, a node and its messages must equal those of the model.
//!
//! The mapping is in `proofs/small/src/paxos`.

use bisim_models::common::Preset;
use bisim_models::paxos::paxos as model;
use bisim_small_proofs::cluster::{Algorithm, Event, Run};
use bisim_small_proofs::paxos::Paxos;
use bisim_small_runner::run::{reach, record};
use proptest::collection::vec;
use proptest::prelude::*;
use stateright::{Checker, HasDiscoveries, Model};

use crate::sample::{self, NODES, Sample, network_event};
use crate::{Pair, Verdict, search};

pub(crate) const PAIR: Pair = Pair {
    name: "paxos",
    model_path: "models/src/paxos/paxos.rs",
    check_model,
    check_code: || check_code(MAX_EVENTS),
    serve: |address| _ = search::model::<model::Paxos>(BOUNDS).checker().serve(address),
};

const BOUNDS: Preset = Preset::Standard;
const CASES: u32 = 512;
const MAX_EVENTS: usize = 1_500;
const KINDS: &[&str] = &["prepare", "promise", "accept", "accepted", "refused"];
const CHOICE: &str = "a node that learns the chosen value";

/// Stateright visits every state of the model within the bounds.
fn check_model() -> Verdict {
    let model: model::Paxos = search::model(BOUNDS);
    let checker = model.checker().finish_when(HasDiscoveries::AnyFailures).spawn_bfs().join();
    search::verdict(&checker, BOUNDS)
}

/// proptest draws the events of three nodes and their network, and the model follows each one.
fn check_code(max_events: usize) -> Verdict {
    let event = prop_oneof![
            2 => (0..NODES).prop_map(Event::Propose),
            1 => (0..NODES).prop_map(Event::Restart),
            120 => network_event(KINDS),
    ];

    let sample = Sample::default();
    let result = sample::runner(CASES).run(&vec(event.no_shrink(), 0..=max_events), |events| {
        sample.case(move || {
            let mut run = Run::new(Paxos::CODE, NODES);
            for event in events {
                // The message that an event names may not be in flight.
                let Some(played) = run.play(event) else { continue };
                record(Paxos::describe(&played.step));
                if let Some(difference) = &played.difference {
                    return Err(difference.to_string());
                }
                if played.step.after.chosen.is_some() {
                    reach(CHOICE);
                }
                sample::all_hold(Paxos::invariants(&run))?;
            }
            Ok(())
        })
    });
    sample.verdict(result, &[CHOICE])
}

#[test]
fn stateright_checks_the_model() {
    crate::assert_holds(check_model());
}

#[test]
fn the_code_follows_the_model() {
    crate::assert_holds(check_code(MAX_EVENTS));
}

#[test]
fn a_sample_without_a_choice_fails() {
    assert!(check_code(5).is_err_and(|why| why.starts_with("vacuous")));
}
