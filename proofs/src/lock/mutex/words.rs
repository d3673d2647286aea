//! The states and steps of the mutex's model, in plain words.

use bisim_models::lock::mutex::{Action, Pc, State, Word};

use crate::report::Trace;
use crate::shared::sentences;

pub(super) fn reword(trace: &Trace) -> Option<Trace> {
    sentences::reword(trace, describe, sentence)
}

fn describe(state: &State) -> String {
    let threads = state.threads.iter().enumerate().map(|(id, thread)| {
        let doing = match thread.pc {
            Pc::Idle => "is idle",
            Pc::Spinning | Pc::Marking => "is about to try the lock again",
            Pc::Waiting => "is about to sleep",
            Pc::Sleeping => "sleeps",
            Pc::Holding => "holds the lock",
            Pc::Waking => "is about to wake a waiter",
        };
        format!("; thread {id} {doing}")
    });
    let word = match state.word {
        Word::Unlocked => "free",
        Word::Locked => "held, and not marked as having a waiter",
        Word::Contended => "held, and marked as having a waiter",
    };
    format!("the lock is {word}{}", threads.collect::<String>())
}

fn sentence(before: &State, action: Action, after: &State) -> Option<String> {
    let thread = usize::from(action.thread());
    let (old, new) = (before.threads.get(thread)?.pc, after.threads.get(thread)?.pc);
    let event = match action {
        Action::Acquire { .. } => "takes the lock",
        Action::Fail { .. } => "tries to take the lock, and finds it held",
        Action::Mark { .. } => match (new, after.word) {
            (Pc::Holding, Word::Contended) => "takes the lock, and marks it as having a waiter",
            (Pc::Holding, _) => "takes the lock, and leaves it unmarked",
            (_, Word::Contended) => "checks the lock again, and marks it as having a waiter",
            _ => "checks the lock again, and leaves it unmarked",
        },
        Action::Sleep { .. } if after.word == Word::Unlocked => {
            "goes to sleep although the lock is free"
        }
        Action::Sleep { .. } => "goes to sleep",
        Action::Refuse { .. } => "does not go to sleep, because the lock has changed",
        Action::Expire { .. } => "times out",
        Action::Release { .. } => match (old, new) {
            (_, Pc::Holding) if before.word == Word::Contended => {
                "begins to unlock, and sees that the lock is marked as having a waiter"
            }
            (_, Pc::Holding) => {
                "begins to unlock, and sees that the lock is not marked as having a waiter"
            }
            (Pc::Holding, Pc::Waking) => "unlocks",
            (Pc::Holding, _) => "unlocks, and returns without waking a waiter",
            _ => "unlocks a lock that it does not hold",
        },
        Action::Wake { woken: None, .. } => "tries to wake a waiter, but none is asleep yet",
        Action::Wake { woken: Some(woken), .. } => &format!("wakes thread {woken}"),
    };
    Some(format!("thread {thread} {event}"))
}
