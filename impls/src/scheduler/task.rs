//! The ways in which a task is refused, cancelled or ended by a panic, in both thread pools.

use std::any::Any;
use std::error::Error;
use std::fmt;

use crate::lock::Mutex;
use crate::sync::{ThreadId, thread_id};

/// The payload of a panic.
pub(super) type Payload = Box<dyn Any + Send>;

/// The treatment of pending tasks when an executor or a task queue shuts down. A closure that has
/// already started runs to completion in both modes. A future that has started only finishes its
/// current poll, and is then dropped.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Shutdown {
    /// Runs all closures that were already spawned. Polls each future that has not started once.
    /// Such a future finishes unless it waits, yields, or uses up
    /// [its time slice](crate::task#scheduling).
    Drain,
    /// Drops the tasks that have not started. Their handles report the cancellation.
    Cancel,
}

/// Calls `body`, which must not unwind. Meanwhile the current thread is one of a pool's `runners`.
/// A shutdown waits for these threads, so a shutdown that one of them calls must not wait.
pub(super) fn as_runner(runners: &Mutex<Vec<ThreadId>>, body: impl FnOnce()) {
    let current = thread_id();
    runners.lock().push(current);
    body();
    // The thread may also be listed for another reason, so remove only one entry.
    let mut runners = runners.lock();
    if let Some(index) = runners.iter().rposition(|thread| *thread == current) {
        runners.remove(index);
    }
}

/// The error returned when a task is rejected. It holds the task.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum SubmitError<F> {
    /// The queue is full.
    Full(F),
    /// The queue is closed, or the executor is shut down.
    Closed(F),
}

impl<F> SubmitError<F> {
    /// Returns the rejected task.
    pub fn into_inner(self) -> F {
        match self {
            Self::Full(task) | Self::Closed(task) => task,
        }
    }
}

impl<F> fmt::Debug for SubmitError<F> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Full(_) => "Full(..)",
            Self::Closed(_) => "Closed(..)",
        })
    }
}

impl<F> fmt::Display for SubmitError<F> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Full(_) => "the queue of tasks is full",
            Self::Closed(_) => "no more tasks are accepted",
        })
    }
}

impl<F> Error for SubmitError<F> {}

/// The error returned when joining a task that panicked or was cancelled.
#[derive(Debug)]
pub enum JoinError {
    /// The task panicked with this payload.
    Panicked(Panic),
    /// The task was dropped without finishing. A closure had not started. A future may have run up
    /// to any `await`, or was spawned after the shutdown.
    Cancelled,
}

/// The payload of a task's panic.
pub struct Panic(Payload);

// SAFETY: a shared reference exposes the payload only if it is a string, and strings are `Sync`.
unsafe impl Sync for Panic {}

impl Panic {
    /// Returns the panic message, or `None` if the payload is not a `&str` or a `String`.
    pub fn message(&self) -> Option<&str> {
        let text = self.0.downcast_ref::<&'static str>().copied();
        text.or_else(|| self.0.downcast_ref::<String>().map(String::as_str))
    }

    /// Returns the payload, which [`std::panic::resume_unwind`] accepts.
    pub fn into_inner(self) -> Box<dyn Any + Send> {
        self.0
    }
}

impl JoinError {
    pub(crate) fn panicked(payload: Payload) -> Self {
        Self::Panicked(Panic(payload))
    }
}

impl fmt::Debug for Panic {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Panic").field(&self.message()).finish()
    }
}

impl fmt::Display for JoinError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Panicked(panic) => {
                write!(f, "the task panicked: {}", panic.message().unwrap_or("not with a text"))
            }
            Self::Cancelled => f.write_str("the task was cancelled"),
        }
    }
}

impl Error for JoinError {}
