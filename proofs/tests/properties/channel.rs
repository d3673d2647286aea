//! The named tests of the family `channel`, which check its full models and the library.
//!
//! `cargo test -p bisim-family -F channel` runs them. Each test `sampled` is a
//! property test, which compares the code with its model after each step.
//! `docs/property-tests.md` describes the other kinds, and the long tests. This head
//! is generated from the catalogue.
//!
//! # channel
//!
//! - Tests: `channel::explored`, `channel::interleaved`, `channel::sampled`, `channel::refined`,
//!   `channel::covered`, `channel::mutants`
//! - Model: `models/src/channel/channel.rs`
//! - Code: `impls/src/channel/mod.rs`, `impls/src/lock/token_lock.rs`
//! - proptest draws: 3 or 4 threads, 1 to 4 calls each, the last one closes; random schedules
//! - Generator: `proofs/src/channel/channel/mapping.rs`,
//!   `proofs/src/channel/channel/scenarios/mod.rs`,
//!   `proofs/src/channel/channel/scenarios/selects.rs`,
//!   `proofs/src/channel/channel/scenarios/token_lock.rs`
//! - Mapping: `proofs/src/channel/channel/mapping.rs`
//!
//! # rendezvous
//!
//! - Tests: `rendezvous::explored`, `rendezvous::interleaved`, `rendezvous::sampled`,
//!   `rendezvous::mutants`
//! - Model: `models/src/channel/rendezvous.rs`
//! - Code: `impls/src/channel/mod.rs`
//! - proptest draws: 3 or 4 threads, 1 to 4 calls each, the last one closes; random schedules
//! - Generator: `proofs/src/channel/channel/mapping.rs`,
//!   `proofs/src/channel/channel/scenarios/mod.rs`,
//!   `proofs/src/channel/channel/scenarios/selects.rs`,
//!   `proofs/src/channel/channel/scenarios/token_lock.rs`
//! - Mapping: `proofs/src/channel/channel/mapping.rs`,
//!   `proofs/src/channel/channel/scenarios/token_lock.rs`
//!
//! # select
//!
//! - Tests: `select::explored`, `select::interleaved`, `select::sampled`, `select::mutants`
//! - Model: `models/src/channel/select.rs`
//! - Code: `impls/src/channel/select.rs`
//! - proptest draws: 2 channels, 3 or 4 threads that compete, or of which the last one closes;
//!   random schedules
//! - Generator: `proofs/src/channel/select/scenarios/mod.rs`
//! - Mapping: `proofs/src/channel/select/mapping.rs`
//!
//! # fifo
//!
//! - Tests: `fifo::explored`, `fifo::mutants`
//! - Model: `models/src/channel/fifo.rs`
//!
//! # blocking-queue
//!
//! - Tests: `blocking_queue::explored`, `blocking_queue::interleaved`, `blocking_queue::sampled`,
//!   `blocking_queue::mutants`
//! - Model: `models/src/channel/blocking_queue.rs`
//! - Code: `impls/src/channel/blocking_queue.rs`
//! - proptest draws: 1 to 3 producers and consumers, capacity 1 to 3; random schedules
//! - Generator: `proofs/src/channel/blocking_queue/scenarios.rs`
//! - Mapping: `proofs/src/channel/blocking_queue/mapping.rs`

use crate::runner::Family;

pub(crate) const FAMILY: Family = Family::named("channel");
