//! Maps the ticket lock's atomic operations to the model's actions. Incrementing the next ticket is
//! `Draw`, or `TryDraw` with a compare-exchange, and the store in unlock is `Serve`. The check
//! compares both ticket counters and each call's result.

use bisim_models::lock::ticket_lock::{Action, State};

use crate::report::Reason;
use crate::threads::{At, Atomic, Mapping, Operation, same};

/// The conformance check of the ticket lock against its model.
#[derive(Clone, Copy, Debug)]
pub struct TicketLockAlgorithm;

/// The refinement mapping from `impls/src/lock/ticket_lock.rs` to `models/src/lock/ticket_lock.rs`.
/// The code's two atomics are the model's next ticket and the ticket being served.
#[derive(Clone, Copy, Debug, Default)]
pub struct TicketLockMapping;

/// The index of the atomic that holds the next ticket.
const NEXT: usize = 0;

impl Mapping<TicketLockAlgorithm> for TicketLockMapping {
    fn actions(
        &mut self,
        at: &At<'_, TicketLockAlgorithm>,
        step: &Atomic,
    ) -> Result<Vec<Action>, Reason> {
        let (thread, next) = (at.number(), u32::from(at.state.next));
        let action = match step.operation {
            Operation::Swap { old, .. } | Operation::CompareExchange { old, .. } if old != next => {
                return Err(format!("it read the ticket {old}, in the model it is {next}").into());
            }
            Operation::Swap { old, new } if step.object == NEXT && new == old + 1 => {
                Action::Draw { thread }
            }
            Operation::CompareExchange { old, expected, .. } if old != expected => {
                return Ok(Vec::new());
            }
            Operation::CompareExchange { .. } if step.object == NEXT => Action::TryDraw { thread },
            Operation::Store { .. } if step.object != NEXT => Action::Serve { thread },
            _ => return Err("the model has no such step".into()),
        };
        Ok(vec![action])
    }

    fn agrees(&mut self, at: &At<'_, TicketLockAlgorithm>, step: &Atomic) -> Result<(), Reason> {
        let number = if step.object == NEXT { at.state.next } else { at.state.serving };
        same("the number is", step.word, number.into())
    }

    fn returned(
        &mut self,
        at: &At<'_, TicketLockAlgorithm>,
        last: Option<&(State, Action)>,
        taken: bool,
    ) -> Result<(), Reason> {
        if at.state.threads[at.thread].ticket.is_some() {
            return Err("the call returned, in the model the thread holds a ticket".into());
        }
        same("the lock was taken:", taken, matches!(last, Some((_, Action::Serve { .. }))))
    }
}
