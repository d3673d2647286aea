//! The named tests of the family `zab`, which check its full models and the library.
//!
//! `cargo test -p bisim-family -F zab` runs them. Each test `sampled` is a
//! property test, which compares the code with its model after each step.
//! `docs/property-tests.md` describes the other kinds, and the long tests. This head
//! is generated from the catalogue.
//!
//! # zab
//!
//! - Tests: `zab::explored`, `zab::sampled`, `zab::refined`, `zab::covered`, `zab::simulated`,
//!   `zab::one_step`, `zab::recovers`, `zab::walked`, `zab::tied`, `zab::mutants`
//! - Model: `models/src/zab/mod.rs`
//! - Code: `impls/src/zab`
//! - proptest draws: 2 to 5 nodes; random schedules of events and faults
//! - Generator: `proofs/src/zab/zab/mapping/mod.rs`
//! - Mapping: `proofs/src/zab/zab/mapping`

use crate::runner::Family;

pub(crate) const FAMILY: Family = Family { fully_sampled: &["zab"], ..Family::of_consensus("zab") };
