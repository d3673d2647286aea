//! Maps the atomic operations of a monitor to the actions of the model `condvar`.
//!
//! Operations on the mutex are `Lock` and `Unlock`, on the tokens `Give` and `Take`, and on the
//! waiter count `Peek`, `Enqueue`, `Choose` and `Withdraw`. The other actions use a waiter's futex
//! word. The check compares these values, the sleeping threads and each call's result.

use bisim_models::lock::condvar::{Action, Pc, State, Word};
use serde::{Deserialize, Serialize};

use crate::report::Reason;
use crate::threads::Operation::{CompareExchange, Expire, Load, Look, Refuse, Sleep, Swap, Wake};
use crate::threads::{At, Atomic, Mapping, Operation, same, same_sleepers};

/// A call on a monitor that counts tokens.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) enum Call {
    /// Takes a token, with `wait` in a loop.
    Take,
    /// Takes a token, with `wait_while`.
    TakeWhile,
    /// Takes a token, with `wait_for`. Gives up at the first time-out, even if a token is there.
    TimedTake,
    /// Takes a token, with `wait_while_for`, which tests for a token once more after a time-out.
    TimedTakeWhile,
    /// Adds a token, and calls `notify_one`.
    Give,
    /// Adds two tokens, and calls `notify_all`.
    GiveTwo,
}

impl Call {
    /// Returns the number of tokens that the call adds.
    pub(super) fn tokens(self) -> u32 {
        match self {
            Self::Take | Self::TakeWhile | Self::TimedTake | Self::TimedTakeWhile => 0,
            Self::Give => 1,
            Self::GiveTwo => 2,
        }
    }

    /// Returns whether the call waits with a deadline.
    pub(super) fn is_timed(self) -> bool {
        matches!(self, Self::TimedTake | Self::TimedTakeWhile)
    }
}

/// The result of a call.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) enum Outcome {
    Taken,
    TimedOut,
    /// The number of threads that the notification has reached.
    Notified(usize),
}

/// The conformance check of the condition variable. No scenario leaves a call blocked forever.
#[derive(Clone, Copy, Debug)]
pub(crate) struct CondvarAlgorithm;

/// The indices of the monitor's atomics, in creation order. Each wait creates one more atomic.
const TOKENS: usize = 0;
const MUTEX: usize = 1;
const WAITING: usize = 2;
const QUEUE_LOCK: usize = 3;
const FIRST_WAIT: usize = 4;

/// The model's states of a waiter's futex word, indexed by the word's value in the code.
const WORDS: [Word; 3] = [Word::Awake, Word::Asleep, Word::Signalled];

const NO_SUCH_STEP: &str = "the model has no such step";

/// The mapping from `impls/src/lock/condvar` to `models/src/lock/condvar.rs`.
///
/// Each critical section of the wait queue writes the waiter count once, possibly unchanged, and
/// that write maps to the section's action. Only locking and unlocking the user's mutex are mapped.
#[derive(Debug, Default)]
pub(crate) struct CondvarMapping {
    /// The thread of each wait so far. A waiter creates its futex word and joins the queue under
    /// the mutex, so entry `i` owns the atomic with index `FIRST_WAIT + i`.
    waits: Vec<u8>,
    /// The notifiers whose calls are in progress, each listed once per waiter that it signalled.
    signals: Vec<usize>,
    /// The threads that have taken a token in their current call.
    takers: Vec<usize>,
}

impl CondvarMapping {
    /// Returns the thread that waits on the futex word with index `object`.
    fn waiter(&self, object: usize) -> Result<u8, Reason> {
        let waiter = self.waits.get(object - FIRST_WAIT);
        waiter
            .copied()
            .ok_or_else(|| "the word belongs to no wait".to_owned())
            .map_err(Reason::Text)
    }

    fn on_count(&mut self, thread: u8, call: Call, operation: Operation) -> Option<Action> {
        Some(match operation {
            Load { .. } | Look { .. } => Action::Peek { thread },
            Swap { old, new } if new > old => {
                self.waits.push(thread);
                Action::Enqueue { thread, timed: call.is_timed() }
            }
            Swap { .. } if call.tokens() > 0 => Action::Choose { thread },
            Swap { .. } => Action::Withdraw { thread },
            _ => return None,
        })
    }

