//! Scheduler models. Their chapters are in `docs/algorithms`; start with `executor.md`.

pub mod async_tasks;
pub mod executor;
pub mod fork_join;
pub mod lease_queue;
pub mod resource_allocator;
pub mod sleep_protocol;
pub mod task_queue;
pub mod timers;
pub mod timing_wheel;
pub mod work_stealing;
