//! The named tests of the family `channel`, at full size. This head is generated.
//!
//! `cargo test -p bisim-family -F channel` runs them. `docs/property-tests.md` has more.
//! Each test `sampled` calls the function under "Property", which draws the cases,
//! runs the code and compares each step with the model. A target's `mod.rs` may add
//! further checks to that test. Those need not use proptest or the model.
//!
//! # channel
//!
//! - Tests: `channel::explored`, `channel::interleaved`, `channel::sampled`, `channel::refined`,
//!   `channel::covered`, `channel::mutants`
//! - Model: `models/src/channel/channel.rs`
//! - Code: `impls/src/channel/mod.rs`, `impls/src/lock/token_lock.rs`
//! - Property: `sampled` in `proofs/conformance/src/threads/sample.rs`
//! - Generator: `sampled` in `proofs/src/channel/channel/scenarios/mod.rs`
//! - Cases: 3 or 4 threads, 1 to 4 calls each, the last one closes; and others. proptest draws
//!   these and shuttle's schedule.
//! - Mapping: `proofs/src/channel/channel/mapping.rs`
//!
//! # rendezvous
//!
//! - Tests: `rendezvous::explored`, `rendezvous::interleaved`, `rendezvous::sampled`,
//!   `rendezvous::mutants`
//! - Model: `models/src/channel/rendezvous.rs`
//! - Code: `impls/src/channel/mod.rs`
//! - Property: `sampled` in `proofs/conformance/src/threads/sample.rs`
//! - Generator: `sampled` in `proofs/src/channel/channel/scenarios/mod.rs`
//! - Cases: 3 or 4 threads, 1 to 4 calls each, the last one closes; and others. proptest draws
//!   these and shuttle's schedule.
//! - Mapping: `proofs/src/channel/channel/mapping.rs`
//!
//! # channel-futures
//!
//! - Tests: `channel_futures::explored`, `channel_futures::interleaved`,
//!   `channel_futures::sampled`, `channel_futures::mutants`
//! - Model: `models/src/channel/channel_futures.rs`
//! - Code: `impls/src/channel/future/steps.rs`, `impls/src/channel/direction.rs`,
//!   `impls/src/channel/select/async_select.rs`
//! - Property: `sampled` in `proofs/conformance/src/threads/sample.rs`
//! - Generator: `sampled` in `proofs/src/channel/channel_futures/scenarios/mod.rs`
//! - Cases: 3 or 4 threads with futures, 1 to 4 calls each, the last closes; and others. proptest
//!   draws these and shuttle's schedule.
//! - Mapping: `proofs/src/channel/channel_futures/mapping.rs`
//!
//! # select
//!
//! - Tests: `select::explored`, `select::interleaved`, `select::sampled`, `select::mutants`
//! - Model: `models/src/channel/select.rs`
//! - Code: `impls/src/channel/select/mod.rs`
//! - Property: `sampled` in `proofs/conformance/src/threads/sample.rs`
//! - Generator: `sampled` in `proofs/src/channel/select/scenarios/mod.rs`
//! - Cases: 2 channels, 3 or 4 threads that compete, or of which the last one closes; and others.
//!   proptest draws these and shuttle's schedule.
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
//! - Property: `sampled` in `proofs/conformance/src/threads/sample.rs`
//! - Generator: `sampled` in `proofs/src/channel/blocking_queue/scenarios.rs`
//! - Cases: 1 to 3 producers and consumers, capacity 1 to 3. proptest draws these and shuttle's
//!   schedule.
//! - Mapping: `proofs/src/channel/blocking_queue/mapping.rs`

use crate::runner::Family;

pub(crate) const FAMILY: Family = Family::named("channel");