    fn on_wait(&mut self, at: &At<'_, CondvarAlgorithm>, step: &Atomic) -> Result<Action, Reason> {
        let (thread, waiter) = (at.number(), self.waiter(step.object)?);
        let word = at.state.thread(waiter).word;
        Ok(match step.operation {
            Swap { old, .. } => {
                let chosen = at.state.thread(thread).chosen.first();
                same("it signals the thread", Some(&waiter), chosen)?;
                same("it saw the word", WORDS.get(old as usize), Some(&word))?;
                self.signals.push(at.thread);
                Action::Signal { thread }
            }
            Wake { .. } if waiter != thread => Action::Wake { thread },
            _ if waiter != thread => {
                return Err(format!("the word is that of thread {waiter}").into());
            }
            CompareExchange { old, .. } => {
                same("it saw the word", WORDS.get(old as usize), Some(&word))?;
                Action::Check { thread }
            }
            Sleep { timed, .. } => {
                same("it has a deadline:", timed, at.state.thread(thread).timed)?;
                Action::Sleep { thread }
            }
            Refuse { .. } => Action::Refuse { thread },
            Wake { .. } => Action::WakeSpuriously { thread },
            Expire => Action::Expire { thread },
            _ => return Err(NO_SUCH_STEP.into()),
        })
    }
}

/// Removes a thread from a list, and returns how often it was there.
fn extract(threads: &mut Vec<usize>, thread: usize) -> usize {
    threads.extract_if(.., |listed| *listed == thread).count()
}

impl Mapping<CondvarAlgorithm> for CondvarMapping {
    /// Loads map to actions too, because a notifier reads the waiter count without a lock.
    const LOADS: bool = true;

    fn actions(
        &mut self,
        at: &At<'_, CondvarAlgorithm>,
        step: &Atomic,
    ) -> Result<Vec<Action>, Reason> {
        let (thread, call) = (at.number(), at.call()?);
        Ok(vec![match (step.object, step.operation) {
            (TOKENS, Swap { old, new }) if new > old => {
                Action::Give { thread, all: call == Call::GiveTwo }
            }
            (TOKENS, _) => {
                self.takers.push(at.thread);
                Action::Take { thread }
            }
            (MUTEX, CompareExchange { old: 0, .. } | Swap { old: 0, .. }) => {
                Action::Lock { thread }
            }
            (MUTEX, Swap { new: 0, .. }) => Action::Unlock { thread },
            (MUTEX | QUEUE_LOCK, _) => return Ok(Vec::new()),
            (WAITING, operation) => self.on_count(thread, call, operation).ok_or(NO_SUCH_STEP)?,
            _ => self.on_wait(at, step)?,
        }])
    }

    fn agrees(&mut self, at: &At<'_, CondvarAlgorithm>, step: &Atomic) -> Result<(), Reason> {
        match step.object {
            TOKENS => same("the tokens are", step.word, at.state.tokens.into()),
            MUTEX => same("the mutex is taken:", step.word > 0, at.state.owner.is_some()),
            WAITING => same("the waiters are", step.word as usize, at.state.queue.len()),
            QUEUE_LOCK => Ok(()),
            object => {
                // A delayed wake may target the word of a finished wait, which has no sleeper.
                let waiter = self.waiter(object)?;
                let is_latest = !self.waits[object - FIRST_WAIT + 1..].contains(&waiter);
                let sleeps = is_latest && at.state.thread(waiter).pc == Pc::Sleeping;
                same_sleepers(step, sleeps.then_some(waiter.into()))
            }
        }
    }

    fn returned(
        &mut self,
        at: &At<'_, CondvarAlgorithm>,
        _last: Option<&(State, Action)>,
        outcome: Outcome,
    ) -> Result<(), Reason> {
        same("the thread is", Pc::Idle, at.state.thread(at.number()).pc)?;
        let model = match (at.call()?.tokens(), extract(&mut self.takers, at.thread)) {
            (0, 0) => Outcome::TimedOut,
            (0, _) => Outcome::Taken,
            _ => Outcome::Notified(extract(&mut self.signals, at.thread)),
        };
        same("the result is", outcome, model)
    }
}
