//! Adapters for each build of the channel, and the check that every value is received, returned to
//! its sender or dropped exactly once.

use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};

use bisim_models::channel::channel::{Outcome, State};

use super::super::mapping::{Buffered, ChannelAlgorithm};
use super::{Call, Capacity};
use crate::threads::{Check, Loom, Plain, Runtime, Scenario, Shuttle, Std, System, TIMEOUT, Tell};

/// A value that counts its drops.
#[derive(Debug)]
pub struct Tracked {
    value: u8,
    drops: Arc<Vec<AtomicUsize>>,
}

impl Drop for Tracked {
    fn drop(&mut self) {
        self.drops[usize::from(self.value)].fetch_add(1, Relaxed);
    }
}

impl Tracked {
    /// Consumes the value, and returns the outcome of a call that received it.
    pub fn received(self) -> Outcome {
        Outcome::Received(self.value)
    }

    /// Returns a function that checks that a failed send has given this value back, and passes its
    /// outcome on.
    fn returner(&self) -> impl Fn(Self, Outcome) -> Outcome + use<> {
        let id = self.value;
        move |value, outcome| {
            Check::Values.assert(value.value == id, "another value came back");
            outcome
        }
    }
}

/// Returns the outcome of a receive that cannot time out.
fn received<E>(result: Result<Tracked, E>) -> Outcome {
    result.map_or(Outcome::Drained, Tracked::received)
}

/// A channel under test: the library's implementation, or a mutant.
pub trait Adapter: Send + Sync + 'static {
    /// The runtime that provides the threads and the memory: std, loom or shuttle.
    type Runtime: Runtime;

    /// Creates a channel that buffers `capacity` values, or an unbounded one for `None`.
    fn new(capacity: Option<usize>) -> Self;

    /// Performs `call` and returns its outcome. Drops `value` unless the call sends it.
    fn call(&self, call: Call, value: Tracked) -> Outcome;

    /// Returns whether the sender and the receiver report this length, capacity and closed state.
    /// The default, for a channel without such accessors, returns `true`.
    fn shows(&self, _len: usize, _capacity: Option<usize>, _is_closed: bool) -> bool {
        true
    }
}

