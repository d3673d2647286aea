//! The refinement mapping from the blocking queue to the model `blocking-queue`.
//!
//! Each critical section is one `Put` or `Get`. It takes effect when the thread starts to wait on a
//! condition variable, finds no waiter on the other one, or signals a waiter. The mapping compares
//! the waiter counts and the result of each `get`, and checks that each `put` had room.

use bisim_models::channel::blocking_queue::{Action, State, ThreadId};
use serde::{Deserialize, Serialize};

use crate::report::Reason;
use crate::threads::Operation::{Load, Look, Swap};
use crate::threads::{At, Atomic, Mapping, same};

/// A call on the queue. A thread only puts or only gets, and a producer puts its thread number.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) enum Call {
    Put,
    Get,
}

/// The conformance check of the blocking queue. Each scenario gets as many values as it puts.
#[derive(Clone, Copy, Debug)]
pub(crate) struct QueueAlgorithm;

/// The indices of the queue's atomics, in order of creation. 1 and 3 count the waiters of the
/// condition variables, and 0, 2 and 4 are locks. Each wait creates one more, from `FIRST_WAIT` on.
const NOT_FULL: usize = 1;
const NOT_EMPTY: usize = 3;
const FIRST_WAIT: usize = 5;

/// The mapping's state. The model's wait set is the union of both condition variables' queues.
#[derive(Debug, Default)]
pub(crate) struct QueueMapping {
    /// The thread of each wait so far. A waiter creates its atomic and enqueues itself under the
    /// mutex, so entry `i` owns the atomic `FIRST_WAIT + i`.
    waits: Vec<ThreadId>,
}

/// Compares the count of a condition variable with the waiting producers or consumers of the model.
fn same_waiters(at: &At<'_, QueueAlgorithm>, object: usize, count: u32) -> Result<(), Reason> {
    let kind = if object == NOT_FULL { Call::Put } else { Call::Get };
    let waiters = at.state.wait_set.iter().filter(|t| at.scenario.calls[*t].contains(&kind));
    same("the waiters are", count as usize, waiters.count())
}

impl Mapping<QueueAlgorithm> for QueueMapping {
    fn actions(
        &mut self,
        at: &At<'_, QueueAlgorithm>,
        step: &Atomic,
    ) -> Result<Vec<Action>, Reason> {
        let thread = at.number();
        let notified = match (step.object, step.operation) {
            (NOT_FULL | NOT_EMPTY, Swap { old, new }) if new > old => {
                self.waits.push(thread);
                None
            }
            (NOT_FULL | NOT_EMPTY, Load { value: 0 } | Look { value: 0, .. }) => None,
            (FIRST_WAIT.., Swap { .. }) => {
                let waiter = self.waits.get(step.object - FIRST_WAIT);
                Some(*waiter.ok_or("the word belongs to no wait")?)
            }
            _ => return Ok(Vec::new()),
        };
        Ok(vec![match at.call()? {
            Call::Put => Action::Put { producer: thread, notified },
            Call::Get => Action::Get { consumer: thread, notified },
        }])
    }

    fn agrees(&mut self, at: &At<'_, QueueAlgorithm>, step: &Atomic) -> Result<(), Reason> {
        match (step.object, step.operation) {
            // Skip a decrement: the model removes the waiter only at the signal that follows.
            (_, Swap { old, new }) if new < old => Ok(()),
            (NOT_FULL | NOT_EMPTY, _) => same_waiters(at, step.object, step.word),
            _ => Ok(()),
        }
    }

    fn returned(
        &mut self,
        at: &At<'_, QueueAlgorithm>,
        last: Option<&(State, Action)>,
        value: ThreadId,
    ) -> Result<(), Reason> {
        let (before, action) = last.ok_or("the call has taken no action")?;
        match action {
            Action::Put { .. } => {
                same("there was room:", true, before.buffer.len() < at.scenario.setup.0)
            }
            Action::Get { .. } => same("the value is", Some(&value), before.buffer.first()),
        }
    }
}
