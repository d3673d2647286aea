//! Mutated steps of the model. The playground also compiles this file, so it uses only the models.

use bisim_models::common::Disabled;
use bisim_models::lock::mutex::{Action, Mutex, Pc, State, Word};

/// The result of a mutated step, or `None` to take the model's normal step.
type Mutated = Option<Result<State, Disabled>>;

/// Puts a thread to sleep although the lock is no longer contended.
pub(super) fn late_sleeper(_: &Mutex, state: &State, action: &Action) -> Mutated {
    match *action {
        Action::Sleep { thread }
            if at(state, thread) == Pc::Waiting && state.word != Word::Contended =>
        {
            Some(Ok(moved(state, thread, Pc::Sleeping)))
        }
        _ => None,
    }
}

/// Lets a thread sleep on a held lock without marking the lock as contended.
pub(super) fn skipped_mark(_: &Mutex, state: &State, action: &Action) -> Mutated {
    match *action {
        Action::Mark { thread }
            if matches!(at(state, thread), Pc::Spinning | Pc::Marking)
                && state.word != Word::Unlocked =>
        {
            Some(Ok(moved(state, thread, Pc::Waiting)))
        }
        Action::Sleep { thread }
            if at(state, thread) == Pc::Waiting && state.word == Word::Locked =>
        {
            Some(Ok(moved(state, thread, Pc::Sleeping)))
        }
        _ => None,
    }
}

/// Lets a woken thread take the lock without marking it as contended.
pub(super) fn forgotten_sleepers(_: &Mutex, state: &State, action: &Action) -> Mutated {
    match *action {
        Action::Mark { thread }
            if at(state, thread) == Pc::Marking && state.word == Word::Unlocked =>
        {
            let mut next = moved(state, thread, Pc::Holding);
            next.word = Word::Locked;
            next.threads[usize::from(thread)].timed = false;
            Some(Ok(next))
        }
        _ => None,
    }
}

/// Returns the program counter of a thread.
pub(super) fn at(state: &State, thread: u8) -> Pc {
    state.thread(thread).pc
}

/// Returns a copy of `state` in which the program counter of `thread` is `pc`.
pub(super) fn moved(state: &State, thread: u8, pc: Pc) -> State {
    let mut next = state.clone();
    next.threads[usize::from(thread)].pc = pc;
    next
}
