//! The known bug of readers and writers.

use bisim_models::classics::mutual_exclusion::readers_writers::{Action, ReadersWriters, Wants};
use bisim_models::common::Disabled;

use crate::checker::Mutation;
use crate::evidence::{Bug, explored, known};

pub(super) fn bugs() -> Vec<Bug> {
    vec![writes_beside_readers()]
}

/// Removes the guard `readers = {}` from `Write`, so a writer does not wait for readers.
fn writes_beside_readers() -> Bug {
    let model = Mutation::new(|_: &ReadersWriters, state, action| {
        let (Some(&(Wants::Write, actor)), Action::ReadOrWrite) =
            (state.waiting.iter().next(), action)
        else {
            return None;
        };
        if !state.writers.is_empty() {
            return Some(Err(Disabled("an actor writes")));
        }
        let mut next = state.clone();
        next.writers = state.writers.with(actor.into());
        next.waiting = state.waiting.iter().skip(1).copied().collect();
        Some(Ok(next))
    });
    known("classics/writes-beside-readers", "R12")
        .title("a writer waits for other writers, but not for active readers")
        .source("ReadersWriters.tla, the guard of Write")
        .killed_by([explored(model, "Safety")])
}
