//! The seeded bug of the buffer.

use bisim_models::channel::fifo::{Action, Fifo};

use crate::checker::{Mutation, step_with};
use crate::evidence::{Bug, explored, known};

pub(super) fn bugs() -> Vec<Bug> {
    vec![overwrites()]
}

fn overwrites() -> Bug {
    let model = Mutation::new(|fifo: &Fifo, state, action| match action {
        Action::BufRcv => step_with(fifo, state, action, |next| next.q = vec![state.input.val]),
        _ => None,
    });
    known("channel/buffer-overwrites", "own")
        .title("the buffer replaces its queued messages with a new one instead of appending it")
        .source("InnerFIFO.tla, where BufRcv appends")
        .killed_by([explored(model, "a message waits behind another")])
}
