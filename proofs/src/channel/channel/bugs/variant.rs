//! Wrappers that seed bugs by misusing the library's channel, which has no switches for bugs.

use std::marker::PhantomData;
use std::sync::atomic::Ordering::{Acquire, Release};

use bisim_loom::channel::{TryRecvError, TrySendError};
use bisim_models::channel::channel::Outcome;

use crate::channel::channel::{Adapter, Call, LoomChannel, Tracked};
use crate::threads::{Loom, Runtime, Word};

/// An atomic integer under loom, with futex operations.
pub(in crate::channel) type LoomWord = <Loom as Runtime>::Word;

/// A wrapper around the library's channel. A mutant overrides one function to seed a bug.
pub trait Variant: Send + Sync + 'static {
    /// Returns the capacity to use when a scenario asks for `capacity`. `None` means unbounded.
    fn capacity(capacity: Option<usize>) -> Option<usize> {
        capacity
    }

    /// Performs `call` on `channel`. `_word` is a spare atomic that a mutant may use.
    fn call(channel: &LoomChannel, _word: &LoomWord, call: Call, value: Tracked) -> Outcome {
        channel.call(call, value)
    }

    /// Drops the sender and the receiver at the end of a run.
    fn end(channel: LoomChannel) {
        drop(channel);
    }
}

/// The variant that overrides no function, and so has no bug.
#[derive(Debug)]
pub struct Unchanged;

impl Variant for Unchanged {}

/// A mutant in which threads poll the channel, and sleep on an eventcount in between. Every call
/// except `SILENT` advances the eventcount and wakes them.
pub(in crate::channel) trait Unannounced: Send + Sync + 'static {
    /// The calls that wake no thread.
    const SILENT: Call;
}

impl<U: Unannounced> Variant for U {
    fn call(channel: &LoomChannel, word: &LoomWord, call: Call, mut value: Tracked) -> Outcome {
        let outcome = loop {
            let events = word.fetch_add(0, Acquire);
            match call {
                Call::Send => match channel.sender.try_send(value) {
                    Ok(()) => break Outcome::Sent,
                    Err(TrySendError::Closed(_)) => break Outcome::Rejected,
                    Err(TrySendError::Full(back)) => value = back,
                },
                Call::Recv => match channel.receiver.try_recv() {
                    Ok(value) => break value.received(),
                    Err(TryRecvError::Closed) => break Outcome::Drained,
                    Err(TryRecvError::Empty) => {}
                },
                _ => break channel.call(call, value),
            }
            word.wait(events, false);
        };
        if call != U::SILENT {
            word.fetch_add(1, Release);
            word.wake_all();
        }
        outcome
    }
}

/// The library's channel on loom, with its calls routed through the variant `V`.
pub struct Varied<V: Variant> {
    channel: Option<LoomChannel>,
    word: LoomWord,
    variant: PhantomData<V>,
}

impl<V: Variant> Adapter for Varied<V> {
    type Runtime = Loom;

    fn new(capacity: Option<usize>) -> Self {
        let channel = Some(LoomChannel::new(V::capacity(capacity)));
        Self { channel, word: Word::new(0), variant: PhantomData }
    }

    fn call(&self, call: Call, value: Tracked) -> Outcome {
        let channel = self.channel.as_ref().expect("it is taken when it is dropped");
        V::call(channel, &self.word, call, value)
    }
}

impl<V: Variant> Drop for Varied<V> {
    fn drop(&mut self) {
        self.channel.take().into_iter().for_each(V::end);
    }
}
