//! The named tests of the family `lock`, at full size. This head is generated.
//!
//! `cargo test -p bisim-family -F lock` runs them. `docs/property-tests.md` has more.
//! Each test `sampled` calls the function under "Property", which draws the cases,
//! runs the code and compares each step with the model. A target's `mod.rs` may add
//! further checks to that test. Those need not use proptest or the model.
//!
//! # mutex
//!
//! - Tests: `mutex::explored`, `mutex::interleaved`, `mutex::sampled`, `mutex::tied`,
//!   `mutex::mutants`
//! - Model: `models/src/lock/mutex.rs`
//! - Code: `impls/src/lock/raw_mutex.rs`, `impls/src/lock/mutex.rs`
//! - Property: `sampled` in `proofs/conformance/src/threads/sample.rs`
//! - Generator: `sampled` in `proofs/conformance/src/threads/algorithm.rs`
//! - Cases: 2 to 4 threads, 1 to 4 calls each. proptest draws these and shuttle's schedule.
//! - Mapping: `proofs/src/lock/mutex/mapping.rs`
//!
//! # condvar
//!
//! - Tests: `condvar::explored`, `condvar::interleaved`, `condvar::sampled`, `condvar::mutants`
//! - Model: `models/src/lock/condvar.rs`
//! - Code: `impls/src/lock/condvar/mod.rs`, `impls/src/lock/condvar/waiter.rs`
//! - Property: `sampled` in `proofs/conformance/src/threads/sample.rs`
//! - Generator: `sampled` in `proofs/src/lock/condvar/scenarios/mod.rs`
//! - Cases: 1 to 3 threads of 1 or 2 calls, and one that adds tokens and notifies; and others.
//!   proptest draws these and shuttle's schedule.
//! - Mapping: `proofs/src/lock/condvar/mapping.rs`
//!
//! # rw-lock
//!
//! - Tests: `rw_lock::explored`, `rw_lock::interleaved`, `rw_lock::sampled`, `rw_lock::tied`,
//!   `rw_lock::mutants`
//! - Model: `models/src/lock/rw_lock/mod.rs`
//! - Code: `impls/src/lock/rw_lock.rs`
//! - Property: `sampled` in `proofs/conformance/src/threads/sample.rs`
//! - Generator: `sampled` in `proofs/src/lock/rw_lock/scenarios.rs`
//! - Cases: 2 to 4 threads, 1 to 4 calls each; and others. proptest draws these and shuttle's
//!   schedule.
//! - Mapping: `proofs/src/lock/rw_lock/mapping.rs`
//!
//! # ticket-lock
//!
//! - Tests: `ticket_lock::explored`, `ticket_lock::interleaved`, `ticket_lock::sampled`,
//!   `ticket_lock::mutants`
//! - Model: `models/src/lock/ticket_lock.rs`
//! - Code: `impls/src/lock/ticket_lock.rs`
//! - Property: `sampled` in `proofs/conformance/src/threads/sample.rs`
//! - Generator: `sampled` in `proofs/conformance/src/threads/algorithm.rs`
//! - Cases: 2 to 4 threads, 1 to 4 calls each. proptest draws these and shuttle's schedule.
//! - Mapping: `proofs/src/lock/ticket_lock/mapping.rs`
//!
//! # semaphore
//!
//! - Tests: `semaphore::explored`, `semaphore::interleaved`, `semaphore::sampled`,
//!   `semaphore::mutants`
//! - Model: `models/src/lock/semaphore.rs`
//! - Code: `impls/src/lock/semaphore.rs`
//! - Property: `sampled` in `proofs/conformance/src/threads/sample.rs`
//! - Generator: `sampled` in `proofs/src/lock/semaphore/scenarios.rs`
//! - Cases: 2 to 4 threads, 1 to 4 calls each; and others. proptest draws these and shuttle's
//!   schedule.
//! - Mapping: `proofs/src/lock/semaphore/mapping.rs`
//!
//! # permits
//!
//! - Tests: `permits::explored`, `permits::interleaved`, `permits::sampled`, `permits::mutants`
//! - Model: `models/src/lock/permits/mod.rs`
//! - Code: `impls/src/lock/permits/raw.rs`, `impls/src/lock/permits/mod.rs`
//! - Property: `sampled` in `proofs/conformance/src/threads/sample.rs`
//! - Generator: `sampled` in `proofs/src/lock/permits/scenarios.rs`
//! - Cases: 1 to 4 permits, 2 to 5 threads, 1 to 3 calls each; and others. proptest draws these and
//!   shuttle's schedule.
//! - Mapping: `proofs/src/lock/permits/mapping.rs`
//!
//! # wait-group
//!
//! - Tests: `wait_group::explored`, `wait_group::interleaved`, `wait_group::sampled`,
//!   `wait_group::mutants`
//! - Model: `models/src/lock/wait_group.rs`
//! - Code: `impls/src/lock/wait_group.rs`
//! - Property: `sampled` in `proofs/conformance/src/threads/sample.rs`
//! - Generator: `sampled` in `proofs/src/lock/wait_group/scenarios.rs`
//! - Cases: 2 to 4 threads, 1 to 4 calls each. proptest draws these and shuttle's schedule.
//! - Mapping: `proofs/src/lock/wait_group/mapping.rs`
//!
//! # actor-lock
//!
//! - Tests: `actor_lock::explored`, `actor_lock::interleaved`, `actor_lock::sampled`,
//!   `actor_lock::mutants`
//! - Model: `models/src/lock/actor_lock.rs`
//! - Code: `impls/src/lock/actor_lock.rs`
//! - Property: `sampled` in `proofs/conformance/src/threads/sample.rs`
//! - Generator: `sampled` in `proofs/src/lock/actor_lock/scenarios.rs`
//! - Cases: 2 or 3 clients and the owner, 1 to 4 calls each; and others. proptest draws these and
//!   shuttle's schedule.
//! - Mapping: `proofs/src/lock/actor_lock/mapping.rs`
//!
//! # lease-lock
//!
//! - Tests: `lease_lock::explored`, `lease_lock::sampled`, `lease_lock::refined`,
//!   `lease_lock::covered`, `lease_lock::simulated`, `lease_lock::recovers`, `lease_lock::tied`,
//!   `lease_lock::mutants`
//! - Model: `models/src/lock/lease_lock.rs`
//! - Code: `impls/src/lock/lease_lock`, `impls/src/store/session.rs`
//! - Property: `sample_for` in `proofs/conformance/src/sampling/run.rs`
//! - Generator: `scopes` in `proofs/src/lock/lease_lock/mapping.rs`
//! - Cases: 2 to 4 clients and a store. proptest draws a cluster and a seed. Our sampler draws the
//!   events and the faults, or extends an earlier run.
//! - Mapping: `proofs/src/lock/lease_lock/mapping.rs`

