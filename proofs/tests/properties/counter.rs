//! The named tests of the family `counter`, which check its full models and the library.
//!
//! `cargo test -p bisim-family -F counter` runs them. Each test `sampled` is a
//! property test, which compares the code with its model after each step.
//! `docs/property-tests.md` describes the other kinds, and the long tests. This head
//! is generated from the catalogue.
//!
//! # counter
//!
//! - Tests: `counter::explored`, `counter::interleaved`, `counter::sampled`, `counter::mutants`
//! - Model: `models/src/counter/counter.rs`
//! - Code: `impls/src/counter/locked.rs`, `impls/src/lock/wait_group.rs`
//! - proptest draws: 1 to 3 goroutines of 1 or 2 increments, and a wait group; random schedules
//! - Generator: `proofs/src/counter/counter/mapping.rs`, `proofs/src/counter/counter/scenarios.rs`
//! - Mapping: `proofs/src/counter/counter/mapping.rs`
//!
//! # shared-counter
//!
//! - Tests: `shared_counter::explored`, `shared_counter::sampled`, `shared_counter::mutants`
//! - Model: `models/src/counter/shared.rs`
//! - Code: `impls/src/counter/atomic.rs`, `impls/src/counter/bounded.rs`,
//!   `impls/src/counter/locked.rs`, `impls/src/counter/actor.rs`
//! - proptest draws: atomic, bounded and locked counters, 2 to 4 threads, 1 to 4 calls each; random
//!   schedules
//! - Generator: `proofs/src/counter/shared_counter/mapping/calls.rs`,
//!   `proofs/src/counter/shared_counter/scenarios/mod.rs`
//! - Mapping: `proofs/src/counter/shared_counter/mapping`
//!
//! # striped-counter
//!
//! - Tests: `striped_counter::explored`, `striped_counter::interleaved`,
//!   `striped_counter::sampled`, `striped_counter::mutants`
//! - Model: `models/src/counter/striped.rs`
//! - Code: `impls/src/counter/striped.rs`
//! - proptest draws: 2 to 4 threads, up to 2 additions each, and one read of the sum; random
//!   schedules
//! - Generator: `proofs/src/counter/striped_counter/mapping/production.rs`,
//!   `proofs/src/counter/striped_counter/scenarios.rs`
//! - Mapping: `proofs/src/counter/striped_counter/mapping`
//!
//! # g-counter
//!
//! - Tests: `g_counter::explored`, `g_counter::sampled`, `g_counter::refined`,
//!   `g_counter::covered`, `g_counter::simulated`, `g_counter::mutants`
//! - Model: `models/src/counter/gossip/g_counter.rs`
//! - Code: `impls/src/counter/gossip`
//! - proptest draws: 2 to 4 nodes; random schedules of events and faults
//! - Generator: `proofs/src/counter/gossip.rs`
//! - Mapping: `proofs/src/counter/gossip.rs`
//!
//! # pn-counter
//!
//! - Tests: `pn_counter::explored`, `pn_counter::sampled`, `pn_counter::refined`,
//!   `pn_counter::covered`, `pn_counter::simulated`, `pn_counter::mutants`
//! - Model: `models/src/counter/gossip/pn_counter.rs`
//! - Code: `impls/src/counter/gossip`
//! - proptest draws: 2 to 4 nodes; random schedules of events and faults
//! - Generator: `proofs/src/counter/gossip.rs`
//! - Mapping: `proofs/src/counter/gossip.rs`
//!
//! # escrow-counter
//!
//! - Tests: `escrow_counter::explored`, `escrow_counter::sampled`, `escrow_counter::refined`,
//!   `escrow_counter::covered`, `escrow_counter::simulated`, `escrow_counter::mutants`
//! - Model: `models/src/counter/gossip/escrow_counter.rs`
//! - Code: `impls/src/counter/gossip`
//! - proptest draws: 2 to 4 nodes; random schedules of events and faults
//! - Generator: `proofs/src/counter/gossip.rs`
//! - Mapping: `proofs/src/counter/gossip.rs`
//!
//! # replicated-counter
//!
//! - Tests: `replicated_counter::explored`, `replicated_counter::sampled`,
//!   `replicated_counter::refined`, `replicated_counter::covered`, `replicated_counter::simulated`,
//!   `replicated_counter::tied`, `replicated_counter::mutants`
//! - Model: `models/src/counter/replicated_counter.rs`
//! - Code: `impls/src/counter/replicated_counter`
//! - proptest draws: 2 to 4 clients and a store; random schedules of events and faults
//! - Generator: `proofs/src/counter/replicated_counter/mapping.rs`,
//!   `proofs/src/counter/replicated_counter/scenarios.rs`
//! - Mapping: `proofs/src/counter/replicated_counter/mapping.rs`

use crate::runner::Family;

pub(crate) const FAMILY: Family = Family::named("counter");
