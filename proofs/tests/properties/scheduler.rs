//! The named tests of the family `scheduler`, at full size. This head is generated.
//!
//! `cargo test -p bisim-family -F scheduler` runs them. `docs/property-tests.md` has more.
//! Each test `sampled` calls the function under "Property", which draws the cases,
//! runs the code and compares each step with the model. A target's `mod.rs` may add
//! further checks to that test. Those need not use proptest or the model.
//!
//! # task-queue
//!
//! - Tests: `task_queue::explored`, `task_queue::sampled`, `task_queue::tied`,
//!   `task_queue::mutants`
//! - Model: `models/src/scheduler/task_queue.rs`
//! - Code: `impls/src/scheduler/task_queue/mod.rs`
//! - Property: `sampled` in `proofs/conformance/src/threads/sample.rs`
//! - Generator: `sampled` in `proofs/src/scheduler/task_queue/scenarios.rs`
//! - Cases: 1 or 2 executors, 1 or 2 clients with 1 to 3 tasks each, panics, a shutdown at any
//!   time; and others. proptest draws these and shuttle's schedule.
//! - Mapping: `proofs/src/scheduler/task_queue/mapping.rs`
//!
//! # work-stealing
//!
//! - Tests: `work_stealing::explored`, `work_stealing::interleaved`, `work_stealing::sampled`,
//!   `work_stealing::mutants`
//! - Model: `models/src/scheduler/work_stealing.rs`
//! - Code: `impls/src/scheduler/deque/mod.rs`
//! - Property: `sampled` in `proofs/conformance/src/threads/sample.rs`
//! - Generator: `sampled` in `proofs/src/scheduler/work_stealing/scenarios.rs`
//! - Cases: an owner and 1 or 2 thieves, 1 to 4 calls each. proptest draws these and shuttle's
//!   schedule.
//! - Mapping: `proofs/src/scheduler/work_stealing/mapping.rs`
//!
//! # sleep-protocol
//!
//! - Tests: `sleep_protocol::explored`, `sleep_protocol::interleaved`, `sleep_protocol::sampled`,
//!   `sleep_protocol::mutants`
//! - Model: `models/src/scheduler/sleep_protocol.rs`
//! - Code: `impls/src/scheduler/executor/sleep.rs`
//! - Property: `sampled` in `proofs/conformance/src/threads/sample.rs`
//! - Generator: `sampled` in `proofs/src/scheduler/sleep_protocol/scenarios.rs`
//! - Cases: 1 to 3 tasks, 1 or 2 workers. proptest draws these and shuttle's schedule.
//! - Mapping: `proofs/src/scheduler/sleep_protocol/mapping.rs`
//!
//! # executor
//!
//! - Tests: `executor::explored`, `executor::sampled`, `executor::mutants`
//! - Model: `models/src/scheduler/executor.rs`
//! - Code: `impls/src/scheduler/executor/mod.rs`
//! - Property: `sampled` in `proofs/conformance/src/threads/sample.rs`
//! - Generator: `sampled` in `proofs/src/scheduler/executor/scenarios.rs`
//! - Cases: 1 or 2 workers, graphs of 1 to 4 tasks, panics, a shutdown that the model takes only
//!   after the last call; and others. proptest draws these and shuttle's schedule.
//! - Mapping: `proofs/src/scheduler/executor/mapping.rs`
//!
//! # fork-join
//!
//! - Tests: `fork_join::explored`, `fork_join::interleaved`, `fork_join::sampled`,
//!   `fork_join::mutants`
//! - Model: `models/src/scheduler/fork_join.rs`
//! - Code: `impls/src/scheduler/executor/worker/join.rs`, `impls/src/scheduler/executor/scope.rs`,
//!   `impls/src/scheduler/executor/latch.rs`
//! - Property: `sampled` in `proofs/conformance/src/threads/sample.rs`
//! - Generator: `sampled` in `proofs/src/scheduler/fork_join/scenarios/mod.rs`
//! - Cases: 0 to 3 workers, 1 or 2 clients, joins, scopes and handles three deep or 140 wide,
//!   chains, panics, a shutdown after the first client's calls or from a task; and others. proptest
//!   draws these and shuttle's schedule.
//! - Mapping: `proofs/src/scheduler/fork_join/mapping.rs`
//!
//! # async-tasks
//!
//! - Tests: `async_tasks::explored`, `async_tasks::interleaved`, `async_tasks::sampled`,
//!   `async_tasks::mutants`
//! - Model: `models/src/scheduler/async_tasks.rs`
//! - Code: `impls/src/scheduler/executor/tasks/task.rs`,
//!   `impls/src/scheduler/executor/tasks/run_queues.rs`
//! - Property: `sampled` in `proofs/conformance/src/threads/sample.rs`
//! - Generator: `sampled` in `proofs/src/scheduler/async_tasks/scenarios.rs`
//! - Cases: 1 to 3 workers, 1 to 4 tasks that wait, yield, block and spin; and others. proptest
//!   draws these and shuttle's schedule.
//! - Mapping: `proofs/src/scheduler/async_tasks/mapping.rs`
//!
//! # timing-wheel
//!
//! - Tests: `timing_wheel::explored`, `timing_wheel::sampled`, `timing_wheel::mutants`
//! - Model: `models/src/scheduler/timing_wheel.rs`
//! - Code: `impls/src/scheduler/timers/wheel.rs`
//! - Property: `sample` in `proofs/conformance/src/sequences/run.rs`
//! - Generator: `operations` in `proofs/src/scheduler/timing_wheel/scenarios.rs`
//! - Cases: all 11 levels, ticks up to 2^64 - 1, up to 60 operations. proptest draws the bounds and
//!   the operations.
//! - Mapping: `proofs/src/scheduler/timing_wheel/mapping.rs`
//!
//! # timers
//!
//! - Tests: `timers::explored`, `timers::interleaved`, `timers::sampled`, `timers::mutants`
//! - Model: `models/src/scheduler/timers.rs`
//! - Code: `impls/src/scheduler/timers/mod.rs`
//! - Property: `sampled` in `proofs/conformance/src/threads/sample.rs`
//! - Generator: `sampled` in `proofs/src/scheduler/timers/scenarios/mod.rs`
//! - Cases: 0 to 2 workers, 1 to 3 timers, cancels, also by destructors, panics and a shutdown, in
//!   4 ticks. proptest draws these and shuttle's schedule.
//! - Mapping: `proofs/src/scheduler/timers/mapping.rs`
//!
//! # lease-queue
//!
//! - Tests: `lease_queue::explored`, `lease_queue::sampled`, `lease_queue::refined`,
//!   `lease_queue::covered`, `lease_queue::simulated`, `lease_queue::recovers`,
//!   `lease_queue::tied`, `lease_queue::mutants`
//! - Model: `models/src/scheduler/lease_queue.rs`
//! - Code: `impls/src/scheduler/lease_queue`
//! - Property: `sample_for` in `proofs/conformance/src/sampling/run.rs`
//! - Generator: `scopes` in `proofs/src/scheduler/lease_queue/mapping.rs`
//! - Cases: 2 or 3 clients and a store. proptest draws a cluster and a seed. Our sampler draws the
//!   events and the faults, or extends an earlier run.
//! - Mapping: `proofs/src/scheduler/lease_queue/mapping.rs`
//!
//! # resource-allocator
//!
//! - Tests: `resource_allocator::explored`, `resource_allocator::mutants`
//! - Model: `models/src/scheduler/resource_allocator.rs`

use crate::runner::Family;

pub(crate) const FAMILY: Family = Family::named("scheduler");
