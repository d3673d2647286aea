//! The hash ring: each owner, and the points after each change, must be those of the model.
//!
//! The mapping is in `proofs/small/src/hash_ring.rs`.

use std::rc::Rc;

use bisim_models::common::Preset;
use bisim_models::hash_ring::ring::{Action, HashRing};
use bisim_small::hash_ring as code;
use bisim_small_proofs::cluster::invariants_of;
use bisim_small_proofs::hash_ring::{Event, Mapping};
use bisim_small_proofs::new_ring;
use bisim_small_runner::run::{reach, record};
use proptest::collection::vec;
use proptest::prelude::*;
use stateright::{Checker, HasDiscoveries, Model};

use crate::sample::{self, Sample};
use crate::{Pair, Verdict, search};

pub(crate) const PAIR: Pair = Pair {
    name: "hash_ring",
    model_path: "models/src/hash_ring/ring.rs",
    check_model,
    check_code: || check_code(MAX_CALLS),
    serve: |address| _ = search::model::<HashRing>(BOUNDS).checker().serve(address),
};

const BOUNDS: Preset = Preset::Quick;
const CASES: u32 = 256;
const MAX_CALLS: usize = 30;
/// The circle is this small so that points often collide.
const POSITIONS: u32 = 8;
const MAX_POINTS: u8 = 2;
const NAMES: &[&str] = &["A", "AB", "B"];
const OWNER: &str = "a key that has an owner";

/// Stateright visits every state of the model within the bounds.
fn check_model() -> Verdict {
    let model: HashRing = search::model(BOUNDS);
    let checker = model.checker().finish_when(HasDiscoveries::AnyFailures).spawn_bfs().join();
    search::verdict(&checker, BOUNDS)
}

/// proptest draws a hash function and the calls of a ring, and the model follows each call.
fn check_code(max_calls: usize) -> Verdict {
    let node = || 0..NAMES.len() as u8;
    let call = prop_oneof![
        (node(), 0..=MAX_POINTS).prop_map(|(node, points)| Event::Insert { node, points }),
        node().prop_map(|node| Event::Remove { node }),
        any::<u8>().prop_map(|key| Event::LookUp { key: key.to_string() }),
    ];
    let programs = (any::<u8>(), vec(call, 0..=max_calls));

    let sample = Sample::default();
    let result = sample::runner(CASES).run(&programs, |(salt, calls)| {
        sample.case(move || {
            let hash = move |key: &[u8]| code::hash(&[&[salt], key].concat()) % POSITIONS as u64;
            let mut ring = Mapping::new(new_ring!(code), Rc::new(hash), NAMES);
            let model = HashRing::of(POSITIONS, 1, vec![MAX_POINTS; NAMES.len()]);
            let (_, mut state) = ring.model(MAX_POINTS);
            for call in calls {
                let step = ring.step(&call, &model, &state);
                record(ring.describe(&call));
                let (action, next) = step.map_err(|difference| difference.to_string())?;
                if let Some(Action::LookUp { node: Some(_), .. }) = action {
                    reach(OWNER);
                }
                sample::all_hold(invariants_of(&model, &next))?;
                state = next;
            }
            Ok(())
        })
    });
    sample.verdict(result, &[OWNER])
}

#[test]
fn stateright_checks_the_model() {
    crate::assert_holds(check_model());
}

#[test]
fn the_code_follows_the_model() {
    crate::assert_holds(check_code(MAX_CALLS));
}

#[test]
fn a_sample_without_an_owner_fails() {
    assert!(check_code(1).is_err_and(|why| why.starts_with("vacuous")));
}
