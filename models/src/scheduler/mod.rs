//! Schedulers. The problem, the pictures and the mapping from model to code are in
//! `impls/src/scheduler/README.md`.

pub mod executor;
pub mod fork_join;
pub mod lease_queue;
pub mod resource_allocator;
pub mod sleep_protocol;
pub mod task_queue;
pub mod work_stealing;
