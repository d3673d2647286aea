//! The named tests of the family `scheduler`, which check its full models and the library.
//!
//! `cargo test -p bisim-family -F scheduler` runs them. Each test `sampled` is a
//! property test, which compares the code with its model after each step.
//! `docs/property-tests.md` describes the other kinds, and the long tests. This head
//! is generated from the catalogue.
//!
//! # task-queue
//!
//! - Tests: `task_queue::explored`, `task_queue::sampled`, `task_queue::tied`,
//!   `task_queue::mutants`
//! - Model: `models/src/scheduler/task_queue.rs`
//! - Code: `impls/src/scheduler/task_queue/mod.rs`
//! - proptest draws: 1 or 2 executors, 1 or 2 clients with 1 to 3 tasks each, panics, a shutdown at
//!   any time; random schedules
//! - Generator: `proofs/src/scheduler/task_queue/scenarios.rs`
//! - Mapping: `proofs/src/scheduler/task_queue/mapping.rs`
//!
//! # work-stealing
//!
//! - Tests: `work_stealing::explored`, `work_stealing::interleaved`, `work_stealing::sampled`,
//!   `work_stealing::mutants`
//! - Model: `models/src/scheduler/work_stealing.rs`
//! - Code: `impls/src/scheduler/deque/mod.rs`
//! - proptest draws: an owner and 1 or 2 thieves, 1 to 4 calls each; random schedules
//! - Generator: `proofs/src/scheduler/work_stealing/scenarios.rs`
//! - Mapping: `proofs/src/scheduler/work_stealing/mapping.rs`
//!
//! # sleep-protocol
//!
//! - Tests: `sleep_protocol::explored`, `sleep_protocol::interleaved`, `sleep_protocol::sampled`,
//!   `sleep_protocol::mutants`
//! - Model: `models/src/scheduler/sleep_protocol.rs`
//! - Code: `impls/src/scheduler/executor/sleep.rs`
//! - proptest draws: 1 to 3 tasks, 1 or 2 workers; random schedules
//! - Generator: `proofs/src/scheduler/sleep_protocol/scenarios.rs`
//! - Mapping: `proofs/src/scheduler/sleep_protocol/mapping.rs`
//!
//! # executor
//!
//! - Tests: `executor::explored`, `executor::sampled`, `executor::mutants`
//! - Model: `models/src/scheduler/executor.rs`
//! - Code: `impls/src/scheduler/executor/mod.rs`
//! - proptest draws: 1 or 2 workers, graphs of 1 to 4 tasks, panics, a shutdown that the model
//!   takes only after the last call; random schedules
//! - Generator: `proofs/src/scheduler/executor/scenarios.rs`
//! - Mapping: `proofs/src/scheduler/executor/mapping.rs`
//!
//! # fork-join
//!
//! - Tests: `fork_join::explored`, `fork_join::interleaved`, `fork_join::sampled`,
//!   `fork_join::mutants`
//! - Model: `models/src/scheduler/fork_join.rs`
//! - Code: `impls/src/scheduler/executor/worker/join.rs`, `impls/src/scheduler/executor/scope.rs`,
//!   `impls/src/scheduler/executor/latch.rs`
//! - proptest draws: 0 to 3 workers, 1 or 2 clients, joins, scopes and handles three deep or 140
//!   wide, chains, panics, a shutdown after the first client's calls or from a task; random
//!   schedules
//! - Generator: `proofs/src/scheduler/fork_join/scenarios/mod.rs`,
//!   `proofs/src/scheduler/fork_join/scenarios/program.rs`,
//!   `proofs/src/scheduler/fork_join/scenarios/real.rs`
//! - Mapping: `proofs/src/scheduler/fork_join/mapping.rs`
//!
//! # timing-wheel
//!
//! - Tests: `timing_wheel::explored`, `timing_wheel::sampled`, `timing_wheel::mutants`
//! - Model: `models/src/scheduler/timing_wheel.rs`
//! - Code: `impls/src/scheduler/timers/wheel.rs`
//! - proptest draws: all 11 levels, ticks up to 2^64 - 1, up to 60 operations
//! - Generator: `proofs/src/scheduler/timing_wheel/mapping.rs`,
//!   `proofs/src/scheduler/timing_wheel/scenarios.rs`
//! - Mapping: `proofs/src/scheduler/timing_wheel/mapping.rs`
//!
//! # timers
//!
//! - Tests: `timers::explored`, `timers::interleaved`, `timers::sampled`, `timers::mutants`
//! - Model: `models/src/scheduler/timers.rs`
//! - Code: `impls/src/scheduler/timers/mod.rs`
//! - proptest draws: 0 to 2 workers, 1 to 3 timers, cancels, also by destructors, panics and a
//!   shutdown, in 4 ticks; random schedules
//! - Generator: `proofs/src/scheduler/timers/scenarios/mod.rs`
//! - Mapping: `proofs/src/scheduler/timers/mapping.rs`
//!
//! # lease-queue
//!
//! - Tests: `lease_queue::explored`, `lease_queue::sampled`, `lease_queue::refined`,
//!   `lease_queue::covered`, `lease_queue::simulated`, `lease_queue::recovers`,
//!   `lease_queue::tied`, `lease_queue::mutants`
//! - Model: `models/src/scheduler/lease_queue.rs`
//! - Code: `impls/src/scheduler/lease_queue`
//! - proptest draws: 2 or 3 clients and a store; random schedules of events and faults
//! - Generator: `proofs/src/scheduler/lease_queue/mapping.rs`
//! - Mapping: `proofs/src/scheduler/lease_queue/mapping.rs`
//!
//! # resource-allocator
//!
//! - Tests: `resource_allocator::explored`, `resource_allocator::mutants`
//! - Model: `models/src/scheduler/resource_allocator.rs`

use crate::runner::Family;

pub(crate) const FAMILY: Family = Family::named("scheduler");
