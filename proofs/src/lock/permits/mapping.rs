//! The map from the steps of the permits' implementation to those of the model.

use std::collections::BTreeSet;
use std::mem::take;

use bisim_models::lock::permits::{Action, State, Thread};
use serde::{Deserialize, Serialize};

use crate::threads::{At, Atomic, Mapping, Operation, same};

/// A request for this number of permits, and their return if it succeeds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(super) enum Call {
    /// It waits for as long as it takes.
    Acquire(u8),
    /// It does not wait.
    Try(u8),
    /// It waits until a deadline.
    Timed(u8),
}

impl Call {
    pub(super) fn count(self) -> u8 {
        let (Self::Acquire(count) | Self::Try(count) | Self::Timed(count)) = self;
        count
    }
}

/// The permits, compared with their model.
#[derive(Clone, Copy, Debug)]
pub(super) struct PermitsAlgorithm;

/// The mapping from `impls/src/lock/permits/raw.rs` to `models/src/lock/permits`.
///
/// A critical section writes at most one of the two numbers, and that write is its action. One that
/// writes neither takes its action at the unlock. The queue itself is not observed: a waiter that
/// the code serves out of turn cannot `Resume`.
#[derive(Clone, Debug, Default)]
pub(super) struct PermitsMapping {
    /// True if the holder of the mutex has written a number.
    has_written: bool,
    /// The threads whose deadline has passed, and which have not yet looked for their request.
    expired: BTreeSet<u8>,
}

/// The words, in the order in which the permits make them. Each later one is a waiter's eventcount.
const MUTEX: usize = 0;
const FREE: usize = 1;
const TICKETS: usize = 2;

impl Mapping<PermitsAlgorithm> for PermitsMapping {
    fn actions(
        &mut self,
        at: &At<'_, PermitsAlgorithm>,
        step: &Atomic,
    ) -> Result<Vec<Action>, String> {
        use Operation::{Expire, Swap};
        let (thread, call) = (at.number(), at.call()?);
        let (count, timed) = (call.count(), matches!(call, Call::Timed(_)));
        let holds = matches!(at.state.threads[at.thread], Thread::Holding(_));
        self.has_written |= matches!((step.object, step.operation), (FREE | TICKETS, Swap { .. }));
        let action = match (step.object, step.operation) {
            (FREE, Swap { .. }) if self.expired.remove(&thread) => Action::Withdraw { thread },
            (FREE, Swap { .. }) if holds => Action::Return { thread },
            (FREE, Swap { .. }) => Action::Take { thread, count },
            (TICKETS, Swap { .. }) => Action::Join { thread, count, timed },
            (MUTEX, Swap { new: 0, .. }) => match (take(&mut self.has_written), call) {
                (false, _) if self.expired.remove(&thread) => Action::Resume { thread },
                (false, Call::Try(_)) => Action::Fail { thread, count },
                // The action has been taken, or the thread tries again.
                _ => return Ok(Vec::new()),
            },
            (MUTEX, _) => return Ok(Vec::new()),
            (_, Swap { old: 1, new: 1 }) => Action::Resume { thread },
            (_, Operation::Sleep { timed: sleeps_timed, .. }) => {
                return same("it has a deadline:", sleeps_timed, timed).map(|()| Vec::new());
            }
            (_, Expire) => {
                self.expired.insert(thread);
                return Ok(Vec::new());
            }
            // The model has no wake-ups. The explorers themselves find one that is lost.
            _ => return Ok(Vec::new()),
        };
        Ok(vec![action])
    }

    fn agrees(&mut self, at: &At<'_, PermitsAlgorithm>, step: &Atomic) -> Result<(), String> {
        match step.object {
            FREE => same("the free permits are", step.word, at.state.free.into()),
            _ => Ok(()),
        }
    }

    fn returned(
        &mut self,
        at: &At<'_, PermitsAlgorithm>,
        last: Option<&(State, Action)>,
        acquired: bool,
    ) -> Result<(), String> {
        same("the thread is", Thread::Idle, at.state.threads[at.thread])?;
        let (_, last) = last.ok_or("the call has taken no step")?;
        same("P returned", acquired, matches!(last, Action::Return { .. }))
    }
}
