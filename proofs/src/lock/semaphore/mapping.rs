//! Maps the semaphore's atomic operations to the model's actions. A compare-exchange is `Take` or
//! `Return` if it changes the permits, `Announce` or `Withdraw` if it changes the waiter count, and
//! `Enter` if it changes both. The check compares both counts, the sleepers and each result.

use bisim_models::lock::mutex::Call;
use bisim_models::lock::semaphore::{Action, Pc, State};

use crate::report::Reason;
use crate::threads::{At, Atomic, Mapping, Operation, same, same_sleepers};

/// The conformance check of the semaphore against its model. Each call acquires a permit (P), and
/// releases it (V) if that succeeded.
#[derive(Clone, Copy, Debug)]
pub struct SemaphoreAlgorithm;

/// The mapping from `impls/src/lock/semaphore.rs` to `models/src/lock/semaphore.rs`: the word holds
/// both counts, and the futex's queue is the set of threads that are `Sleeping`.
#[derive(Clone, Copy, Debug, Default)]
pub struct SemaphoreMapping;

const WAITING: u32 = 1 << 16;

fn word(state: &State) -> u32 {
    u32::from(state.permits) + WAITING * u32::from(state.waiting)
}

impl Mapping<SemaphoreAlgorithm> for SemaphoreMapping {
    fn actions(
        &mut self,
        at: &At<'_, SemaphoreAlgorithm>,
        step: &Atomic,
    ) -> Result<Vec<Action>, Reason> {
        use Operation::{CompareExchange, Expire, Refuse, Sleep, Swap, Wake};
        let (thread, call) = (at.number(), at.call()?);
        Ok(vec![match step.operation {
            CompareExchange { old: seen, .. }
            | Swap { old: seen, .. }
            | Sleep { word: seen, .. }
            | Refuse { word: seen }
                if seen != word(at.state) =>
            {
                return Err(format!("it saw {seen}, in the model {}", word(at.state)).into());
            }
            // A failed compare-exchange maps to no action, unless an acquire found no free permit.
            CompareExchange { old, expected, new } if old != expected => {
                let fails = new + 1 == expected && old % WAITING == 0;
                return Ok(fails.then_some(Action::Fail { thread, call }).into_iter().collect());
            }
            CompareExchange { old, new, .. } if new == old + 1 => Action::Return { thread },
            CompareExchange { old, new, .. } if new + 1 == old => Action::Take { thread },
            CompareExchange { old, new, .. } if new == old + WAITING => Action::Announce { thread },
            CompareExchange { old, new, .. } if new + WAITING == old => Action::Withdraw { thread },
            CompareExchange { .. } => Action::Enter { thread },
            Swap { old, new } if new == old => Action::Look { thread },
            Sleep { .. } => Action::Sleep { thread },
            Refuse { .. } => Action::Refuse { thread },
            Expire => Action::Expire { thread },
            Wake { woken } => Action::Wake { thread, woken: woken.map(|woken| woken as u8) },
            _ => return Err("the model has no such step".into()),
        }])
    }

    /// Maps a final attempt after a time-out to an extra `try_acquire` call in the model.
    fn last_attempt(
        &mut self,
        at: &At<'_, SemaphoreAlgorithm>,
        previous: &Action,
        actions: &[Action],
    ) -> Option<(State, Vec<Action>)> {
        let action = match (previous, actions) {
            (Action::Withdraw { .. }, &[take @ Action::Take { .. }]) => take,
            (Action::Withdraw { .. }, &[Action::Fail { thread, .. }]) => {
                Action::Fail { thread, call: Call::TryLock }
            }
            _ => return None,
        };
        let mut state = at.state.clone();
        state.threads[at.thread].rounds += 1;
        Some((state, vec![action]))
    }

    fn agrees(&mut self, at: &At<'_, SemaphoreAlgorithm>, step: &Atomic) -> Result<(), Reason> {
        same("the word is", step.word, word(at.state))?;
        same_sleepers(step, at.state.sleepers())
    }

    fn returned(
        &mut self,
        at: &At<'_, SemaphoreAlgorithm>,
        last: Option<&(State, Action)>,
        acquired: bool,
    ) -> Result<(), Reason> {
        same("the thread is", Pc::Idle, at.state.threads[at.thread].pc)?;
        let model = matches!(last, Some((_, Action::Return { .. } | Action::Wake { .. })));
        same("P returned", acquired, model)
    }
}
