//! The senders and receivers that each thread owns, for the std, loom and shuttle builds.

use std::sync::{Arc, Mutex};

use bisim_models::channel::select::{Case, Cases, Outcome, Patience, Side, State};

use super::super::mapping::{CHANNELS, Call, Selecting};
use super::{Capacities, Script};
use crate::threads::{Check, Loom, Runtime, Shuttle, Std, System, TIMEOUT, Tell};

use Patience::{Forever, Never, Timed};

/// A value to send, with an `Arc` whose reference count reveals leaked values.
pub(in crate::channel::select) type Token = (u8, Arc<()>);

/// The senders and receivers of one thread.
pub trait Handles: Sized + Send + 'static {
    /// The runtime that provides the threads and the memory: std, loom or shuttle.
    type Runtime: Runtime;

    /// Creates the channels, and returns `threads` sets of all their senders and receivers.
    fn of_threads(capacities: Capacities, threads: usize) -> Vec<Self>;

    /// Returns the send and receive cases for which the thread still has a handle.
    fn held(&self) -> Cases;

    /// Performs `call`, whose handles the thread must hold. Each send offers a clone of `value`.
    fn call(&mut self, call: Call, value: &Token) -> Outcome;
}

const HELD: &str = "the thread has the handle";

fn received<E>(channel: u8, result: Result<Token, E>) -> Outcome {
    result.map_or(Outcome::Drained { channel }, |(value, _)| Outcome::Received { channel, value })
}

fn sent<E>(channel: u8, result: Result<(), E>) -> Outcome {
    result.map_or(Outcome::Rejected { channel }, |()| Outcome::Sent { channel })
}

