//! The queue, the executors and their steps.

use serde::{Deserialize, Serialize};

/// The outcome of a task.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Outcome {
    /// The task is queued, is running, or has not been submitted.
    Pending,
    /// The task has completed.
    Done,
    /// The task has panicked.
    Panicked,
    /// The task was cancelled before it started.
    Cancelled,
}

/// The activity of an executor.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Executor {
    /// The executor is waiting for a task.
    Idle,
    /// The executor is running this task.
    Running(u8),
    /// The executor has exited, because the queue is closed and empty.
    Ended,
}

/// The state of the queue, the executors and the tasks.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct State {
    /// The tasks in the queue, the oldest first. Tasks are numbered as they are submitted.
    pub queue: Vec<u8>,
    /// The number of tasks that were submitted.
    pub submitted: u8,
    /// True if the queue is closed to new tasks.
    pub closed: bool,
    /// The executors.
    pub executors: Vec<Executor>,
    /// The number of times that each task was started.
    pub runs: Vec<u8>,
    /// The outcome of each task.
    pub outcomes: Vec<Outcome>,
}

impl State {
    /// Returns whether a shutdown has begun to cancel the queued tasks.
    pub(super) fn is_cancelling(&self) -> bool {
        self.outcomes.contains(&Outcome::Cancelled)
    }
}

/// A step of the scheduler.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Action {
    /// The next task is put into the queue.
    Submit,
    /// An executor takes the oldest task and begins it.
    Take(u8),
    /// The task that this executor runs completes.
    Finish(u8),
    /// The task that this executor runs panics, and the executor continues.
    Panic(u8),
    /// The shutdown closes the queue to new tasks.
    Close,
    /// A cancelling shutdown drops the oldest queued task.
    Cancel,
    /// An executor finds the queue closed and empty, and exits.
    End(u8),
}

impl Action {
    /// Returns the executor that takes the step, or `None` for a client's step.
    pub fn executor(&self) -> Option<u8> {
        match *self {
            Self::Take(e) | Self::Finish(e) | Self::Panic(e) | Self::End(e) => Some(e),
            Self::Submit | Self::Close | Self::Cancel => None,
        }
    }
}
