//! A channel on `Mutex` and `Condvar`, checked against a model of a queue. Run `cargo test`.

use std::collections::VecDeque;
#[cfg(not(test))]
use std::sync::{Condvar, Mutex, MutexGuard};
use std::time::Duration;

// Outside a check these act as std's, so your other tests need no change.
#[cfg(test)]
use bisim_conformance::stand_ins::sync::{Condvar, Mutex, MutexGuard};

/// The reason why a call has failed.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Error {
    /// The channel is closed. For a receiver, it is also empty.
    Closed,
    /// No value has arrived in time.
    Timeout,
}

/// A bounded first-in, first-out channel for any number of senders and receivers.
pub struct Channel<T> {
    capacity: usize,
    inner: Mutex<Inner<T>>,
    not_empty: Condvar,
    not_full: Condvar,
}

struct Inner<T> {
    values: VecDeque<T>,
    is_closed: bool,
}

impl<T> Channel<T> {
    /// Creates a channel that holds up to `capacity` values, which must be at least 1.
    pub fn new(capacity: usize) -> Self {
        let inner = Mutex::new(Inner { values: VecDeque::new(), is_closed: false });
        Self { capacity, inner, not_empty: Condvar::new(), not_full: Condvar::new() }
    }

    /// Appends a value. Waits while the channel is full and open.
    pub fn send(&self, value: T) -> Result<(), Error> {
        let is_full = |it: &mut Inner<T>| !it.is_closed && it.values.len() >= self.capacity;
        let mut inner = self.not_full.wait_while(self.lock(), is_full).expect("no thread panics");
        if inner.is_closed {
            return Err(Error::Closed);
        }
        inner.values.push_back(value);
        self.not_empty.notify_one();
        Ok(())
    }

    /// Removes the oldest value. Waits for at most `timeout` while the channel is empty and open.
    pub fn recv_timeout(&self, timeout: Duration) -> Result<T, Error> {
        let is_empty = |it: &mut Inner<T>| !it.is_closed && it.values.is_empty();
        let waited = self.not_empty.wait_timeout_while(self.lock(), timeout, is_empty);
        let (mut inner, _) = waited.expect("no thread panics");
        let error = if inner.is_closed { Error::Closed } else { Error::Timeout };
        let value = inner.values.pop_front().ok_or(error)?;
        self.not_full.notify_one();
        Ok(value)
    }

    /// Closes the channel. Receivers still get the values that it holds.
    pub fn close(&self) {
        self.lock().is_closed = true;
        self.not_full.notify_all();
        self.not_empty.notify_all(); // BREAK: self.not_empty.notify_one();
    }

    // With this attribute, a report shows the line of the caller.
    #[track_caller]
    fn lock(&self) -> MutexGuard<'_, Inner<T>> {
        self.inner.lock().expect("no thread panics")
    }
}

#[cfg(test)]
mod tests {
    use std::collections::VecDeque;
    use std::time::Duration;

    use bisim_conformance::Test;
    use stateright::{Model, Property};

    use super::{Channel, Error};

    /// The model. Write yours from the documentation of the code, and not from the code.
    struct Queue;

    #[derive(Clone, Debug, Default, Hash, PartialEq)]
    struct State {
        capacity: usize,
        values: VecDeque<u8>,
        is_closed: bool,
    }

    /// A short timeout hides a lost wake-up, so the test also receives with one that never expires.
    #[derive(Clone, Copy, Debug, PartialEq)]
    enum Call {
        Send(u8),
        Recv,
        RecvBriefly,
        Close,
    }

    type Reply = Result<Option<u8>, Error>;

    /// Returns the reply to a call and the next state, or `None` if the call must wait.
    fn step(state: &State, call: Call) -> Option<(Reply, State)> {
        let mut next = state.clone();
        let reply = match call {
            Call::Send(_) if state.is_closed => Err(Error::Closed),
            Call::Send(_) if state.values.len() == state.capacity => return None,
            Call::Send(value) => {
                next.values.push_back(value);
                Ok(None)
            }
            Call::Close => {
                next.is_closed = true;
                Ok(None)
            }
            _ if !state.values.is_empty() => Ok(next.values.pop_front()),
            _ if state.is_closed => Err(Error::Closed),
            Call::RecvBriefly => Err(Error::Timeout),
            Call::Recv => return None,
        };
        Some((reply, next))
    }

    impl Model for Queue {
        type State = State;
        type Action = Call;

        fn init_states(&self) -> Vec<State> {
            [1, 2, 3].map(|capacity| State { capacity, ..State::default() }).into()
        }

        fn actions(&self, _: &State, calls: &mut Vec<Call>) {
            calls.extend((0..3).map(Call::Send));
            calls.extend([Call::Recv, Call::RecvBriefly, Call::Close]);
        }

        fn next_state(&self, state: &State, call: Call) -> Option<State> {
            step(state, call).map(|(_, next)| next)
        }

        fn properties(&self) -> Vec<Property<Self>> {
            vec![
                Property::always("within capacity", |_, s: &State| s.values.len() <= s.capacity),
                // The test fails as vacuous unless some case gets this far.
                Property::sometimes("the largest is full", |_, s: &State| s.values.len() == 3),
            ]
        }
    }

    fn call(channel: &Channel<u8>, call: &Call) -> Reply {
        match *call {
            Call::Send(value) => channel.send(value).map(|()| None),
            Call::Recv => channel.recv_timeout(Duration::from_hours(24 * 365)).map(Some),
            Call::RecvBriefly => channel.recv_timeout(Duration::from_secs(1)).map(Some),
            Call::Close => {
                channel.close();
                Ok(None)
            }
        }
    }

    #[test]
    fn threads() {
        let new = |state: &State| Channel::new(state.capacity);
        let replies = |state: &State, call: &Call| step(state, *call).map(|(reply, _)| reply);
        Test::new().threads(&Queue, new, call, replies).assert_holds();
    }
}
