//! The sends and receives that a task awaits, on any runtime.

mod parked;
mod steps;
#[cfg(feature = "stream")]
pub(super) mod stream;

use std::fmt;
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use super::direction::Side;
use super::shared::Shared;
use super::{Closed, SendError};
use crate::sync::budget::Admission;

pub(super) use parked::Parked;
pub(super) use steps::Resumed;

/// The future of [`Sender::send_async`](super::Sender::send_async).
///
/// # Cancellation
///
/// On a buffered or unbounded channel it sends only in the poll that returns, so a dropped future
/// has sent nothing. **On a rendezvous, a dropped future may have sent**: a receiver can take the
/// value at any time after the first poll. [`cancel`](Self::cancel) says whether one has.
/// [`select!`](crate::select) sends only in the case that it takes, and the slot shows that.
///
/// # Limits
///
/// - A future that is woken, and then kept but never polled, holds a place in the buffer. Other
///   senders may wait for that place.
/// - A loop of `try_send` can take each free place before this future does.
/// - On another runtime, a send that need not wait does not yield, so a loop of such sends keeps
///   its worker. On tokio, wrap the send in `tokio::task::coop::cooperative`.
#[must_use = "a future does nothing before it is awaited"]
pub struct SendFuture<'a, T> {
    channel: &'a Shared<T>,
    /// The value, until the first poll.
    value: Option<T>,
    /// The place in the queue that holds the value, while the call waits.
    place: Option<usize>,
    admission: Admission,
}

// The value is never pinned.
impl<T> Unpin for SendFuture<'_, T> {}

impl<'a, T> SendFuture<'a, T> {
    pub(super) fn new(channel: &'a Shared<T>, value: T) -> Self {
        Self { channel, value: Some(value), place: None, admission: Admission::default() }
    }

    /// Withdraws the send, and returns its value. Returns `None` if a receiver has taken the value,
    /// or if the future has finished.
    ///
    /// ```
    /// use std::pin::Pin;
    /// use std::task::{Context, Waker};
    ///
    /// let (sender, receiver) = bisim::channel::rendezvous();
    /// let mut send = sender.send_async("job");
    /// assert!(Pin::new(&mut send).poll(&mut Context::from_waker(Waker::noop())).is_pending());
    /// assert_eq!(receiver.try_recv(), Ok("job"));
    /// assert_eq!(send.cancel(), None);
    /// ```
    pub fn cancel(mut self) -> Option<T> {
        match self.place.take() {
            Some(place) => self.channel.cancel(Side::Send, place),
            None => self.value.take(),
        }
    }
}

impl<T> Future for SendFuture<'_, T> {
    type Output = Result<(), SendError<T>>;

    #[inline]
    fn poll(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Self::Output> {
        let Self { channel, value, place, admission } = self.get_mut();
        ready!(admission.poll(context.waker()));
        _ = ready!(channel.poll(Side::Send, value, place, context.waker(), false));
        Poll::Ready(value.take().map_or(Ok(()), |unsent| Err(SendError(unsent))))
    }
}

impl<T> Drop for SendFuture<'_, T> {
    #[inline]
    fn drop(&mut self) {
        if let Some(place) = self.place {
            self.channel.cancel(Side::Send, place);
        }
    }
}

impl<T> fmt::Debug for SendFuture<'_, T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("SendFuture { .. }")
    }
}

/// The future of [`Receiver::recv_async`](super::Receiver::recv_async).
///
/// # Cancellation
///
/// A dropped future loses no value. On a buffered or unbounded channel it receives only in the poll
/// that returns. On a rendezvous, a sender can hand it a value at any time after the first poll. A
/// drop gives that value to the next receiver, **perhaps after later values**. If none waits, the
/// channel stores the value, although its send has returned. So a receiver that stops must
/// [close and drain](super#stop-a-receiver) the channel.
///
/// # Limits
///
/// - A future that is woken, and then kept but never polled, holds a value. Other receivers may
///   wait for that value, on a rendezvous even after a close.
/// - A loop of `try_recv` can take each value before this future does.
/// - On another runtime, a receive that need not wait does not yield, so a loop of such receives
///   keeps its worker. On tokio, wrap the receive in `tokio::task::coop::cooperative`.
#[must_use = "a future does nothing before it is awaited"]
pub struct RecvFuture<'a, T> {
    channel: &'a Shared<T>,
    /// The place in the queue, while the call waits.
    place: Option<usize>,
    admission: Admission,
}

impl<'a, T> RecvFuture<'a, T> {
    pub(super) fn new(channel: &'a Shared<T>) -> Self {
        Self { channel, place: None, admission: Admission::default() }
    }
}

impl<T> Future for RecvFuture<'_, T> {
    type Output = Result<T, Closed>;

    #[inline]
    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Self::Output> {
        ready!(self.admission.poll(context.waker()));
        let (channel, mut value) = (self.channel, None);
        _ = ready!(channel.poll(
            Side::Receive,
            &mut value,
            &mut self.place,
            context.waker(),
            false
        ));
        Poll::Ready(value.ok_or(Closed))
    }
}

impl<T> Drop for RecvFuture<'_, T> {
    #[inline]
    fn drop(&mut self) {
        if let Some(place) = self.place {
            self.channel.cancel(Side::Receive, place);
        }
    }
}

impl<T> fmt::Debug for RecvFuture<'_, T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("RecvFuture { .. }")
    }
}
