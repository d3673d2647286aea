//! The states and steps of the counter's model, in plain words.

use bisim_models::counter::{Action, Goroutine, Main, State};

use crate::report::{Trace, counted};
use crate::shared::sentences;

pub(super) fn reword(trace: &Trace) -> Option<Trace> {
    sentences::reword(trace, describe, sentence)
}

fn describe(state: &State) -> String {
    let done = state.goroutines.iter().filter(|it| **it == Goroutine::Done).count();
    let all = counted(state.goroutines.len(), "goroutine");
    format!("the count is {}, with {done} of {all} finished", state.value)
}

fn sentence(before: &State, action: Action, after: &State) -> Option<String> {
    let (old, new) = (before.value, after.value);
    Some(match (action, &after.main) {
        (Action::Go, Main::Started(count)) => {
            format!("main starts goroutine {}", count.checked_sub(1)?)
        }
        (Action::Inc(id), _) if before == after => format!("goroutine {id} reads the count {old}"),
        (Action::Inc(id), _) if new > old => format!("goroutine {id} raises the count to {new}"),
        (Action::Inc(id), _) => format!("goroutine {id} overwrites the count {old} with {new}"),
        (Action::Done(id), _) => format!("goroutine {id} finishes"),
        (Action::Wait, _) => "main's wait for the goroutines returns".to_owned(),
        (Action::Print, Main::Printed(count)) => format!("main prints {count}"),
        _ => return None,
    })
}