/// Defines a type that implements `Handles` for `$copy`, one build of the library.
macro_rules! shipped {
    ($(#[$doc:meta])* $handles:ident, $copy:ident, $runtime:ident) => {
        $(#[$doc])*
        #[derive(Clone, Debug, Default)]
        pub struct $handles {
            pub(in crate::channel::select) senders: Vec<Option<$copy::channel::Sender<Token>>>,
            receivers: Vec<Option<$copy::channel::Receiver<Token>>>,
            weak: Vec<$copy::channel::WeakSender<Token>>,
        }

        impl $handles {
            fn sender(&self, channel: u8) -> Option<&$copy::channel::Sender<Token>> {
                self.senders[usize::from(channel)].as_ref()
            }

            fn receiver(&self, channel: u8) -> Option<&$copy::channel::Receiver<Token>> {
                self.receivers[usize::from(channel)].as_ref()
            }

            fn select(&self, cases: Cases, waits: Patience, off: bool, value: &Token) -> Outcome {
                let sends = cases.iter().filter(|case| case.side == Side::Send);
                let mut slots: Vec<_> = sends.map(|of| (of.channel, Some(value.clone()))).collect();
                let mut empty = None;
                let mut select = $copy::channel::Select::new();
                for Case { channel, .. } in cases.iter().filter(|of| of.side == Side::Receive) {
                    let receiver = self.receiver(channel).expect(HELD);
                    select = select.recv(receiver, move |result| received(channel, result));
                }
                if let Some(sender) = self.senders.iter().flatten().next().filter(|_| off) {
                    let never = |_| -> Outcome {
                        panic!("{}", Check::Values.fails("a case that is off was taken"))
                    };
                    select = select.send(sender, &mut empty, never);
                }
                for (channel, slot) in &mut slots {
                    let (channel, sender) = (*channel, self.sender(*channel).expect(HELD));
                    select = select.send(sender, slot, move |result| sent(channel, result));
                }
                let taken = match waits {
                    Never => select.try_now(),
                    Timed => select.wait_timeout(TIMEOUT),
                    Forever => Some(select.wait()),
                };
                for (channel, slot) in slots {
                    let is_sent = taken == Some(Outcome::Sent { channel });
                    let why = format_args!("a slot disagrees with {taken:?}");
                    Check::Values.assert(slot.is_none() == is_sent, why);
                }
                taken.unwrap_or(Outcome::Nothing)
            }

            fn send(&self, channel: u8, patience: Patience, value: Token) -> Outcome {
                use $copy::channel::{SendTimeoutError, TrySendError};
                let sender = self.sender(channel).expect(HELD);
                match patience {
                    Never => match sender.try_send(value) {
                        Err(TrySendError::Full(_)) => Outcome::Nothing,
                        result => sent(channel, result),
                    },
                    Timed => match sender.send_timeout(value, TIMEOUT) {
                        Err(SendTimeoutError::Timeout(_)) => Outcome::Nothing,
                        result => sent(channel, result),
                    },
                    Forever => sent(channel, sender.send(value)),
                }
            }

            fn receive(&self, channel: u8, patience: Patience) -> Outcome {
                use $copy::channel::{RecvTimeoutError, TryRecvError};
                let receiver = self.receiver(channel).expect(HELD);
                match patience {
                    Never => match receiver.try_recv() {
                        Err(TryRecvError::Empty) => Outcome::Nothing,
                        result => received(channel, result),
                    },
                    Timed => match receiver.recv_timeout(TIMEOUT) {
                        Err(RecvTimeoutError::Timeout) => Outcome::Nothing,
                        result => received(channel, result),
                    },
                    Forever => received(channel, receiver.iter().next().ok_or(())),
                }
            }
        }

        impl Handles for $handles {
            type Runtime = $runtime;

            fn of_threads(Capacities(capacities): Capacities, threads: usize) -> Vec<Self> {
                let mut handles = Self::default();
                for capacity in capacities {
                    let (sender, receiver) = $copy::channel::bounded(capacity.into());
                    handles.weak.push(sender.downgrade());
                    handles.senders.push(Some(sender));
                    handles.receivers.push(Some(receiver));
                }
                vec![handles; threads]
            }

            fn held(&self) -> Cases {
                let is_held = |of: &Case| match of.side {
                    Side::Send => self.sender(of.channel).is_some(),
                    Side::Receive => self.receiver(of.channel).is_some(),
                };
                Cases::all(CHANNELS).iter().filter(is_held).collect()
            }

            fn call(&mut self, call: Call, value: &Token) -> Outcome {
                match call {
                    Call::Select(cases, waits) => self.select(cases, waits, false, value),
                    Call::SelectWithOff(cases, waits) => self.select(cases, waits, true, value),
                    Call::Plain(case, patience) => match case.side {
                        Side::Send => self.send(case.channel, patience, value.clone()),
                        Side::Receive => self.receive(case.channel, patience),
                    },
                    Call::Close(channel) => {
                        let was_open = match self.receiver(channel) {
                            Some(receiver) => receiver.close(),
                            None => self.sender(channel).expect(HELD).close(),
                        };
                        Outcome::Closed { was_open }
                    }
                    Call::Drop(Case { channel, side, .. }) => {
                        match side {
                            Side::Send => self.senders[usize::from(channel)] = None,
                            Side::Receive => self.receivers[usize::from(channel)] = None,
                        }
                        Outcome::Dropped
                    }
                    Call::Upgrade(channel) => {
                        let sender = &mut self.senders[usize::from(channel)];
                        *sender = self.weak[usize::from(channel)].upgrade();
                        Outcome::Upgraded(sender.is_some())
                    }
                }
            }
        }
    };
}

shipped! {
    /// The senders and receivers of one operating system thread.
    StdHandles, bisim, Std
}

shipped! {
    /// The handles of one of loom's threads.
    LoomHandles, bisim_loom, Loom
}

shipped! {
    /// The handles of one of shuttle's threads.
    ShuttleHandles, bisim_shuttle, Shuttle
}

/// A system under test that holds each thread's senders and receivers, and detects leaked values.
pub struct Users<H> {
    /// Each thread's handles and its number of calls so far. Only that thread locks its entry.
    threads: Vec<Mutex<(H, u8)>>,
    /// A leak detector: every value holds a clone of this `Arc` until it is dropped.
    values: Arc<()>,
}

impl<H: Handles> System<Selecting> for Users<H> {
    type Runtime = H::Runtime;

    fn new(scenario: &Script, _: &Tell<Selecting>) -> Self {
        let threads = H::of_threads(scenario.setup, scenario.threads()).into_iter();
        let threads = threads.map(|handles| Mutex::new((handles, 0))).collect();
        Self { threads, values: Arc::default() }
    }

    fn call(&self, thread: usize, call: Call) -> Option<Outcome> {
        let (handles, calls) = &mut *self.threads[thread].lock().expect("no other thread locks it");
        let call = call.with(handles.held())?;
        *calls += 1;
        Some(handles.call(call, &(State::value(thread as u8, *calls), Arc::clone(&self.values))))
    }

    fn end(self, _: &[(Call, Option<Outcome>)]) -> Result<(), String> {
        drop(self.threads);
        match Arc::strong_count(&self.values) - 1 {
            0 => Ok(()),
            left => Err(Check::Values.fails(format_args!("{left} were not dropped"))),
        }
    }
}
