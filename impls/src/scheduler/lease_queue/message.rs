//! The requests, replies and steps of a client.

use alloc::vec::Vec;

#[cfg(feature = "serde")]
use serde::{Deserialize, Serialize};

use super::Token;
use crate::store::{Bytes, Error, LeaseId, Operation};

/// A task that a worker has claimed.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
pub struct Task {
    /// The ID under which the task was submitted.
    pub id: Bytes,
    /// The task's data.
    pub payload: Bytes,
    /// The number of this attempt, starting at 1.
    pub attempt: u64,
    /// The fencing token of this attempt. Later attempts have greater tokens.
    pub token: Token,
}

/// A request to a client of the queue.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
pub enum Request {
    /// Adds a task to the queue, unless a task or a result with this ID exists. The reply is the
    /// task's status, so repeating the request polls for the result.
    Submit {
        /// An ID that no other task has.
        id: Bytes,
        /// The task's data.
        payload: Bytes,
    },
    /// Claims a task, waiting until one is available.
    Work {
        /// A lease ID that no client has used before. The worker uses it only if it has no lease
        /// yet.
        lease: LeaseId,
    },
    /// Completes the current task. The store removes the task, saves its result and applies its
    /// effect in one atomic transaction.
    Complete {
        /// The task's result.
        result: Bytes,
        /// The operations to apply to the store along with the result. To submit follow-up tasks,
        /// include [`Queue::submit`](super::Queue::submit).
        effect: Vec<Operation>,
    },
    /// Fails the current attempt. The task is retried, or dead-lettered if this was its last
    /// attempt.
    Fail {
        /// The reason, which is kept if this was the last attempt.
        reason: Bytes,
    },
    /// Stops working and revokes the lease. A task that the worker was running becomes available
    /// for its next attempt.
    Stop,
}

/// The state of a task, as the store knows it.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
pub enum Status {
    /// The task is waiting for a worker, or an attempt is in progress.
    Waiting,
    /// The task has completed with this result.
    Done(Bytes),
    /// The task was dead-lettered for this reason.
    Dead(Bytes),
}

/// A reply to the user of the queue.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
pub enum Reply {
    /// The worker has claimed this task, and the user should run it.
    Claimed(Task),
    /// The status of the task that was submitted, completed or failed.
    Status(Status),
    /// The store rejected the submission, or the end of the attempt, with this error. In the second
    /// case the worker still has its task.
    Refused(Error),
    /// The worker's lease has expired or may have. It no longer has its task, and has stopped
    /// claiming others. A submission in flight may or may not take effect, and can be repeated.
    Lost,
    /// The worker has stopped.
    Stopped,
}

/// The kind of a client's request to the store, for drivers that treat some requests specially. A
/// driver may also ignore it and send every request unchanged.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Call {
    /// Lists the claims and the oldest tasks, which makes the store sort the whole queue. The
    /// client uses neither the values nor the leases in a range of several keys.
    List,
    /// Draws a ticket for a task in the batch. If the worker does not claim that task, the task
    /// waits for the next batch.
    Draw,
    /// Reads one task. If it is unclaimed, the claim follows at once.
    Read,
    /// Claims the task with this key. The request rewrites the key with its current value.
    Claim(Bytes),
    /// Completes or fails the current task.
    End,
    /// Any other request.
    Other,
}

/// A model step that a client records. The store takes the model's other steps.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
pub enum Step {
    /// The worker learns that it has claimed a task, and begins it.
    Begin(Task),
    /// The worker asks the store to complete its task.
    Finish,
    /// The worker tells the store that its attempt has failed.
    GiveUp,
    /// The worker abandons its task.
    Stop,
}

/// Why a client ignored an event.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
pub enum Ignored {
    /// The client is still handling an earlier request.
    Busy,
    /// The client has no task to end, or no lease to give up.
    NoTask,
    /// The client is not waiting for this response.
    OldAnswer,
    /// The timer fired when there was nothing to do.
    NothingToDo,
}
