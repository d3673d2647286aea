//! The messages that workers exchange in the breadth-first search. They contain no model types, so
//! the dataflow that carries them is compiled once.

use serde::{Deserialize, Serialize};

/// A message for one worker.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct Batch {
    /// The index of the receiving worker, among the workers of all processes.
    pub(crate) to: usize,
    pub(crate) contents: Contents,
}

#[derive(Clone, Serialize, Deserialize)]
pub(crate) enum Contents {
    /// States that another process has reached.
    States(#[serde(with = "serde_bytes")] Vec<u8>),
    /// The queues of this process hold states of the next level. The message gives the worker a
    /// timely capability for that level, so that it can explore them.
    Queued,
    /// Another process has met a violation at this depth.
    Violation(u32),
}
