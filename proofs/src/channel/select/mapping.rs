//! The refinement mapping from the channels' steps to the model `select`.
//!
//! A select lasts from `Begin` to `Return`. A critical section that completes a case is `Take`, one
//! that finds it not ready is `Pass`, and one that enqueues the call is `Join`. A call that ends
//! its own wait is `Withdraw`, and a close that ends it is `TurnAway`. The mapping compares buffer
//! lengths, closed flags and results, and checks bounds on the length of each wait queue.

use std::collections::BTreeMap;

use bisim_models::channel::select::{Action, Case, Cases, Outcome, Patience, Pc, Side, State};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::report::Reason;
use crate::threads::{At, Atomic, ChannelStep, Mapping, Noted, Observed, Operation, Step, same};

/// The number of channels in a scenario.
pub(super) const CHANNELS: u8 = 2;

/// A call of a thread. The thread leaves out the cases and calls for which it has no handle.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Call {
    /// Selects among the given cases, waiting as long as the `Patience` allows.
    Select(Cases, Patience),
    /// Selects like `Select`, with an extra disabled case: a send that has no value.
    SelectWithOff(Cases, Patience),
    /// A send or a receive without `select`.
    Plain(Case, Patience),
    /// Closes the channel with this index.
    Close(u8),
    /// Drops the thread's sender or receiver for this case.
    Drop(Case),
    /// Upgrades the weak sender of the channel with this index, after the sender was dropped.
    Upgrade(u8),
}

impl Call {
    /// Restricts the call to the cases in `handles`. Returns `None` if the thread must skip it.
    pub(super) fn with(self, handles: Cases) -> Option<Self> {
        let held = |cases: Cases, patience| {
            let held: Cases = cases.iter().filter(|case| handles.contains(*case)).collect();
            (!held.is_empty() || patience != Patience::Forever).then_some(held)
        };
        match self {
            Self::Select(cases, patience) => Some(Self::Select(held(cases, patience)?, patience)),
            Self::SelectWithOff(cases, patience) => {
                Some(Self::SelectWithOff(held(cases, patience)?, patience))
            }
            Self::Plain(case, _) | Self::Drop(case) => handles.contains(case).then_some(self),
            Self::Close(channel) => handles.iter().any(|of| of.channel == channel).then_some(self),
            Self::Upgrade(channel) => {
                (channel < CHANNELS && !handles.contains(Case::send(channel))).then_some(self)
            }
        }
    }

    /// Returns the cases and the blocking mode of a call that sends or receives.
    pub(super) fn selection(self) -> Option<(Cases, Patience)> {
        match self {
            Self::Select(cases, patience) | Self::SelectWithOff(cases, patience) => {
                Some((cases, patience))
            }
            Self::Plain(case, patience) => Some((Cases::NONE.with(case), patience)),
            Self::Close(_) | Self::Drop(_) | Self::Upgrade(_) => None,
        }
    }
}

/// The conformance check of `select` against its model.
#[derive(Clone, Copy, Debug)]
pub struct Selecting;

/// A step of a thread that uses several channels.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum SelectStep {
    /// An atomic operation on a channel's lock, or on a waiting call's state or wait queue entry.
    Atomic(Atomic),
    /// A critical section of the channel that the thread has locked.
    Channel(Noted),
}

impl Step for SelectStep {
    fn of(observed: Observed) -> Option<Self> {
        Some(match observed {
            Observed::Atomic(atomic) => Self::Atomic(atomic),
            Observed::Channel(noted) => Self::Channel(noted),
        })
    }

    fn title(&self) -> Value {
        match self {
            Self::Atomic(atomic) => atomic.title(),
            Self::Channel(noted) => noted.title(),
        }
    }

    fn shown(&self) -> Vec<(String, Value)> {
        match self {
            Self::Atomic(atomic) => atomic.shown(),
            Self::Channel(noted) => noted.shown(),
        }
    }
}

/// The mapping from `impls/src/channel` to `models/src/channel/select.rs`.
///
/// The first atomics that an execution creates are the channels' locks. Each later one belongs to a
/// waiting call or to its wait queue entry. A call leaves the model's queues when its state says
/// that the wait has ended, and the code's queues when its own thread or a partner removes it.
#[derive(Clone, Debug, Default)]
pub struct SelectMapping {
    /// The progress of each thread's current call, by thread index.
    calls: BTreeMap<usize, Progress>,
}

/// A call, and the steps that it has taken.
#[derive(Clone, Copy, Debug)]
struct Progress {
    call: Call,
    /// The channel whose lock the call accessed last.
    channel: u8,
    /// The number of critical sections that the call has completed.
    sections: u32,
}

type Place<'a> = At<'a, Selecting>;

/// The value of a channel's lock when it is free.
const UNLOCKED: u32 = 0;
/// The state of a waiter that has ended its own wait. Other threads end a wait with greater values.
const GIVEN_UP: u32 = 2;

impl Progress {
    /// Maps an operation on the lock of `channel`. A drop or an upgrade takes effect at its first
    /// unlock. The last receiver's drop then closes the channel, and empties it at its third.
    fn on_lock(&mut self, thread: u8, channel: u8, operation: Operation) -> Option<Action> {
        self.channel = channel;
        let Operation::Swap { new: UNLOCKED, .. } = operation else { return None };
        self.sections += 1;
        match (self.call, self.sections) {
            (Call::Drop(handle), 1) => Some(Action::Drop { thread, handle }),
            (Call::Drop(_), 3) => Some(Action::Discard { thread }),
            (Call::Upgrade(_), 1) => Some(Action::Upgrade { thread, channel }),
            _ => None,
        }
    }

