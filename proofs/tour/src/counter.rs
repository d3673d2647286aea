//! The counter: each call must take effect in one step, and return the model's reply.
//!
//! The mapping is in `proofs/small/runner/src/counter`.

use bisim_models::common::Preset;
use bisim_models::counter::shared::{Call, SharedCounter};
use bisim_small_runner::counter::{CONTENTION, REFUSAL, Setup, explore};
use bisim_small_runner::{Question, new_counter};
use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::select;
use stateright::{Checker, HasDiscoveries, Model};

use crate::sample::{self, Sample};
use crate::{Pair, Verdict, search};

pub(crate) const PAIR: Pair = Pair {
    name: "counter",
    model_path: "models/src/counter/shared.rs",
    check_model,
    check_code: || check_code(MAX_CALLS),
    serve: |address| _ = search::model::<SharedCounter>(BOUNDS).checker().serve(address),
};

const BOUNDS: Preset = Preset::Standard;
const CASES: u32 = 128;
const MAX_CALLS: usize = 4;

// The one-file implementation, compiled against a `std` that reports each step to the model.
bisim_small_proofs::counter_on_stand_in!(code);

/// Stateright visits every state of the model within the bounds.
fn check_model() -> Verdict {
    let model: SharedCounter = search::model(BOUNDS);
    let checker = model.checker().finish_when(HasDiscoveries::AnyFailures).spawn_bfs().join();
    search::verdict(&checker, BOUNDS)
}

/// proptest draws the calls of threads 1 to 3. loom explores their schedules, and the model follows
/// each one.
fn check_code(max_calls: usize) -> Verdict {
    let setup = (0..=2_u64, any::<bool>()).prop_map(|(first, spurious)| Setup {
        limit: 2,
        first,
        spurious,
    });
    let amount = || select(&[1, 1, 2, u64::MAX]);
    let call = prop_oneof![
        Just(Call::Get),
        amount().prop_map(Call::Add),
        amount().prop_map(Call::Subtract)
    ];
    let programs = (setup, vec((1..=3_u8, call), 1..=max_calls));

    let sample = Sample::default();
    let result = sample::runner(CASES).run(&programs, |(setup, calls)| {
        sample.case(move || {
            explore(new_counter!(code), Question::Steps, setup, &calls);
            Ok(())
        })
    });
    sample.verdict(result, &[CONTENTION, REFUSAL])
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
fn a_sample_without_contention_fails() {
    assert!(check_code(1).is_err_and(|why| why.starts_with("vacuous")));
}
