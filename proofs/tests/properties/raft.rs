//! The named tests of the family `raft`, at full size. This head is generated.
//!
//! `cargo test -p bisim-family -F raft` runs them. `docs/property-tests.md` has more.
//! Each test `sampled` calls the function under "Property", which draws the cases,
//! runs the code and compares each step with the model. A target's `mod.rs` may add
//! further checks to that test. Those need not use proptest or the model.
//!
//! # raft
//!
//! - Tests: `raft::explored`, `raft::sampled`, `raft::refined`, `raft::covered`, `raft::simulated`,
//!   `raft::one_step`, `raft::recovers`, `raft::chunks`, `raft::walked`, `raft::tied`,
//!   `raft::mutants`
//! - Model: `models/src/raft/mod.rs`
//! - Code: `impls/src/raft`, `impls/src/consensus/log.rs`, `impls/src/replica/apply.rs`,
//!   `impls/src/session.rs`
//! - Property: `sample_for` in `proofs/conformance/src/sampling/run.rs`
//! - Generator: `scopes` in `proofs/src/raft/raft/scenarios/mod.rs`
//! - Cases: 3 to 7 nodes. proptest draws a cluster and a seed. Our sampler draws the events and the
//!   faults, or extends an earlier run.
//! - Mapping: `proofs/src/raft/raft/mapping`
//!
//! # raft-elections
//!
//! - Tests: `raft_elections::explored`, `raft_elections::sampled`, `raft_elections::walked`,
//!   `raft_elections::mutants`
//! - Model: `models/src/raft_elections/mod.rs`
//! - Code: `impls/src/raft`
//! - Property: `conform` in `proofs/src/raft/raft_elections/scenarios.rs`
//! - Generator: `random` in `proofs/src/raft/raft_elections/scenarios.rs`
//! - Cases: 1 to 5 servers with mixed options. Our sampler draws the cluster, the events and the
//!   faults. proptest draws nothing.
//! - Mapping: `proofs/src/raft/raft_elections/mapping.rs`

mod chunks;

use crate::runner::{Family, Suite};

pub(crate) const FAMILY: Family = Family {
    add_special_tests,
    fully_sampled: &["raft"],
    quick_targets: &["raft-elections"],
    ..Family::of_consensus("raft")
};

fn add_special_tests(suite: &mut Suite) {
    suite.add(FAMILY.name, "raft", "chunks", || chunks::hold(&chunks::QUICK));
    suite.add(FAMILY.name, "raft", "long_chunks", || chunks::hold(&chunks::LONG));
}
