//! The map from the steps of the shipped bounded buffer to those of the model.

use bisim_models::channel::blocking_queue::{Action, State, ThreadId};
use serde::{Deserialize, Serialize};

use crate::threads::Operation::{Load, Look, Swap};
use crate::threads::{At, Atomic, Mapping, same};

/// A call. A thread makes calls of one kind, and a producer puts its own number.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) enum Call {
    Put,
    Get,
}

/// The bounded buffer, compared with its model. Each scenario gets as many values as it puts.
#[derive(Clone, Copy, Debug)]
pub(crate) struct QueueAlgorithm;

/// The counts of waiters of the two condition variables, among the words in the order in which the
/// buffer makes them. The others are locks, and then each wait makes one more.
const NOT_FULL: usize = 1;
const NOT_EMPTY: usize = 3;
const FIRST_WAIT: usize = 5;

/// The mapping from `impls/src/channel/blocking_queue.rs` to the model `blocking-queue`.
///
/// Each critical section is one action. It joins the queue of a condition variable, finds that the
/// other one has no waiter, or signals a waiter. The wait set is the union of both queues.
#[derive(Debug, Default)]
pub(crate) struct QueueMapping {
    /// The thread of each wait so far. A waiter makes its word and joins the queue under the mutex,
    /// so this is also the order of the words.
    waits: Vec<ThreadId>,
}

/// Compares the count of a condition variable with the waiting producers or consumers of the model.
fn same_waiters(at: &At<'_, QueueAlgorithm>, object: usize, count: u32) -> Result<(), String> {
    let kind = if object == NOT_FULL { Call::Put } else { Call::Get };
    let waiters = at.state.wait_set.iter().filter(|t| at.scenario.calls[*t].contains(&kind));
    same("the waiters are", count as usize, waiters.count())
}

impl Mapping<QueueAlgorithm> for QueueMapping {
    fn actions(
        &mut self,
        at: &At<'_, QueueAlgorithm>,
        step: &Atomic,
    ) -> Result<Vec<Action>, String> {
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

    fn agrees(&mut self, at: &At<'_, QueueAlgorithm>, step: &Atomic) -> Result<(), String> {
        match (step.object, step.operation) {
            // The model removes the waiter at its signal, which comes next.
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
    ) -> Result<(), String> {
        let (before, action) = last.ok_or("the call has taken no action")?;
        match action {
            Action::Put { .. } => {
                same("there was room:", true, before.buffer.len() < at.scenario.setup.0)
            }
            Action::Get { .. } => same("the value is", Some(&value), before.buffer.first()),
        }
    }
}