/// Defines an `Adapter` for the channel of `$copy`, one build of the library.
macro_rules! shipped {
    ($(#[$doc:meta])* $adapter:ident, $copy:ident, $runtime:ident) => {
        $(#[$doc])*
        #[derive(Debug)]
        pub struct $adapter {
            /// The sending half of the channel.
            pub sender: $copy::channel::Sender<Tracked>,
            /// The receiving half of the channel.
            pub receiver: $copy::channel::Receiver<Tracked>,
        }

        impl $adapter {
            /// Performs a call of a future.
            fn poll(&self, call: Call, value: Tracked) -> Outcome {
                use $copy::{select, task::block_on};
                let back = value.returner();
                match call {
                    Call::AsyncSend(polls) => {
                        let mut future = self.sender.send_async(value);
                        match block_on(polls.of(&mut future)) {
                            Some(Ok(())) => Outcome::Sent,
                            Some(Err(error)) => back(error.0, Outcome::Rejected),
                            None => match future.cancel() {
                                Some(value) => back(value, Outcome::Full),
                                None => Outcome::Sent,
                            },
                        }
                    }
                    Call::AsyncRecv(polls) => {
                        let mut future = self.receiver.recv_async();
                        block_on(polls.of(&mut future)).map_or(Outcome::Empty, received)
                    }
                    Call::SelectSend(polls) => {
                        let mut slot = Some(value);
                        let future = async { select! { send(self.sender, &mut slot) -> _ => {} } };
                        let has_ended = block_on(polls.of(&mut pin!(future))).is_some();
                        let failure = if has_ended { Outcome::Rejected } else { Outcome::Full };
                        slot.map_or(Outcome::Sent, |value| back(value, failure))
                    }
                    Call::SelectRecv(polls) => {
                        let future = async { select! { recv(self.receiver) -> result => result } };
                        block_on(polls.of(&mut pin!(future))).map_or(Outcome::Empty, received)
                    }
                    _ => unreachable!("{call:?} has no future"),
                }
            }
        }

        impl Adapter for $adapter {
            type Runtime = $runtime;

            fn new(capacity: Option<usize>) -> Self {
                use $copy::channel::{bounded, rendezvous, unbounded};
                let (sender, receiver) = match capacity {
                    None => unbounded(),
                    Some(0) => rendezvous(),
                    Some(capacity) => bounded(capacity),
                };
                Self { sender, receiver }
            }

            fn call(&self, call: Call, value: Tracked) -> Outcome {
                use $copy::channel::{
                    RecvTimeoutError, SendTimeoutError, TryRecvError, TrySendError,
                };
                let back = value.returner();
                match call {
                    Call::Send => match self.sender.send(value) {
                        Ok(()) => Outcome::Sent,
                        Err(error) => back(error.0, Outcome::Rejected),
                    },
                    Call::TrySend => match self.sender.try_send(value) {
                        Ok(()) => Outcome::Sent,
                        Err(TrySendError::Full(value)) => back(value, Outcome::Full),
                        Err(TrySendError::Closed(value)) => back(value, Outcome::Rejected),
                    },
                    Call::TimedSend => match self.sender.send_timeout(value, TIMEOUT) {
                        Ok(()) => Outcome::Sent,
                        Err(SendTimeoutError::Timeout(value)) => back(value, Outcome::Full),
                        Err(SendTimeoutError::Closed(value)) => back(value, Outcome::Rejected),
                    },
                    Call::Recv => received(self.receiver.recv()),
                    Call::TryRecv => match self.receiver.try_recv() {
                        Ok(value) => value.received(),
                        Err(TryRecvError::Empty) => Outcome::Empty,
                        Err(TryRecvError::Closed) => Outcome::Drained,
                    },
                    Call::TimedRecv => match self.receiver.recv_timeout(TIMEOUT) {
                        Ok(value) => value.received(),
                        Err(RecvTimeoutError::Timeout) => Outcome::Empty,
                        Err(RecvTimeoutError::Closed) => Outcome::Drained,
                    },
                    Call::Close => {
                        self.sender.close();
                        Outcome::Closed
                    }
                    _ => self.poll(call, value),
                }
            }

            fn shows(&self, len: usize, capacity: Option<usize>, is_closed: bool) -> bool {
                let Self { sender: s, receiver: r } = self;
                let right = (len, len == 0, capacity, is_closed);
                (s.len(), s.is_empty(), s.capacity(), s.is_closed()) == right
                    && (r.len(), r.is_empty(), r.capacity(), r.is_closed()) == right
            }
        }
    };
}

shipped! {
    /// The library's channel, for tests on operating system threads.
    StdChannel, bisim, Std
}

shipped! {
    /// The library's channel, compiled for loom.
    LoomChannel, bisim_loom, Loom
}

shipped! {
    /// The library's channel, compiled for shuttle.
    ShuttleChannel, bisim_shuttle, Shuttle
}

/// A system under test that wraps the channel `C`, and checks the values that pass through it.
pub struct Values<C: Adapter> {
    channel: C,
    drops: Arc<Vec<AtomicUsize>>,
    rounds: usize,
    capacity: Option<u8>,
    /// For each thread, the number of calls that it has begun and of sends that it has completed.
    begun: Vec<[AtomicUsize; 2]>,
    /// For each thread, the number of its last sending call. `receives` counts its receiving
    /// calls. Only the channel synchronizes access to these cells.
    sends: Vec<<C::Runtime as Runtime>::Plain>,
    receives: Vec<<C::Runtime as Runtime>::Plain>,
}

impl<C: Adapter> Values<C> {
    /// Returns the value that `thread` sends in its call `round`, numbered as in the model.
    fn value(&self, thread: usize, round: usize) -> usize {
        thread * usize::from(State::MOST_ROUNDS) + self.rounds - round - 1
    }

    /// Asserts that the k-th receive happens before the (k + capacity)-th send completes.
    fn judge_send(&self, thread: usize) {
        let completed = self.begun[thread][1].fetch_add(1, Relaxed) + 1;
        let Some(capacity) = self.capacity else { return };
        let seen: u32 = self.receives.iter().map(Plain::get).sum();
        Check::Values.assert(
            seen as usize + usize::from(capacity) >= completed,
            format_args!("{completed} sends have completed, and {seen} receives are seen"),
        );
    }

    /// Asserts that the send of `value` happens before its receive completes.
    fn judge_receive(&self, value: u8) {
        let (sender, left) = (value / State::MOST_ROUNDS, value % State::MOST_ROUNDS);
        let turn = self.rounds - usize::from(left);
        let seen = self.sends[usize::from(sender)].get() as usize;
        Check::Values.assert(seen >= turn, "a value was received whose send is not seen");
    }
}

impl<M: Buffered, C: Adapter> System<ChannelAlgorithm<M>> for Values<C> {
    type Runtime = C::Runtime;

    fn new(scenario: &Scenario<Call, Capacity>, _: &Tell<ChannelAlgorithm<M>>) -> Self {
        let (threads, Capacity(capacity)) = (scenario.threads(), scenario.setup);
        let plain = || (0..threads).map(|_| Default::default()).collect();
        let values = threads * usize::from(State::MOST_ROUNDS);
        Self {
            channel: C::new(capacity.map(usize::from)),
            drops: Arc::new((0..values).map(|_| AtomicUsize::new(0)).collect()),
            rounds: scenario.rounds(),
            capacity,
            begun: (0..threads).map(|_| Default::default()).collect(),
            sends: plain(),
            receives: plain(),
        }
    }

    fn call(&self, thread: usize, call: Call) -> Outcome {
        let round = self.begun[thread][0].fetch_add(1, Relaxed);
        if call.sends() {
            self.sends[thread].set(round as u32 + 1);
        } else if call != Call::Close {
            self.receives[thread].set(self.receives[thread].get() + 1);
        }
        let value = u8::try_from(self.value(thread, round)).expect("a scenario is small");
        let value = Tracked { value, drops: Arc::clone(&self.drops) };
        let outcome = self.channel.call(call, value);
        match outcome {
            Outcome::Sent => self.judge_send(thread),
            Outcome::Received(value) => self.judge_receive(value),
            _ => {}
        }
        outcome
    }

    fn end(self, results: &[(Call, Outcome)]) -> Result<(), String> {
        let count = |is: fn(&Outcome) -> bool| results.iter().filter(|(_, it)| is(it)).count();
        let left = count(|it| *it == Outcome::Sent)
            .saturating_sub(count(|it| matches!(it, Outcome::Received(_))));
        let is_closed = count(|it| *it == Outcome::Closed) > 0;
        if !self.channel.shows(left, self.capacity.map(usize::from), is_closed) {
            return Err(Check::Values
                .fails(format_args!("{left} are left, and a handle shows another state")));
        }
        let calls = self.begun.iter().map(|[calls, _]| calls.load(Relaxed)).enumerate();
        let values = calls.flat_map(|(thread, calls)| (0..calls).map(move |round| (thread, round)));
        let values: Vec<_> = values.map(|(thread, round)| self.value(thread, round)).collect();
        let drops = Arc::clone(&self.drops);
        drop(self);
        for value in values {
            let drops = drops[value].load(Relaxed);
            if drops != 1 {
                return Err(
                    Check::Values.fails(format_args!("value {value} was dropped {drops} times"))
                );
            }
        }
        Ok(())
    }
}
