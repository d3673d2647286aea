//! The states and steps of the readers-writer lock's model, in plain words.

use bisim_models::lock::rw_lock::{Action, Pc, State, Thread};

use crate::report::{Trace, counted};
use crate::shared::sentences::{self, each, fault_first, ids, named, stays_awake, timeout, wakes};

pub(super) fn reword(trace: &Trace) -> Option<Trace> {
    sentences::reword(trace, describe, sentence)
}

fn describe(state: &State) -> String {
    let threads = each("thread", &state.threads, |thread| match thread.pc {
        Pc::Idle => "is idle",
        Pc::ReaderRetries | Pc::ReaderTries => "is about to try the read lock",
        Pc::WriterRetries | Pc::WriterTries => "is about to try the write lock",
        Pc::ReaderMarked | Pc::WriterCounted => "is about to sleep",
        Pc::ReaderSleeps => "sleeps as a reader",
        Pc::WriterSleeps => "sleeps as a writer",
        Pc::Leaving => "has timed out",
        _ if thread.keeps_reading => "holds a read lock, and is about to wake the readers",
        Pc::ClearingMark | Pc::AdvancingReaders | Pc::WakingReaders => {
            "is about to wake the readers"
        }
        Pc::AdvancingWriters | Pc::WakingWriter => "is about to wake a writer",
        Pc::Reading => "holds a read lock",
        Pc::Writing => "holds the write lock",
    });
    fault_first(fault(state), format!("{}; {threads}", lock(state)))
}

fn lock(state: &State) -> String {
    let readers = counted(state.word.readers.into(), "reader");
    match (state.word.writer, state.word.readers) {
        (false, 0) => "the lock is free".to_owned(),
        (false, _) => format!("the lock counts {readers}"),
        (true, 0) => "the lock is in write mode".to_owned(),
        (true, _) => format!("the lock is in write mode and counts {readers}"),
    }
}

/// Describes a value of the code's state.
pub(super) fn packed(state: u32) -> String {
    let word = super::mapping::word_of(state);
    let parts = [
        Some(if word.writer { "a writer".into() } else { counted(word.readers.into(), "reader") }),
        (word.writers_wait > 0).then(|| counted(word.writers_wait.into(), "waiting writer")),
        word.readers_wait.then(|| "waiting readers".into()),
    ];
    format!("[{}]", Vec::from_iter(parts.into_iter().flatten()).join(", "))
}

fn fault(state: &State) -> Option<String> {
    if let Some((writer, reader)) = state.at(Pc::Writing).zip(state.at(Pc::Reading)).next() {
        return Some(format!("thread {writer} writes while thread {reader} reads"));
    }
    if state.word.writer && state.count(Pc::Writing) == 0 {
        return Some("no thread holds the write lock, but the lock lets nobody in".to_owned());
    }
    let readers = state.at(Pc::ReaderSleeps).filter(|_| state.word.lets_readers_in());
    let writers = state.at(Pc::WriterSleeps).filter(|_| state.word.is_free());
    Some(format!(
        "thread {} sleeps although it could take the lock",
        readers.chain(writers).next()?
    ))
}

fn sentence(before: &State, action: Action, after: &State) -> Option<String> {
    let thread = usize::from(action.thread());
    let (old, new) = (before.threads.get(thread)?, after.threads.get(thread)?);
    let asks = if old.pc == Pc::Idle { "asks" } else { "asks again" };
    let event = match action {
        Action::TakeRead { .. } if before.word.writers_wait > 0 => {
            let writers = named("thread", ids(&before.threads, |it| it.counted));
            &format!("takes a read lock ahead of {writers}, which waited to write")
        }
        Action::TakeRead { .. } => "takes a read lock",
        Action::TakeWrite { .. } => "takes the write lock",
        Action::LookAsReader { .. } => {
            &format!("{asks} for a read lock, and reads the readers' eventcount")
        }
        Action::LookAsWriter { .. } => {
            &format!("{asks} for the write lock, and reads the writers' eventcount")
        }
        Action::Mark { .. } if before.word.writer => {
            "finds the lock in write mode, and marks it as having a waiting reader"
        }
        Action::Mark { .. } => {
            "finds that a writer waits, and marks the lock as having a waiting reader"
        }
        Action::Announce { .. } => "finds the lock held, and counts itself as a waiting writer",
        Action::Stay { .. } => "finds the lock held again",
        Action::Sleep { .. } if old.stale => "goes to sleep although the eventcount has advanced",
        Action::Sleep { .. } => &format!("goes to sleep{}", timeout(new.timed)),
        Action::Refuse { .. } => &stays_awake("the eventcount"),
        Action::Expire { .. } => "times out",
        Action::Withdraw { .. } => &format!("stops counting as a waiting writer{}", next(new)),
        Action::ReleaseRead { .. } if new.pc == Pc::Reading => {
            let readers = counted(before.word.readers.into(), "reader");
            let writers = counted(before.word.writers_wait.into(), "waiting writer");
            &format!("begins to unlock, and sees {readers} and {writers}")
        }
        Action::ReleaseRead { .. } => &format!("releases its read lock{}", next(new)),
        Action::ReleaseWrite { .. } => &format!("releases the write lock{}", next(new)),
        Action::Downgrade { .. } if after.word.is_free() => {
            "begins to downgrade by releasing the write lock"
        }
        Action::Downgrade { .. } => &format!("downgrades to a read lock{}", next(new)),
        Action::ClearMark { .. } => "clears the mark of the waiting readers",
        Action::Advance { .. } if new.pc == Pc::WakingReaders => "advances the readers' eventcount",
        Action::Advance { .. } => "advances the writers' eventcount",
        Action::WakeReaders { .. } => &wakes("thread", before.at(Pc::ReaderSleeps), "reader"),
        Action::WakeWriter { woken, .. } => &wakes("thread", woken, "writer"),
    };
    Some(format!("thread {thread} {event}{}", sentences::news(&lock(before), &lock(after))))
}

/// Says whom a thread that has made way for others will wake.
fn next(thread: &Thread) -> &'static str {
    match thread.pc {
        Pc::ClearingMark => ", and will wake the readers",
        Pc::AdvancingWriters => ", and will wake a writer",
        _ => ", and wakes nobody",
    }
}
