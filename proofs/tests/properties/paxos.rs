//! The named tests of the family `paxos`, at full size. This head is generated.
//!
//! `cargo test -p bisim-family -F paxos` runs them. `docs/property-tests.md` has more.
//! Each test `sampled` calls the function under "Property", which draws the cases,
//! runs the code and compares each step with the model. A target's `mod.rs` may add
//! further checks to that test. Those need not use proptest or the model.
//!
//! # consensus
//!
//! - Tests: `consensus::explored`, `consensus::mutants`
//! - Model: `models/src/paxos/consensus.rs`
//!
//! # voting
//!
//! - Tests: `voting::explored`, `voting::refined`, `voting::covered`, `voting::mutants`
//! - Model: `models/src/paxos/voting.rs`
//!
//! # paxos
//!
//! - Tests: `paxos::explored`, `paxos::sampled`, `paxos::refined`, `paxos::covered`,
//!   `paxos::one_step`, `paxos::chooses`, `paxos::tied`, `paxos::mutants`
//! - Model: `models/src/paxos/paxos.rs`
//! - Code: `impls/src/paxos/acceptor.rs`, `impls/src/paxos/ballot.rs`,
//!   `impls/src/paxos/durable.rs`, `impls/src/paxos/learner.rs`, `impls/src/paxos/node.rs`,
//!   `impls/src/paxos/proposer.rs`
//! - Property: `sample_for` in `proofs/conformance/src/sampling/run.rs`
//! - Generator: `scopes` in `proofs/src/paxos/paxos/scenarios/mod.rs`
//! - Cases: 3 to 7 nodes, each with all three roles. proptest draws a cluster and a seed. Our
//!   sampler draws the events and the faults, or extends an earlier run.
//! - Mapping: `proofs/src/paxos/paxos/mapping`
//!
//! # multi-paxos
//!
//! - Tests: `multi_paxos::explored`, `multi_paxos::sampled`, `multi_paxos::refined`,
//!   `multi_paxos::covered`, `multi_paxos::simulated`, `multi_paxos::one_step`,
//!   `multi_paxos::recovers`, `multi_paxos::walked`, `multi_paxos::tied`, `multi_paxos::mutants`
//! - Model: `models/src/paxos/multi_paxos/mod.rs`
//! - Code: `impls/src/paxos/multi_paxos`
//! - Property: `sample_for` in `proofs/conformance/src/sampling/run.rs`
//! - Generator: `scopes` in `proofs/src/paxos/multi_paxos/mapping/mod.rs`
//! - Cases: 2 to 5 nodes. proptest draws a cluster and a seed. Our sampler draws the events and the
//!   faults, or extends an earlier run.
//! - Mapping: `proofs/src/paxos/multi_paxos/mapping`

mod chooses;

use crate::runner::{Family, Suite};

pub(crate) const FAMILY: Family = Family {
    add_special_tests,
    fully_sampled: &["multi-paxos"],
    slow_bugs: &["paxos/new-slots-without-phase-1"],
    ..Family::of_consensus("paxos")
};

fn add_special_tests(suite: &mut Suite) {
    suite.add(FAMILY.name, "paxos", "chooses", chooses::check);
}
