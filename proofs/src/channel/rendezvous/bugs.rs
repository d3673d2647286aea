//! The seeded bug of the channel without a buffer.

use bisim_models::channel::channel::{Action, Pc};
use bisim_models::channel::rendezvous::Rendezvous;

use crate::channel::channel::bugs::{CapacityOffByOne, Varied};
use crate::channel::channel::{Call, ChannelAlgorithm, Values, on};
use crate::checker::{Mutation, step_with};
use crate::evidence::{Bug, explored, known};
use crate::threads::{Check, interleaved};

pub(super) fn bugs() -> Vec<Bug> {
    vec![send_returns_early()]
}

fn send_returns_early() -> Bug {
    let model = Mutation::new(|channel: &Rendezvous, state, action| {
        let &Action::WaitToSend { thread, .. } = action else { return None };
        step_with(channel, state, action, |next| {
            next.senders.retain(|sender| *sender != thread);
            next.thread_mut(thread).pc = Pc::Sent;
            next.buffer.push(state.value_of(thread));
        })
    });
    let code =
        interleaved::<ChannelAlgorithm<Rendezvous>, Values<Varied<CapacityOffByOne>>>(|| {
            on(0, [&[Call::Send], &[Call::Recv]])
        });
    known("channel/send-returns-early", "own")
        .title("a send on an unbuffered channel returns before a receiver has taken the value")
        .source("Go memory model, Channel communication")
        .killed_by([
            explored(model, "a send completes only with its receive"),
            code.failing(Check::Values),
        ])
}
