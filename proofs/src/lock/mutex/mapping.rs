//! Maps the mutex's atomic operations to the model's actions. A compare-exchange is `Acquire` or
//! `Fail`, a swap is `Mark` or `Release`, and futex calls are `Sleep`, `Refuse`, `Expire` and
//! `Wake`. The check compares the futex word, the sleeping threads and each call's result.

use bisim_models::lock::mutex::{Action, Call, Pc, State, Word};

use crate::report::Reason;
use crate::threads::{At, Atomic, Mapping, Operation, same, same_sleepers};

/// The conformance check of the mutex against its model.
#[derive(Clone, Copy, Debug)]
pub struct MutexAlgorithm;

/// The mapping from `impls/src/lock/raw_mutex.rs` to `models/src/lock/mutex.rs`.
///
/// The state maps almost directly: the futex word is the model's `word`, and the futex's queue is
/// the set of threads that are `Sleeping`. The implementation does not name its actions. The
/// mapping infers each one from the kind of the atomic operation and from its values: for example,
/// a swap to 2 is `Mark`, and a swap to 0 is `Release`. It does not read the threads' program
/// counters from the implementation: those of the model decide which steps may come next.
#[derive(Clone, Copy, Debug, Default)]
pub struct MutexMapping;

/// Converts a value of the futex word to the model's lock state.
fn word_of(word: u32) -> Result<Word, Reason> {
    match word {
        0 => Ok(Word::Unlocked),
        1 => Ok(Word::Locked),
        2 => Ok(Word::Contended),
        _ => Err(format!("{word} is no value of the word").into()),
    }
}

/// Checks the value that `operation` read, and its deadline, against the model's prior state.
fn saw(at: &At<'_, MutexAlgorithm>, operation: Operation) -> Result<(), Reason> {
    let seen = match operation {
        Operation::CompareExchange { old, .. } | Operation::Swap { old, .. } => old,
        Operation::Sleep { word, timed } => {
            same("it has a deadline:", timed, at.state.thread(at.number()).timed)?;
            word
        }
        Operation::Refuse { word } => word,
        _ => return Ok(()),
    };
    same("it saw the word", word_of(seen)?, at.state.word)
}

impl Mapping<MutexAlgorithm> for MutexMapping {
    fn actions(
        &mut self,
        at: &At<'_, MutexAlgorithm>,
        step: &Atomic,
    ) -> Result<Vec<Action>, Reason> {
        let thread = at.number();
        let action = match step.operation {
            Operation::CompareExchange { old: 0, expected: 0, new: 1 } => {
                Action::Acquire { thread }
            }
            Operation::CompareExchange { expected: 0, new: 1, .. } => {
                Action::Fail { thread, call: at.call()? }
            }
            Operation::Swap { new: 2, .. } => Action::Mark { thread },
            Operation::Swap { new: 0, .. } => Action::Release { thread },
            Operation::Sleep { .. } => Action::Sleep { thread },
            Operation::Refuse { .. } => Action::Refuse { thread },
            Operation::Expire => Action::Expire { thread },
            Operation::Wake { woken } => {
                Action::Wake { thread, woken: woken.map(|woken| woken as u8) }
            }
            _ => return Err("the model has no such step".into()),
        };
        saw(at, step.operation)?;
        Ok(vec![action])
    }

    /// Maps a final attempt to lock after a time-out to an extra `try_lock` call in the model.
    fn last_attempt(
        &mut self,
        at: &At<'_, MutexAlgorithm>,
        previous: &Action,
        actions: &[Action],
    ) -> Option<(State, Vec<Action>)> {
        let action = match (previous, actions) {
            (Action::Expire { .. }, &[acquire @ Action::Acquire { .. }]) => acquire,
            (Action::Expire { .. }, &[Action::Fail { thread, .. }]) => {
                Action::Fail { thread, call: Call::TryLock }
            }
            _ => return None,
        };
        let mut state = at.state.clone();
        state.threads[at.thread].rounds += 1;
        Some((state, vec![action]))
    }

    fn agrees(&mut self, at: &At<'_, MutexAlgorithm>, step: &Atomic) -> Result<(), Reason> {
        same("the word is", word_of(step.word)?, at.state.word)?;
        same_sleepers(step, at.state.sleepers().map(usize::from))
    }

    fn returned(
        &mut self,
        at: &At<'_, MutexAlgorithm>,
        last: Option<&(State, Action)>,
        taken: bool,
    ) -> Result<(), Reason> {
        same("the thread is", Pc::Idle, at.state.thread(at.number()).pc)?;
        // A call acquired the lock exactly if its last action is part of an unlock.
        let last = last.map(|(_, action)| action);
        let model = matches!(last, Some(Action::Release { .. } | Action::Wake { .. }));
        same("the lock was taken:", taken, model)
    }
}
