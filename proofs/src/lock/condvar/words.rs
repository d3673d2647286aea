//! The states and steps of the condition variable's model, in plain words.

use bisim_models::lock::condvar::{Action, Pc, State, Word};

use crate::report::{Trace, counted};
use crate::shared::sentences::{self, each, fault_first, ids, named, news, timeout};

pub(super) fn reword(trace: &Trace) -> Option<Trace> {
    sentences::reword(trace, describe, sentence)
}

fn describe(state: &State) -> String {
    let threads = each("thread", &state.threads, |thread| match thread.pc {
        Pc::Idle => "is idle",
        Pc::Entered | Pc::Testing | Pc::TimedOut | Pc::Leaving => "holds the mutex",
        Pc::Sleeping if thread.word == Word::Signalled => "sleeps although it has a signal",
        Pc::Sleeping => "sleeps",
        _ if thread.word == Word::Signalled => "has a signal that it has not read",
        Pc::Queued | Pc::Checking | Pc::Waiting => "waits for a signal",
        Pc::Expired | Pc::Withdrawn => "has timed out",
        Pc::Notified => "is about to return as notified",
        Pc::Notifying { .. } | Pc::Choosing { .. } | Pc::Signalling | Pc::Waking(_) => "notifies",
    });
    let waiters = ids(&state.threads, |it| it.pc == Pc::Sleeping).into_iter();
    let forgotten =
        waiters.chain(state.queue.iter().map(|&id| id.into())).next().filter(|_| state.tokens > 0);
    let fault = forgotten.map(|id| format!("thread {id} waits although there is a token"));
    let tokens = counted(state.tokens.into(), "token");
    fault_first(fault, format!("the mutex guards {tokens}; {}; {threads}", queue(state)))
}

fn queue(state: &State) -> String {
    format!("the wait queue holds {}", named("thread", &state.queue))
}

fn sentence(before: &State, action: Action, after: &State) -> Option<String> {
    let thread = usize::from(action.thread());
    let (old, new) = (before.threads.get(thread)?, after.threads.get(thread)?);
    let event = match action {
        Action::Lock { .. } if new.pc == Pc::Entered => "locks the mutex",
        Action::Lock { .. } => "locks the mutex again, and returns from its wait",
        Action::Unlock { .. } => "unlocks the mutex",
        Action::Give { all: false, .. } => "adds a token, and will notify one waiter",
        Action::Give { all: true, .. } => "adds two tokens, and will notify all waiters",
        Action::Take { .. } => "takes a token",
        Action::Enqueue { .. } if new.word == Word::Signalled => &format!(
            "finds no token, begins to wait, and at once takes the signal meant for thread {}",
            after.queue.last()?
        ),
        Action::Enqueue { .. } if before.queue == after.queue => {
            "finds no token, and begins to wait without joining the queue"
        }
        Action::Enqueue { .. } => {
            &format!("finds no token, and begins to wait{}", timeout(new.timed))
        }
        Action::Check { .. } if new.pc == Pc::Notified => "finds its signal",
        Action::Check { .. } => "finds no signal, and prepares to sleep",
        Action::Sleep { .. } => "goes to sleep",
        Action::Refuse { .. } => "does not go to sleep, because it has a signal",
        Action::WakeSpuriously { .. } if new.pc == Pc::Notified => {
            "wakes spuriously, and takes that for a notification"
        }
        Action::WakeSpuriously { .. } => "wakes spuriously, and will look for a signal",
        Action::Expire { .. } => "times out",
        Action::Withdraw { .. } => match (old.word, new.pc) {
            (Word::Signalled, Pc::Withdrawn) => "gives up its wait, and discards its signal",
            (_, Pc::Withdrawn) => "gives up its wait",
            _ => "finds that a notifier has chosen it, and ignores the timeout",
        },
        Action::Peek { .. } if before.queue.is_empty() => {
            "finds the queue empty, and notifies nobody"
        }
        Action::Peek { .. } => "sees that the queue has a waiter",
        Action::Choose { .. } => &format!("chooses {} to notify", named("thread", &new.chosen)),
        Action::Signal { .. } => &format!("signals thread {}", old.chosen.first()?),
        Action::Wake { .. } => match old.pc {
            Pc::Waking(Some(id)) if after.thread(id).pc == Pc::Sleeping => {
                &format!("leaves thread {id} asleep")
            }
            Pc::Waking(Some(id)) if before.thread(id).pc == Pc::Sleeping => {
                &format!("wakes thread {id}")
            }
            _ => "sends a wake-up, which finds no sleeper",
        },
    };
    Some(format!("thread {thread} {event}{}", news(&queue(before), &queue(after))))
}
