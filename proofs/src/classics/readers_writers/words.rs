//! The states and steps of the readers and writers, in plain words.

use bisim_models::classics::mutual_exclusion::readers_writers::{Action, State, Wants};

use crate::report::Trace;
use crate::shared::sentences::{self, named};

pub(super) fn reword(trace: &Trace) -> Option<Trace> {
    sentences::reword_with_names(trace, describe, sentence)
}

fn describe(state: &State) -> String {
    let [readers, writers] = [state.readers, state.writers].map(|it| named("actor", it.iter()));
    let waiting = named("actor", state.waiting.iter().map(|(_, actor)| actor));
    format!("{readers} may read; {writers} may write; the queue holds {waiting}")
}

fn sentence(before: &State, action: Action, _: &State) -> Option<String> {
    Some(match action {
        Action::TryRead(actor) => format!("actor {actor} asks to read"),
        Action::TryWrite(actor) => format!("actor {actor} asks to write"),
        Action::ReadOrWrite => match before.waiting.iter().next()? {
            (Wants::Read, actor) => format!("actor {actor} starts to read"),
            (Wants::Write, actor) => format!("actor {actor} starts to write"),
        },
        Action::Stop(actor) => format!("actor {actor} stops"),
    })
}