    /// Maps an operation on a waiter's state. A completed case is mapped by `in_section` instead.
    fn on_waiter(self, thread: u8, operation: Operation) -> Option<Action> {
        let Operation::CompareExchange { old, expected, new } = operation else { return None };
        match self.call {
            _ if old != expected || new < GIVEN_UP => None,
            Call::Close(_) | Call::Drop(_) => Some(Action::TurnAway { thread }),
            _ => (new == GIVEN_UP).then_some(Action::Withdraw { thread }),
        }
    }

    fn in_section(self, at: &Place<'_>, step: ChannelStep) -> Option<Action> {
        use ChannelStep::{
            Close, Drained, Empty, Expire, Full, Hand, Meet, Put, Reject, Return, Take,
            WaitToReceive, WaitToSend,
        };
        let (thread, channel) = (at.number(), self.channel);
        let (send, receive) = (Case::send(channel), Case::receive(channel));
        let is_served = matches!(at.state.thread(thread).pc, Pc::Done(_));
        match step {
            Put | Hand | Reject => Some(Action::Take { thread, case: send }),
            Take | Meet | Drained => Some(Action::Take { thread, case: receive }),
            Full => Some(Action::Pass { thread, case: send }),
            Empty => Some(Action::Pass { thread, case: receive }),
            // A select may join another queue before it notices that a partner has completed it.
            WaitToSend { .. } | WaitToReceive { .. } if is_served => None,
            WaitToSend { .. } => Some(Action::Join { thread, case: send }),
            WaitToReceive { .. } => Some(Action::Join { thread, case: receive }),
            Close => Some(Action::Close { thread, channel }),
            Expire => Some(Action::GiveUp { thread }),
            Return | ChannelStep::Resume | ChannelStep::Abandon | ChannelStep::Settle => None,
        }
    }

    /// Returns whether the call has one case and does not wait. Such a call gives up in the
    /// critical section that finds the case not ready.
    fn tries_once(self) -> bool {
        matches!(self.call.selection(), Some((cases, Patience::Never)) if cases.iter().count() == 1)
    }
}

impl Mapping<Selecting> for SelectMapping {
    fn begins(&mut self, at: &Place<'_>, call: Call) -> Vec<Action> {
        let thread = at.number();
        let Some(call) = call.with(at.state.thread(thread).handles) else { return Vec::new() };
        self.calls.insert(at.thread, Progress { call, channel: 0, sections: 0 });
        let begin = |(cases, patience)| Action::Begin { thread, cases, patience };
        call.selection().map(begin).into_iter().collect()
    }

    fn actions(&mut self, at: &Place<'_>, step: &SelectStep) -> Result<Vec<Action>, Reason> {
        let progress = self.calls.get_mut(&at.thread).ok_or("a step outside of any call")?;
        let action = match *step {
            SelectStep::Atomic(Atomic { object, operation, .. }) => match u8::try_from(object) {
                Ok(channel) if channel < CHANNELS => {
                    progress.on_lock(at.number(), channel, operation)
                }
                _ => progress.on_waiter(at.number(), operation),
            },
            SelectStep::Channel(noted) => progress.in_section(at, noted.step),
        };
        let gives_up = matches!(action, Some(Action::Pass { .. })) && progress.tries_once();
        let give_up = gives_up.then_some(Action::GiveUp { thread: at.number() });
        Ok(action.into_iter().chain(give_up).collect())
    }

    fn agrees(&mut self, at: &Place<'_>, step: &SelectStep) -> Result<(), Reason> {
        let SelectStep::Channel(Noted { seen: Some(code), .. }) = step else { return Ok(()) };
        let channel = self.calls[&at.thread].channel;
        let model = at.state.channel(channel);
        same("the buffer holds", code.buffered, model.buffer.len())?;
        same("the channel is closed:", code.closed, model.closed)?;
        [Case::send(channel), Case::receive(channel)]
            .into_iter()
            .try_for_each(|case| {
                let queued = if case.side == Side::Send { code.senders } else { code.receivers };
                // A close empties the code's queues at once, but the model's one waiter at a time.
                let least = if code.closed { 0 } else { at.state.queue(case).len() };
                let calls = self.calls.values().filter_map(|progress| progress.call.selection());
                let most = calls.filter(|(cases, _)| cases.contains(case)).count();
                match (least..=most).contains(&queued) {
                    true => Ok(()),
                    false => {
                        Err(format!("{queued} calls wait with {case:?}, not {least} to {most}"))
                    }
                }
            })
            .map_err(Reason::Text)
    }

    fn ends(&mut self, at: &Place<'_>, outcome: Option<Outcome>) -> Vec<Action> {
        let thread = at.number();
        let Some(Progress { call, sections, .. }) = self.calls.remove(&at.thread) else {
            return Vec::new();
        };
        let last = match call {
            // An upgrade takes no lock if the channel is already freed, so map it here.
            Call::Upgrade(channel) if sections == 0 => Some(Action::Upgrade { thread, channel }),
            _ if at.state.outcome(thread) == outcome => None,
            // A call without cases gives up without a critical section.
            _ => (outcome == Some(Outcome::Nothing)).then_some(Action::GiveUp { thread }),
        };
        last.into_iter().chain([Action::Return { thread }]).collect()
    }

    fn returned(
        &mut self,
        at: &Place<'_>,
        last: Option<&(State, Action)>,
        code: Option<Outcome>,
    ) -> Result<(), Reason> {
        same("the call returned", code, last.and_then(|(before, _)| before.outcome(at.number())))
    }
}
