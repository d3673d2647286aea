//! Go's channel, for threads.
//!
//! [`Channel::send`] waits while the buffer is full, and [`Channel::recv`] while it is empty. The
//! running thread completes a waiter's call for it, so a woken thread never competes again, and
//! waiting calls keep their order. The algorithm is that of Go's `chan.go`. But Go panics at a send
//! after the close, where this returns the value, and at a second close, which this ignores.
//!
//! This file needs only the standard library. It leaves out `select`, timeouts and futures, and
//! only a call of `close` closes the channel. The full version is `bisim::channel`.

use std::collections::VecDeque;
use std::sync::{Arc, Condvar, Mutex};

const UNPOISONED: &str = "no thread panics under the lock";

/// A queue that carries values in order, from any number of threads to any number.
pub struct Channel<T> {
    capacity: usize,
    state: Mutex<State<T>>,
}

/// Each of the three queues has its oldest entry first.
struct State<T> {
    /// The values that are sent but not received.
    buffer: VecDeque<T>,
    /// The waiting senders, with their values. They wait only while the buffer is full.
    senders: VecDeque<(T, Sender<T>)>,
    /// The waiting receivers. They wait only while the buffer is empty.
    receivers: VecDeque<Receiver<T>>,
    is_closed: bool,
}

type Sender<T> = Arc<Waiter<Result<(), T>>>;
type Receiver<T> = Arc<Waiter<Option<T>>>;

impl<T> Channel<T> {
    /// Creates a channel that buffers `capacity` values. With 0, each send waits for a receive.
    pub fn new(capacity: usize) -> Self {
        let (buffer, senders, receivers) = Default::default();
        Self { capacity, state: Mutex::new(State { buffer, senders, receivers, is_closed: false }) }
    }

    /// Waits until the value is with a receiver or in the buffer. A close gives it back instead.
    pub fn send(&self, value: T) -> Result<(), T> {
        let mut state = self.state.lock().expect(UNPOISONED);
        if state.is_closed {
            return Err(value);
        }
        if let Some(receiver) = state.receivers.pop_front() {
            receiver.wake(Some(value));
            return Ok(());
        }
        if state.buffer.len() < self.capacity {
            state.buffer.push_back(value);
            return Ok(());
        }

        // Join the queue before unlocking, so that the next receive finds this sender.
        let waiter = Waiter::new();
        state.senders.push_back((value, Arc::clone(&waiter)));
        drop(state);
        waiter.sleep()
    }

    /// Waits for the oldest value. Returns `None` once the channel is closed and empty.
    pub fn recv(&self) -> Option<T> {
        let mut state = self.state.lock().expect(UNPOISONED);
        // This call makes room for one sender. With capacity 0, its value only passes through.
        if let Some((offered, sender)) = state.senders.pop_front() {
            state.buffer.push_back(offered);
            sender.wake(Ok(()));
        }
        if !state.buffer.is_empty() || state.is_closed {
            return state.buffer.pop_front();
        }

        let waiter = Waiter::new();
        state.receivers.push_back(Arc::clone(&waiter));
        drop(state);
        waiter.sleep()
    }

    /// Ends all waits, and refuses later sends. The buffered values can still be received.
    pub fn close(&self) {
        let mut state = self.state.lock().expect(UNPOISONED);
        state.is_closed = true;
        state.receivers.drain(..).for_each(|receiver| receiver.wake(None));
        state.senders.drain(..).for_each(|(value, sender)| sender.wake(Err(value)));
    }
}

/// A call that waits for its result. Go calls this a `sudog`.
struct Waiter<R> {
    result: Mutex<Option<R>>,
    woken: Condvar,
}

impl<R> Waiter<R> {
    fn new() -> Arc<Self> {
        Arc::new(Self { result: Mutex::new(None), woken: Condvar::new() })
    }

    /// Completes the call.
    fn wake(&self, result: R) {
        *self.result.lock().expect(UNPOISONED) = Some(result);
        self.woken.notify_one();
    }

    /// Waits for the result. It may have come already, and a wake-up may be spurious.
    fn sleep(&self) -> R {
        let result = self.result.lock().expect(UNPOISONED);
        let mut result = self.woken.wait_while(result, |it| it.is_none()).expect(UNPOISONED);
        result.take().expect("the wait ends with a result")
    }
}

/// An example: one thread sends three numbers and closes, and another receives them.
pub fn main() {
    let numbers = Channel::new(0);
    std::thread::scope(|scope| {
        scope.spawn(|| {
            for number in 1..=3 {
                numbers.send(number).expect("the channel is open");
            }
            numbers.close();
        });
        while let Some(number) = numbers.recv() {
            println!("received {number}");
        }
    });
}
