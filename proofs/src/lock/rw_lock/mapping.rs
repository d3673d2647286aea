//! Maps the readers-writer lock's atomic operations to the model's actions.
//!
//! A compare-exchange of the state takes the lock or registers a waiter (`exchanged`), and other
//! updates undo that (`added`). Eventcount operations are the steps of sleeping and waking
//! (`on_eventcount`). The check compares the state, the sleeping threads and each call's result.

use bisim_models::lock::rw_lock::{Action, Pc, State, Word};
use serde::{Deserialize, Serialize};

use crate::report::Reason;
use crate::threads::{At, Atomic, Mapping, Operation, same, same_sleepers};

/// A call that a thread makes in a scenario.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Call {
    /// Takes the write lock, blocking until it is free.
    Lock,
    /// Takes the write lock if that is possible without blocking.
    TryLock,
    /// Takes the write lock, blocking at most until a deadline.
    TimedLock,
    /// Takes the read lock, blocking until it is available.
    Read,
    /// Takes the read lock if that is possible without blocking.
    TryRead,
    /// Takes the read lock, blocking at most until a deadline.
    TimedRead,
    /// Takes the write lock, and then downgrades it to a read lock.
    Downgrade,
}

impl Call {
    /// Returns whether the call takes only the read lock. Returns `false` for `Downgrade`.
    pub fn reads(self) -> bool {
        matches!(self, Self::Read | Self::TryRead | Self::TimedRead)
    }
}

/// The conformance check of the readers-writer lock against its model.
#[derive(Clone, Copy, Debug)]
pub struct RwLockAlgorithm;

/// The mapping from `impls/src/lock/raw_rw_lock.rs` to `models/src/lock/rw_lock`.
///
/// The lock has three atomics: its state, and one eventcount each for readers and writers. The
/// state maps to the model's `word`. The mapping compares only an eventcount's sleepers, because
/// the model records whether an eventcount has advanced since a thread read it, but not how often.
#[derive(Clone, Copy, Debug, Default)]
pub struct RwLockMapping;

const READER: u32 = 1;
const READERS: u32 = (1 << 17) - 1;
const WAITING: u32 = 1 << 17;
const READERS_WAIT: u32 = 1 << 30;
const WRITER: u32 = 1 << 31;

/// The indices of the lock's atomics, in creation order.
const STATE: usize = 0;
const READERS_EVENTS: usize = 1;

/// Unpacks the bits of the lock's state into the model's `Word`.
pub(super) fn word_of(state: u32) -> Word {
    let small = |count: u32| u8::try_from(count).unwrap_or(u8::MAX);
    Word {
        readers: small(state & READERS),
        writer: state & WRITER != 0,
        writers_wait: small((state & !WRITER & !READERS_WAIT) / WAITING),
        readers_wait: state & READERS_WAIT != 0,
    }
}

/// Returns the model's action for a successful compare-exchange of the state from `old` to `new`.
fn exchanged(thread: u8, old: u32, new: u32, call: Call) -> Option<Action> {
    let counted = old.wrapping_sub(WAITING).wrapping_add(WRITER);
    Some(if new == old.wrapping_add(READER) {
        Action::TakeRead { thread }
    } else if call.reads() && new == old | READERS_WAIT {
        Action::Mark { thread }
    } else if new == old.wrapping_add(WRITER) || new == counted {
        Action::TakeWrite { thread }
    } else if new == old.wrapping_add(WAITING) {
        Action::Announce { thread }
    } else if new == old {
        Action::Stay { thread }
    } else {
        return None;
    })
}

/// Returns the model's action for an unconditional update of the state from `old` to `new`.
fn added(thread: u8, old: u32, new: u32) -> Option<Action> {
    let less = |part: u32| new == old.wrapping_sub(part);
    Some(if less(READER) {
        Action::ReleaseRead { thread }
    } else if less(WRITER) {
        Action::ReleaseWrite { thread }
    } else if less(WRITER - READER) {
        Action::Downgrade { thread }
    } else if less(WAITING) {
        Action::Withdraw { thread }
    } else if new == old & !READERS_WAIT {
        Action::ClearMark { thread }
    } else {
        return None;
    })
}

