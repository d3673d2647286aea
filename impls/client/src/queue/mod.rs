//! A queue of tasks for processes on different machines.
//!
//! etcd sorts the whole queue to list the oldest tasks. So a worker stores a long list in etcd as a
//! *batch*, and every worker draws a numbered *ticket* for one entry. A ticket only suggests a
//! task: the worker reads that task, and its claim compares what it has read. Batches and turns
//! are stored data, so their format is fixed.

mod binding;
mod ended;
mod layout;
mod pause;
mod tasks;
mod turn;
mod worker;

pub use self::ended::{DeadLetter, Ended};
pub use self::tasks::Queue;
pub use self::worker::{Job, Worker};
