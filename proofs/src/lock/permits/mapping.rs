//! Maps the atomic operations of `Permits` to the model's actions. A write of the free count is
//! `Take`, `Return` or `Withdraw`, drawing a ticket is `Join`, seeing a grant is `Resume`, and a
//! failed try is `Fail`. The check compares the free count and each call's result.

use std::collections::BTreeSet;
use std::mem::take;

use bisim_models::lock::permits::{Action, State, Thread};
use serde::{Deserialize, Serialize};

use crate::report::Reason;
use crate::threads::{At, Atomic, Mapping, Operation, same};

/// A call that requests the given number of permits, and releases them if it gets them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(super) enum Call {
    /// Blocks until the permits are granted.
    Acquire(u8),
    /// Fails instead of blocking.
    Try(u8),
    /// Blocks at most until a deadline.
    Timed(u8),
}

impl Call {
    pub(super) fn count(self) -> u8 {
        let (Self::Acquire(count) | Self::Try(count) | Self::Timed(count)) = self;
        count
    }
}

/// The conformance check of `Permits` against its model.
#[derive(Clone, Copy, Debug)]
pub(super) struct PermitsAlgorithm;

/// The mapping from `impls/src/lock/permits/raw.rs` to `models/src/lock/permits`.
///
/// A critical section writes either the free count or the ticket count, and that write maps to its
/// action. If it writes neither, its unlock does. The queue is checked indirectly: the model does
/// not enable `Resume` for a waiter that the code serves out of order.
#[derive(Clone, Debug, Default)]
pub(super) struct PermitsMapping {
    /// Whether the current critical section has written the free count or the ticket count.
    has_written: bool,
    /// The threads that have timed out, but have not yet tried to withdraw their request.
    expired: BTreeSet<u8>,
}

/// The indices of the atomics, in creation order. Any higher index is a waiter's eventcount.
const MUTEX: usize = 0;
const FREE: usize = 1;
const TICKETS: usize = 2;

impl Mapping<PermitsAlgorithm> for PermitsMapping {
    fn actions(
        &mut self,
        at: &At<'_, PermitsAlgorithm>,
        step: &Atomic,
    ) -> Result<Vec<Action>, Reason> {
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
                // This unlock maps to no model action: either a write under the lock was already
                // mapped to one, or the thread will retry.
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
            // The model has no wake-ups. loom and shuttle detect a lost one as a deadlock.
            _ => return Ok(Vec::new()),
        };
        Ok(vec![action])
    }

    fn agrees(&mut self, at: &At<'_, PermitsAlgorithm>, step: &Atomic) -> Result<(), Reason> {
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
    ) -> Result<(), Reason> {
        same("the thread is", Thread::Idle, at.state.threads[at.thread])?;
        let (_, last) = last.ok_or("the call has taken no step")?;
        same("P returned", acquired, matches!(last, Action::Return { .. }))
    }
}
