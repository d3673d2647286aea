//! The named tests of the family `rpc`, which check its full models and the library.
//!
//! `cargo test -p bisim-family -F rpc` runs them. Each test `sampled` is a
//! property test, which compares the code with its model after each step.
//! `docs/property-tests.md` describes the other kinds, and the long tests. This head
//! is generated from the catalogue.
//!
//! # rpc
//!
//! - Tests: `rpc::explored`, `rpc::sampled`, `rpc::refined`, `rpc::covered`, `rpc::simulated`,
//!   `rpc::mutants`
//! - Model: `models/src/rpc/rpc.rs`
//! - Code: `impls/src/rpc`
//! - proptest draws: 1 to 3 clients and a server, with each call semantics; random schedules of
//!   events and faults
//! - Generator: `proofs/src/rpc/rpc/mapping.rs`
//! - Mapping: `proofs/src/rpc/rpc/mapping.rs`
//!
//! # alternating-bit
//!
//! - Tests: `alternating_bit::explored`, `alternating_bit::mutants`
//! - Model: `models/src/rpc/alternating_bit.rs`

use crate::runner::Family;

// A stale refusal needs a long schedule.
pub(crate) const FAMILY: Family = Family { fully_sampled: &["rpc"], ..Family::named("rpc") };
