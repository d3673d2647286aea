//! The refinement mapping from the channel to the model `channel-futures`.
//!
//! The first step that a critical section reports is its action, and any later one is a stutter.
//! The mapping compares the lengths of the buffer and of both wait queues, the closed flag, and
//! each call's result.

use std::collections::BTreeMap;

use bisim_models::channel::channel::{Outcome, Pc};
use bisim_models::channel::channel_futures::{Action, Kind, State, WithFutures};

use crate::channel::channel::{Call, agrees};
use crate::report::Reason;
use crate::threads::{Algorithm, At, ChannelStep, Mapping, Noted, same};

/// The mapping from `impls/src/channel` to `models/src/channel/channel_futures.rs`.
#[derive(Clone, Debug, Default)]
pub(in crate::channel) struct FuturesMapping {
    /// True between a `Resume` and the step that ends its critical section.
    is_resuming: bool,
    /// True if the latest step was no stutter.
    has_acted: bool,
    /// The model's result of each thread's current call, once it has one.
    results: BTreeMap<usize, Outcome>,
}

fn kind(call: Call) -> Kind {
    match call {
        Call::TrySend | Call::TryRecv | Call::Close => Kind::Try,
        Call::Send | Call::Recv => Kind::Blocking,
        Call::TimedSend | Call::TimedRecv => Kind::Timed,
        Call::AsyncSend(_) | Call::AsyncRecv(_) => Kind::Future,
        Call::SelectSend(_) | Call::SelectRecv(_) => Kind::Select,
    }
}

impl FuturesMapping {
    fn action(
        &mut self,
        state: &State,
        thread: u8,
        call: Call,
        step: ChannelStep,
    ) -> Option<Action> {
        use ChannelStep::{
            Abandon, Close, Drained, Empty, Expire, Full, Hand, Meet, Put, Reject, Resume, Return,
            Settle, Take, WaitToReceive, WaitToSend,
        };
        let kind = kind(call);
        Some(match step {
            Close => Action::Close { thread },
            Return => Action::Return { thread },
            Expire if kind == Kind::Timed => Action::Expire { thread },
            Expire | Abandon => Action::Drop { thread },
            Resume => {
                self.is_resuming = true;
                Action::Poll { thread }
            }
            Settle => return None,
            _ if self.is_resuming => {
                self.is_resuming = false;
                return None;
            }
            // A select tries its case, and tests it again while it joins the queue.
            Full | Empty if kind == Kind::Select => return None,
            // A select that has lost goes on.
            _ if state.pc(thread) != Pc::Idle => Action::Poll { thread },
            Put | Hand | Full | Reject | WaitToSend { .. } => Action::Send { thread, kind },
            // The holder of a lock takes its token back.
            Take if call.sends() => Action::Receive { thread, kind: Kind::Try },
            Take | Meet | Empty | Drained | WaitToReceive { .. } => {
                Action::Receive { thread, kind }
            }
        })
    }
}

impl<A> Mapping<A> for FuturesMapping
where
    A: Algorithm<Model = WithFutures, Call = Call, Step = Noted, Outcome = Outcome>,
{
    fn actions(&mut self, at: &At<'_, A>, noted: &Noted) -> Result<Vec<Action>, Reason> {
        let action = self.action(at.state, at.number(), at.call()?, noted.step);
        self.has_acted = action.is_some();
        Ok(Vec::from_iter(action))
    }

    fn agrees(&mut self, at: &At<'_, A>, noted: &Noted) -> Result<(), Reason> {
        if let (true, Some(result)) = (self.has_acted, at.state.result) {
            self.results.entry(at.thread).or_insert(result);
        }
        // A close that finds receivers beside a value serves them afterwards, and reports `Settle`.
        let has_receivers = noted.seen.is_some_and(|seen| seen.receivers > 0);
        if noted.step == ChannelStep::Close && has_receivers {
            return Ok(());
        }
        agrees(noted, &at.state.channel)
    }

    fn returned(
        &mut self,
        at: &At<'_, A>,
        _last: Option<&(State, Action)>,
        code: Outcome,
    ) -> Result<(), Reason> {
        same("the thread is", Pc::Idle, at.state.pc(at.number()))?;
        same("the call returned", Some(code), self.results.remove(&at.thread))
    }
}
