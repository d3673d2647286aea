//! The named tests of the family `zab`, at full size. This head is generated.
//!
//! `cargo test -p bisim-family -F zab` runs them. `docs/property-tests.md` has more.
//! Each test `sampled` calls the function under "Property", which draws the cases,
//! runs the code and compares each step with the model. A target's `mod.rs` may add
//! further checks to that test. Those need not use proptest or the model.
//!
//! # zab
//!
//! - Tests: `zab::explored`, `zab::sampled`, `zab::refined`, `zab::covered`, `zab::simulated`,
//!   `zab::one_step`, `zab::recovers`, `zab::walked`, `zab::tied`, `zab::mutants`
//! - Model: `models/src/zab/mod.rs`
//! - Code: `impls/src/zab`
//! - Property: `sample_for` in `proofs/conformance/src/sampling/run.rs`
//! - Generator: `scopes` in `proofs/src/zab/zab/mapping/mod.rs`
//! - Cases: 2 to 5 nodes. proptest draws a cluster and a seed. Our sampler draws the events and the
//!   faults, or extends an earlier run.
//! - Mapping: `proofs/src/zab/zab/mapping`

use crate::runner::Family;

pub(crate) const FAMILY: Family = Family { fully_sampled: &["zab"], ..Family::of_consensus("zab") };
