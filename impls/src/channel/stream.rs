//! A receiver as a `Stream`.

use std::fmt;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};

use futures_core::Stream;

use super::Receiver;
use super::future::poll_recv;
use super::seat::Seat;
use crate::sync::budget::Admission;

impl<T> Receiver<T> {
    /// Returns the values as a [`Stream`], which ends when the channel is closed and empty.
    pub fn into_stream(self) -> IntoStream<T> {
        IntoStream { receiver: self, seat: None, admission: Admission::default() }
    }
}

/// The stream of [`Receiver::into_stream`].
///
/// From a poll that is pending until the next value, it acts as one
/// [`RecvFuture`](super::RecvFuture), and has its limits. Only a drop of the stream ends that
/// receive; a drop of the future of `next` does not. So a stream that is kept but no longer polled
/// can hold one value back from other receivers.
#[must_use = "a stream does nothing before it is polled"]
pub struct IntoStream<T> {
    receiver: Receiver<T>,
    /// The seat, while a receive waits.
    seat: Option<Arc<Seat<T>>>,
    admission: Admission,
}

impl<T> Stream for IntoStream<T> {
    type Item = T;

    fn poll_next(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<T>> {
        let Self { receiver, seat, admission } = self.get_mut();
        ready!(admission.poll(context.waker()));
        let received = ready!(poll_recv(&receiver.shared, seat, context.waker()));
        *admission = Admission::default();
        Poll::Ready(received.ok())
    }
}

impl<T> Drop for IntoStream<T> {
    fn drop(&mut self) {
        if let Some(seat) = &self.seat {
            self.receiver.shared.cancel_recv(seat);
        }
    }
}

impl<T> fmt::Debug for IntoStream<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("IntoStream { .. }")
    }
}
