//! The mutex: each atomic change, sleep and wake-up of the code must be an action of the model.
//!
//! The mapping is in `proofs/small/runner/src/mutex`.

use bisim_models::common::Preset;
use bisim_models::lock::mutex::{Call, Mutex};
use bisim_small_runner::mutex::{ACTIONS, CONTENTION, explore};
use bisim_small_runner::{Question, new_mutex};
use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::select;
use stateright::{Checker, HasDiscoveries, Model};

use crate::sample::{self, Sample};
use crate::{Pair, Verdict, search};

pub(crate) const PAIR: Pair = Pair {
    name: "mutex",
    model_path: "models/src/lock/mutex.rs",
    check_model,
    check_code: || check_code(MAX_CALLS),
    serve: |address| _ = search::model::<Mutex>(BOUNDS).checker().serve(address),
};

const BOUNDS: Preset = Preset::Standard;
const CASES: u32 = 32;
const MAX_CALLS: usize = 3;

// The one-file implementation, compiled against a `std` that reports each step to the model.
bisim_small_proofs::mutex_on_stand_in!(code);

/// Stateright visits every state of the model within the bounds.
fn check_model() -> Verdict {
    let model: Mutex = search::model(BOUNDS);
    let checker = model.checker().finish_when(HasDiscoveries::AnyFailures).spawn_bfs().join();
    search::verdict(&checker, BOUNDS)
}

/// proptest draws the calls that threads 1 to 3 make after thread 0 has taken the lock. loom
/// explores their schedules, and the model follows each one.
fn check_code(max_calls: usize) -> Verdict {
    let call = (1..=3_u8, select(&[Call::Lock, Call::Lock, Call::TryLock]));
    let programs = (any::<bool>(), vec(call, 0..=max_calls));

    let sample = Sample::default();
    let result = sample::runner(CASES).run(&programs, |(spurious, calls)| {
        sample.case(move || {
            explore(new_mutex!(code), Question::Steps, spurious, &calls);
            Ok(())
        })
    });
    sample.verdict(result, &[&[CONTENTION], ACTIONS].concat())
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
    assert!(check_code(0).is_err_and(|why| why.starts_with("vacuous")));
}
