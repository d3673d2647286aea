//! The named tests of the family `rpc`, at full size. This head is generated.
//!
//! `cargo test -p bisim-family -F rpc` runs them. `docs/property-tests.md` has more.
//! Each test `sampled` calls the function under "Property", which draws the cases,
//! runs the code and compares each step with the model. A target's `mod.rs` may add
//! further checks to that test. Those need not use proptest or the model.
//!
//! # rpc
//!
//! - Tests: `rpc::explored`, `rpc::sampled`, `rpc::refined`, `rpc::covered`, `rpc::simulated`,
//!   `rpc::mutants`
//! - Model: `models/src/rpc/rpc.rs`
//! - Code: `impls/src/rpc`
//! - Property: `sample_for` in `proofs/conformance/src/sampling/run.rs`
//! - Generator: `scopes` in `proofs/src/rpc/rpc/mapping.rs`
//! - Cases: 1 to 3 clients and a server, with each call semantics. proptest draws a cluster and a
//!   seed. Our sampler draws the events and the faults, or extends an earlier run.
//! - Mapping: `proofs/src/rpc/rpc/mapping.rs`
//!
//! # alternating-bit
//!
//! - Tests: `alternating_bit::explored`, `alternating_bit::mutants`
//! - Model: `models/src/rpc/alternating_bit.rs`

use crate::runner::Family;

// A stale refusal needs a long schedule.
pub(crate) const FAMILY: Family = Family { fully_sampled: &["rpc"], ..Family::named("rpc") };
