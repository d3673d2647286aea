//! The refinement mapping from the channel to the models `channel` and `rendezvous`.
//!
//! Each `ChannelStep` that the code reports is the action of the same name. The mapping compares
//! the lengths of the buffer and of both wait queues, the closed flag, and each call's result.

use std::marker::PhantomData;

use bisim_models::channel::channel::{Action, Outcome, Pc, State, outcome};
use bisim_models::common::Spec;
use proptest::prelude::BoxedStrategy;

use crate::report::Reason;
use crate::threads::{At, ChannelSeen, ChannelStep, Mapping, Noted, same};

/// A model of the library's channel: `Channel`, or `Rendezvous` for an unbuffered one.
pub trait Buffered: Spec<State = State, Action = Action> {
    /// The capacity of the channel in the scenarios whose interleavings are explored.
    const CAPACITY: u8;

    /// Returns the name and value of the model's capacity parameter, or `None` if it has none.
    fn capacity(capacity: usize) -> Option<(&'static str, usize)>;

    /// Returns a strategy for the capacities of random scenarios. `None` means unbounded.
    fn sampled() -> BoxedStrategy<Option<u8>>;
}

/// The conformance check of the channel against the model `M`.
#[derive(Clone, Copy, Debug)]
pub struct ChannelAlgorithm<M>(PhantomData<fn() -> M>);

/// The refinement mapping from `impls/src/channel/state.rs` to `models/src/channel/channel.rs`.
/// Each step of the code is the same action of the model, and each wait queue entry is a waiting
/// thread.
#[derive(Clone, Copy, Debug, Default)]
pub struct ChannelMapping;

fn seen(state: &State) -> ChannelSeen {
    ChannelSeen {
        buffered: state.buffer.len(),
        senders: state.senders.len(),
        receivers: state.receivers.len(),
        closed: state.closed,
    }
}

/// Returns the model's action for `step` on `thread`.
pub(super) fn action_of(thread: u8, step: ChannelStep) -> Result<Action, Reason> {
    Ok(match step {
        ChannelStep::Put => Action::Put { thread },
        ChannelStep::Hand => Action::Hand { thread },
        ChannelStep::Full => Action::Full { thread },
        ChannelStep::Reject => Action::Reject { thread },
        ChannelStep::WaitToSend { timed } => Action::WaitToSend { thread, timed },
        ChannelStep::Take => Action::Take { thread },
        ChannelStep::Meet => Action::Meet { thread },
        ChannelStep::Empty => Action::Empty { thread },
        ChannelStep::Drained => Action::Drained { thread },
        ChannelStep::WaitToReceive { timed } => Action::WaitToReceive { thread, timed },
        ChannelStep::Close => Action::Close { thread },
        ChannelStep::Expire => Action::Expire { thread },
        ChannelStep::Return => Action::Return { thread },
        ChannelStep::Resume | ChannelStep::Abandon | ChannelStep::Settle => {
            return Err("only a future takes this step".into());
        }
    })
}

/// Compares the channel after a step with the model's.
pub(in crate::channel) fn agrees(noted: &Noted, state: &State) -> Result<(), Reason> {
    noted.seen.map_or(Ok(()), |code| same("the channel is", code, seen(state)))
}

impl<M: Buffered> Mapping<ChannelAlgorithm<M>> for ChannelMapping {
    fn actions(
        &mut self,
        at: &At<'_, ChannelAlgorithm<M>>,
        noted: &Noted,
    ) -> Result<Vec<Action>, Reason> {
        Ok(vec![action_of(at.number(), noted.step)?])
    }

    fn agrees(&mut self, at: &At<'_, ChannelAlgorithm<M>>, noted: &Noted) -> Result<(), Reason> {
        agrees(noted, at.state)
    }

    fn returned(
        &mut self,
        at: &At<'_, ChannelAlgorithm<M>>,
        last: Option<&(State, Action)>,
        code: Outcome,
    ) -> Result<(), Reason> {
        same("the thread is", Pc::Idle, at.state.threads[at.thread].pc)?;
        let model = last.and_then(|(before, action)| outcome(before, action));
        same("the call returned", Some(code), model)
    }
}
