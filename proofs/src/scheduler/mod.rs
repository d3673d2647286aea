//! The checks of the schedulers. `impls/src/scheduler/README.md` describes the implementations.

pub mod task_queue;
pub mod work_stealing;
pub mod sleep_protocol;
pub mod executor;
pub mod fork_join;
mod async_tasks;
pub(crate) mod timing_wheel;
pub(crate) mod timers;
pub mod lease_queue;
mod resource_allocator;

mod tasks;
mod varied;

use crate::shared::entry::Entry;
pub use tasks::{Call, Joined, Outcome, Pool, Runs, TaskStep, Tasks};

/// The targets of this family, in reading order.
pub(crate) const ENTRIES: &[Entry] = &[
    task_queue::ENTRY,
    work_stealing::ENTRY,
    sleep_protocol::ENTRY,
    executor::ENTRY,
    fork_join::ENTRY,
    async_tasks::ENTRY,
    timing_wheel::ENTRY,
    timers::ENTRY,
    lease_queue::ENTRY,
    resource_allocator::ENTRY,
];
