//! The named tests of the family `counter`, at full size. This head is generated.
//!
//! `cargo test -p bisim-family -F counter` runs them. `docs/property-tests.md` has more.
//! Each test `sampled` calls the function under "Property", which draws the cases,
//! runs the code and compares each step with the model. A target's `mod.rs` may add
//! further checks to that test. Those need not use proptest or the model.
//!
//! # counter
//!
//! - Tests: `counter::explored`, `counter::interleaved`, `counter::sampled`, `counter::mutants`
//! - Model: `models/src/counter/counter.rs`
//! - Code: `impls/src/counter/locked.rs`, `impls/src/lock/wait_group.rs`
//! - Property: `sampled` in `proofs/conformance/src/threads/sample.rs`
//! - Generator: `sampled` in `proofs/src/counter/counter/mapping.rs`
//! - Cases: 1 to 3 goroutines of 1 or 2 increments, and a wait group. proptest draws these and
//!   shuttle's schedule.
//! - Mapping: `proofs/src/counter/counter/mapping.rs`
//!
//! # shared-counter
//!
//! - Tests: `shared_counter::explored`, `shared_counter::sampled`, `shared_counter::mutants`
//! - Model: `models/src/counter/shared.rs`
//! - Code: `impls/src/counter/atomic.rs`, `impls/src/counter/bounded.rs`,
//!   `impls/src/counter/locked.rs`, `impls/src/counter/actor.rs`
//! - Property: `sampled` in `proofs/conformance/src/threads/sample.rs`
//! - Generator: `sampled` in `proofs/src/counter/shared_counter/scenarios/mod.rs`
//! - Cases: atomic, bounded and locked counters, 2 to 4 threads, 1 to 4 calls each. proptest draws
//!   these and shuttle's schedule.
//! - Mapping: `proofs/src/counter/shared_counter/mapping`
//!
//! # striped-counter
//!
//! - Tests: `striped_counter::explored`, `striped_counter::interleaved`,
//!   `striped_counter::sampled`, `striped_counter::mutants`
//! - Model: `models/src/counter/striped.rs`
//! - Code: `impls/src/counter/striped.rs`
//! - Property: `sampled` in `proofs/conformance/src/threads/sample.rs`
//! - Generator: `sampled` in `proofs/src/counter/striped_counter/scenarios.rs`
//! - Cases: 2 to 4 threads, up to 2 additions each, and one read of the sum. proptest draws these
//!   and shuttle's schedule.
//! - Mapping: `proofs/src/counter/striped_counter/mapping`
//!
//! # g-counter
//!
//! - Tests: `g_counter::explored`, `g_counter::sampled`, `g_counter::refined`,
//!   `g_counter::covered`, `g_counter::simulated`, `g_counter::mutants`
//! - Model: `models/src/counter/gossip/g_counter.rs`
//! - Code: `impls/src/counter/gossip`
//! - Property: `sample_for` in `proofs/conformance/src/sampling/run.rs`
//! - Generator: `scopes` in `proofs/src/counter/gossip.rs`
//! - Cases: 2 to 4 nodes. proptest draws a cluster and a seed. Our sampler draws the events and the
//!   faults, or extends an earlier run.
//! - Mapping: `proofs/src/counter/gossip.rs`
//!
//! # pn-counter
//!
//! - Tests: `pn_counter::explored`, `pn_counter::sampled`, `pn_counter::refined`,
//!   `pn_counter::covered`, `pn_counter::simulated`, `pn_counter::mutants`
//! - Model: `models/src/counter/gossip/pn_counter.rs`
//! - Code: `impls/src/counter/gossip`
//! - Property: `sample_for` in `proofs/conformance/src/sampling/run.rs`
//! - Generator: `scopes` in `proofs/src/counter/gossip.rs`
//! - Cases: 2 to 4 nodes. proptest draws a cluster and a seed. Our sampler draws the events and the
//!   faults, or extends an earlier run.
//! - Mapping: `proofs/src/counter/gossip.rs`
//!
//! # escrow-counter
//!
//! - Tests: `escrow_counter::explored`, `escrow_counter::sampled`, `escrow_counter::refined`,
//!   `escrow_counter::covered`, `escrow_counter::simulated`, `escrow_counter::mutants`
//! - Model: `models/src/counter/gossip/escrow_counter.rs`
//! - Code: `impls/src/counter/gossip`
//! - Property: `sample_for` in `proofs/conformance/src/sampling/run.rs`
//! - Generator: `scopes` in `proofs/src/counter/gossip.rs`
//! - Cases: 2 to 4 nodes. proptest draws a cluster and a seed. Our sampler draws the events and the
//!   faults, or extends an earlier run.
//! - Mapping: `proofs/src/counter/gossip.rs`
//!
//! # replicated-counter
//!
//! - Tests: `replicated_counter::explored`, `replicated_counter::sampled`,
//!   `replicated_counter::refined`, `replicated_counter::covered`, `replicated_counter::simulated`,
//!   `replicated_counter::tied`, `replicated_counter::mutants`
//! - Model: `models/src/counter/replicated_counter.rs`
//! - Code: `impls/src/counter/replicated_counter`
//! - Property: `sample_for` in `proofs/conformance/src/sampling/run.rs`
//! - Generator: `scopes` in `proofs/src/counter/replicated_counter/mapping.rs`
//! - Cases: 2 to 4 clients and a store. proptest draws a cluster and a seed. Our sampler draws the
//!   events and the faults, or extends an earlier run.
//! - Mapping: `proofs/src/counter/replicated_counter/mapping.rs`

use crate::runner::Family;

pub(crate) const FAMILY: Family = Family::named("counter");
