//! The named tests of the family `service`, at full size. This head is generated.
//!
//! `cargo test -p bisim-family -F service` runs them. `docs/property-tests.md` has more.
//! Each test `sampled` calls the function under "Property", which draws the cases,
//! runs the code and compares each step with the model. A target's `mod.rs` may add
//! further checks to that test. Those need not use proptest or the model.
//!
//! # reconfiguration
//!
//! - Tests: `reconfiguration::explored`, `reconfiguration::sampled`, `reconfiguration::recovers`,
//!   `reconfiguration::retires_ids`, `reconfiguration::tied`, `reconfiguration::mutants`
//! - Model: `models/src/service/reconfiguration/mod.rs`
//! - Code: `impls/src/service`
//! - Property: `sample_for` in `proofs/conformance/src/sampling/run.rs`
//! - Generator: `any` in `proofs/src/service/sampled/bounds.rs`
//! - Cases: 2 to 5 members with Raft, Zab or Multi-Paxos. proptest draws a cluster and a seed. Our
//!   sampler draws the events and the faults, or extends an earlier run.
//! - Mapping: `proofs/src/service/reconfiguration/mapping.rs`
//!
//! # read-index
//!
//! - Tests: `read_index::explored`, `read_index::sampled`, `read_index::tied`,
//!   `read_index::mutants`
//! - Model: `models/src/service/read_index/mod.rs`
//! - Code: `impls/src/service/member/reads.rs`
//! - Property: `sample_for` in `proofs/conformance/src/sampling/run.rs`
//! - Generator: `any` in `proofs/src/service/sampled/bounds.rs`
//! - Cases: 2 to 5 members with Raft, Zab or Multi-Paxos. proptest draws a cluster and a seed. Our
//!   sampler draws the events and the faults, or extends an earlier run.
//! - Mapping: `proofs/src/service/read_index/mapping.rs`
//!
//! # journal
//!
//! - Tests: `journal::explored`, `journal::sampled`, `journal::mutants`
//! - Model: `models/src/service/journal/mod.rs`
//! - Code: `impls/src/service/member/checkpoints.rs`, `impls/src/service/member/recovery.rs`
//! - Property: `sample` in `proofs/conformance/src/sequences/run.rs`
//! - Generator: `operations` in `proofs/src/service/journal/scenarios/mod.rs`
//! - Cases: one member of Raft, with leaders, two donors and crashes. proptest draws the bounds and
//!   the operations.
//! - Mapping: `proofs/src/service/journal/mapping.rs`
//!
//! # The whole family
//!
//! - Tests: `multi_paxos_service::progresses`, `multi_paxos_service::simulated`,
//!   `raft_service::progresses`, `raft_service::simulated`, `zab_service::progresses`,
//!   `zab_service::simulated`

mod progress;
mod retires_ids;

use bisim::service::{MultiPaxos, Raft, Zab};
use bisim_proofs::simulation::services;
use libtest_mimic::Completion;

use crate::runner::{Failure, Family, Suite, simulated, variables};

pub(crate) const FAMILY: Family = Family {
    add_special_tests,
    fully_sampled: &["reconfiguration", "journal"],
    has_slow_mutants: true,
    quick_targets: &["journal"],
    slow_bugs: &["service/votes-before-storing"],
    ..Family::named("service")
};

fn add_special_tests(suite: &mut Suite) {
    let sampling = suite.sampling;
    suite.add(FAMILY.name, "reconfiguration", "retires_ids", retires_ids::check);
    for (name, simulate) in services::all() {
        suite.add(FAMILY.name, name, "simulated", move || simulated(simulate, sampling));
    }
    add_progress::<Raft>(suite);
    add_progress::<Zab>(suite);
    add_progress::<MultiPaxos>(suite);
}

fn add_progress<C: progress::Tested>(suite: &mut Suite) {
    let (first, seeds) = suite.sampling.or(0, progress::SEEDS);
    suite.add(FAMILY.name, &format!("{}-service", C::NAME), "progresses", move || {
        for seed in (first..=u64::MAX).take(seeds as usize) {
            let failure = |why| Failure::from(why).with_variables(variables(seed, 1));
            progress::check::<C>(seed).map_err(failure)?;
        }
        Ok(Completion::Completed)
    });
}
