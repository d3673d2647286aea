//! The states and steps of the FIFO buffer, in plain words.

use bisim_models::channel::fifo::{Action, State};

use crate::report::Trace;
use crate::shared::sentences::{self, named};

pub(super) fn reword(trace: &Trace) -> Option<Trace> {
    sentences::reword_with_names(trace, describe, sentence)
}

fn describe(state: &State) -> String {
    format!("the buffer holds {}", named("message", &state.q))
}

fn sentence(before: &State, action: Action, after: &State) -> Option<String> {
    Some(match action {
        Action::SSend { msg } => format!("the sender sends message {msg}"),
        Action::BufRcv => {
            format!(
                "the buffer receives message {}, and holds {}",
                before.input.val,
                named("message", &after.q)
            )
        }
        Action::BufSend => format!("the buffer sends message {}", after.output.val),
        Action::RRcv => format!("the receiver receives message {}", before.output.val),
    })
}
