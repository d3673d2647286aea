//! The known bug of the detection of termination.

use bisim_models::classics::termination_detection::{Action, TerminationDetection};

use crate::checker::Mutation;
use crate::evidence::{Bug, explored, known};

pub(super) fn bugs() -> Vec<Bug> {
    vec![white_sender()]
}

/// Makes `SendMsg` activate the receiver without coloring the sender black.
fn white_sender() -> Bug {
    let model = Mutation::new(|_: &TerminationDetection, state, action| match *action {
        Action::SendMsg { i, j } => Some(TerminationDetection::activate(state, i, j)),
        _ => None,
    });
    known("classics/white-sender", "W13")
        .title("a node stays white when it activates a node that the token has already passed")
        .source("tlaplus/Examples, ewd840: the second effect of SendMsg")
        .killed_by([explored(model, "TerminationDetection")])
}
