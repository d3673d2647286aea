//! The terms in which a report speaks of a model's states, calls and replies.

use std::fmt::Debug;

use super::ending::Ending;

/// The vocabulary of a report. Each ready model has its own, because its user never sees it.
pub(super) trait Terms<S, C, R> {
    /// Returns the first sentence of a run. `actor` is "thread" or "task".
    fn start(&self, initial: &S, actor: &str) -> String;

    /// Returns the predicate that begins a call of `thread`.
    fn call(&self, thread: usize, call: &C) -> String;

    /// Returns the predicate that ends a call, unless nothing needs to be said.
    fn reply(&self, reply: &R) -> Option<String>;

    /// Returns the last lines of the report on a run from the state `initial`.
    fn ending(&self, initial: &S, ending: &Ending<'_, S, C, R>) -> Vec<String>;
}

/// The terms of a user's own model, which are the `Debug` forms of its values.
pub(super) struct OwnModel;

impl<S: Debug, C: Debug + PartialEq, R: Debug> Terms<S, C, R> for OwnModel {
    fn start(&self, initial: &S, _: &str) -> String {
        format!("the main thread builds the code for {initial:?}")
    }

    fn call(&self, _: usize, call: &C) -> String {
        format!("calls {call:?}")
    }

    fn reply(&self, reply: &R) -> Option<String> {
        Some(format!("returns {reply:?}"))
    }

    fn ending(&self, _: &S, ending: &Ending<'_, S, C, R>) -> Vec<String> {
        ending.lines()
    }
}

/// Joins `items` as a sentence lists them: "a", "a and b", or "a, b and c".
pub(super) fn listed(items: impl IntoIterator<Item = impl ToString>) -> String {
    let items: Vec<_> = items.into_iter().map(|item| item.to_string()).collect();
    match items.split_last() {
        Some((last, rest)) if !rest.is_empty() => format!("{} and {last}", rest.join(", ")),
        _ => items.concat(),
    }
}
