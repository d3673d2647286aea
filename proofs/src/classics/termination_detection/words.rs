//! The states and steps of the termination detection, in plain words.

use bisim_models::classics::termination_detection::{Action, State};

use crate::report::Trace;
use crate::shared::sentences::{self, named};

pub(super) fn reword(trace: &Trace) -> Option<Trace> {
    sentences::reword_with_names(trace, describe, sentence)
}

fn colour(is_black: bool) -> &'static str {
    if is_black { "black" } else { "white" }
}

fn describe(state: &State) -> String {
    let [active, black] = [state.active, state.black].map(|nodes| named("node", nodes.iter()));
    let (token, node) = (colour(state.token_black), state.tpos);
    format!(
        "the token is {token} and at node {node}; the active set has {active}; the black \
         set has {black}"
    )
}

fn sentence(_: &State, action: Action, after: &State) -> Option<String> {
    let (token, next) = (colour(after.token_black), after.tpos);
    Some(match action {
        Action::InitiateProbe => format!("node 0 sends a white token to node {next}"),
        Action::PassToken(node) => format!("node {node} passes a {token} token to node {next}"),
        Action::SendMsg { i, j } => {
            format!(
                "node {i} activates node {j}, and is {} after that",
                colour(after.black.contains(i.into()))
            )
        }
        Action::Deactivate(node) => format!("node {node} becomes passive"),
    })
}
