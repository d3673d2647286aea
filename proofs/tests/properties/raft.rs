//! The named tests of the family `raft`, which check its full models and the library.
//!
//! `cargo test -p bisim-family -F raft` runs them. Each test `sampled` is a
//! property test, which compares the code with its model after each step.
//! `docs/property-tests.md` describes the other kinds, and the long tests. This head
//! is generated from the catalogue.
//!
//! # raft
//!
//! - Tests: `raft::explored`, `raft::sampled`, `raft::refined`, `raft::covered`, `raft::simulated`,
//!   `raft::one_step`, `raft::recovers`, `raft::chunks`, `raft::walked`, `raft::tied`,
//!   `raft::mutants`
//! - Model: `models/src/raft/mod.rs`
//! - Code: `impls/src/raft`, `impls/src/consensus/log.rs`, `impls/src/replica/apply.rs`,
//!   `impls/src/session.rs`
//! - proptest draws: 3 to 7 nodes; random schedules of events and faults
//! - Generator: `proofs/src/raft/raft/scenarios/mod.rs`
//! - Mapping: `proofs/src/raft/raft/mapping`
//!
//! # raft-elections
//!
//! - Tests: `raft_elections::explored`, `raft_elections::sampled`, `raft_elections::walked`,
//!   `raft_elections::mutants`
//! - Model: `models/src/raft_elections/mod.rs`
//! - Code: `impls/src/raft`
//! - proptest draws: 1 to 5 servers with mixed options
//! - Generator: `proofs/src/raft/raft_elections/scenarios.rs`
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