mod last_attempts;

use bisim_models::lock::mutex::Call;
use bisim_proofs::lock::semaphore::{Permits, SemaphoreAlgorithm};
use bisim_proofs::threads::{Scenario, model_of, possible};
use libtest_mimic::Completion;

use crate::runner::{Checked, Family, Suite};

pub(crate) const FAMILY: Family = Family {
    add_special_tests,
    further_search: last_attempts::explore,
    slow_bugs: &["lock/one-channel-for-all-answers", "lock/one-wake-up"],
    ..Family::named("lock")
};

fn add_special_tests(suite: &mut Suite) {
    let parts = &["✗ the scenario is too large", "Lock Lock Lock |", " states", "Compared::Steps"];
    suite.expect_failure("a_large_scenario_is_named", (FAMILY.name, "semaphore"), large, parts);
}

/// Lists the steps of the semaphore's model for five threads of three calls.
fn large() -> Checked {
    let scenario = Scenario { setup: Permits(2), calls: vec![vec![Call::Lock; 3]; 5] };
    let model = model_of::<SemaphoreAlgorithm>(std::slice::from_ref(&scenario));
    let model = model.expect("the bounds fit");
    std::hint::black_box(possible::<SemaphoreAlgorithm>(&model, &scenario));
    Ok(Completion::Completed)
}
