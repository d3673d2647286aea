//! Raft: after each event, a server and its messages must equal those of the model.
//!
//! The mapping is in `proofs/small/src/raft`.

use bisim_models::common::Preset;
use bisim_models::raft as model;
use bisim_small_proofs::cluster::{Algorithm, Code, Event, Run};
use bisim_small_proofs::raft::Raft;
use bisim_small_runner::run::{reach, record};
use proptest::collection::vec;
use proptest::prelude::*;
use stateright::{Checker, HasDiscoveries, Model};

use crate::sample::{self, NODES, Sample, network_event};
use crate::{Pair, Verdict, search};

pub(crate) const PAIR: Pair = Pair {
    name: "raft",
    model_path: "models/src/raft/mod.rs",
    check_model,
    check_code: || check_code(Raft::CODE, MAX_EVENTS),
    serve: |address| _ = search::model::<model::Raft>(BOUNDS).checker().serve(address),
};

const BOUNDS: Preset = Preset::Quick;
const CASES: u32 = 512;
pub(crate) const MAX_EVENTS: usize = 1_500;
const KINDS: &[&str] = &["requestvote", "vote", "appendentries", "appended"];
const COMMIT: &str = "a committed entry";

/// Stateright visits every state of the model within the bounds.
fn check_model() -> Verdict {
    let model: model::Raft = search::model(BOUNDS);
    let checker = model.checker().finish_when(HasDiscoveries::AnyFailures).spawn_bfs().join();
    search::verdict(&checker, BOUNDS)
}

/// proptest draws the events of three servers and their network, and the model follows each one.
pub(crate) fn check_code(code: Code<Raft>, max_events: usize) -> Verdict {
    let event = prop_oneof![
            2 => (0..NODES).prop_map(Event::Timeout),
            4 => (0..NODES).prop_map(Event::Heartbeat),
            8 => (0..NODES).prop_map(Event::Propose),
            1 => (0..NODES).prop_map(Event::Restart),
            120 => network_event(KINDS),
    ];

    let sample = Sample::default();
    let result = sample::runner(CASES).run(&vec(event.no_shrink(), 0..=max_events), |events| {
        let code = code.clone();
        sample.case(move || {
            let mut run = Run::new(code, NODES);
            for event in events {
                // The message that an event names may not be in flight.
                let Some(played) = run.play(event) else { continue };
                record(Raft::describe(&played.step));
                if let Some(difference) = &played.difference {
                    return Err(difference.to_string());
                }
                if played.step.after.commit_index > 0 {
                    reach(COMMIT);
                }
                sample::all_hold(Raft::invariants(&run))?;
            }
            Ok(())
        })
    });
    sample.verdict(result, &[COMMIT])
}

#[test]
fn stateright_checks_the_model() {
    crate::assert_holds(check_model());
}

#[test]
fn the_code_follows_the_model() {
    crate::assert_holds(check_code(Raft::CODE, MAX_EVENTS));
}

#[test]
fn a_sample_without_a_commit_fails() {
    assert!(check_code(Raft::CODE, 5).is_err_and(|why| why.starts_with("vacuous")));
}
