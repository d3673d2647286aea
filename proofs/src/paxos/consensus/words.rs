//! The states and steps of the specification of consensus, in plain words.

use bisim_models::paxos::consensus::{Action, State};

use crate::report::Trace;
use crate::shared::sentences::{self, named};

pub(super) fn reword(trace: &Trace) -> Option<Trace> {
    sentences::reword_with_names(trace, describe, sentence)
}

fn describe(state: &State) -> String {
    let verb = if state.chosen.len() > 1 { "are" } else { "is" };
    format!("{} {verb} chosen", named("value", state.chosen.iter()))
}

fn sentence(_: &State, Action::Choose { val }: Action, _: &State) -> Option<String> {
    Some(format!("value {val} is chosen"))
}