/// Returns the model's action for an operation on an eventcount.
fn on_eventcount(thread: u8, step: &Atomic) -> Option<Action> {
    let readers = step.object == READERS_EVENTS;
    Some(match step.operation {
        Operation::Swap { old, new } if old == new && readers => Action::LookAsReader { thread },
        Operation::Swap { old, new } if old == new => Action::LookAsWriter { thread },
        Operation::Swap { .. } => Action::Advance { thread },
        Operation::Sleep { timed, .. } => Action::Sleep { thread, timed },
        Operation::Refuse { .. } => Action::Refuse { thread },
        Operation::Expire => Action::Expire { thread },
        Operation::WakeAll { .. } if readers => Action::WakeReaders { thread },
        Operation::Wake { woken } if !readers => {
            Action::WakeWriter { thread, woken: woken.map(|woken| woken as u8) }
        }
        _ => return None,
    })
}

/// Checks the value that `step` read, and its deadline, against the model's prior state.
fn saw(at: &At<'_, RwLockAlgorithm>, step: &Atomic) -> Result<(), Reason> {
    match step.operation {
        Operation::Sleep { timed: false, .. } if at.state.thread(at.number()).timed => {
            Err("a call with a timeout sleeps without a deadline".into())
        }
        Operation::CompareExchange { old, .. } | Operation::Swap { old, .. }
            if step.object == STATE =>
        {
            same("it saw", word_of(old), at.state.word)
        }
        _ => Ok(()),
    }
}

impl Mapping<RwLockAlgorithm> for RwLockMapping {
    fn actions(
        &mut self,
        at: &At<'_, RwLockAlgorithm>,
        step: &Atomic,
    ) -> Result<Vec<Action>, Reason> {
        let thread = at.number();
        saw(at, step)?;
        let action = match step.operation {
            _ if step.object != STATE => on_eventcount(thread, step),
            // A failed compare-exchange changes nothing, so the model takes no step.
            Operation::CompareExchange { old, expected, .. } if old != expected => {
                return Ok(Vec::new());
            }
            Operation::CompareExchange { old, new, .. } => exchanged(thread, old, new, at.call()?),
            Operation::Swap { old, new } => added(thread, old, new),
            _ => None,
        };
        Ok(vec![action.ok_or("the model has no such step")?])
    }

    /// Maps a final attempt after a time-out. For a reader it is an extra call in the model. A
    /// writer still counts as waiting, so it retries, and times out again at once if it fails.
    fn last_attempt(
        &mut self,
        at: &At<'_, RwLockAlgorithm>,
        previous: &Action,
        actions: &[Action],
    ) -> Option<(State, Vec<Action>)> {
        let &Action::Expire { thread } = previous else { return None };
        let (mut state, mut actions) = (at.state.clone(), actions.to_vec());
        let me = &mut state.threads[at.thread];
        match (me.pc, &actions[..]) {
            (Pc::Idle, [Action::TakeRead { .. }]) => me.rounds += 1,
            (Pc::Leaving, [Action::TakeWrite { .. }]) => me.pc = Pc::WriterTries,
            (Pc::Leaving, [Action::Stay { .. }]) => {
                me.pc = Pc::WriterTries;
                actions.extend([Action::Sleep { thread, timed: true }, Action::Expire { thread }]);
            }
            _ => return None,
        }
        Some((state, actions))
    }

    fn agrees(&mut self, at: &At<'_, RwLockAlgorithm>, step: &Atomic) -> Result<(), Reason> {
        let queue = match step.object {
            STATE => return same("the state is", word_of(step.word), at.state.word),
            READERS_EVENTS => Pc::ReaderSleeps,
            _ => Pc::WriterSleeps,
        };
        same_sleepers(step, at.state.at(queue).map(usize::from))
    }

    fn returned(
        &mut self,
        at: &At<'_, RwLockAlgorithm>,
        last: Option<&(State, Action)>,
        taken: bool,
    ) -> Result<(), Reason> {
        same("the thread is", Pc::Idle, at.state.thread(at.number()).pc)?;
        // `try_write` reads the state in its last step, so it may fail only on a held lock.
        if at.call == Some(Call::TryLock) && !taken && at.state.word.is_free() {
            return Err("try_write fails, but in the model the lock is free".into());
        }
        // The last action shows whether the call had the lock. `WakeReaders` allows either result,
        // because it can follow both an unlock and a writer's time-out.
        let last = last.map(|(_, action)| action);
        let possible = match last {
            Some(Action::WakeReaders { .. }) => true,
            Some(
                Action::ReleaseRead { .. }
                | Action::ReleaseWrite { .. }
                | Action::WakeWriter { .. },
            ) => taken,
            _ => !taken,
        };
        if possible { Ok(()) } else { Err(format!("the result is {taken} after {last:?}").into()) }
    }
}
