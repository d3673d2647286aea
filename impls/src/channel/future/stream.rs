//! A receiver as a `Stream`.

use std::fmt;
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use futures_core::Stream;

use crate::channel::Receiver;
use crate::channel::direction::Side;
use crate::sync::budget::Admission;

impl<T> Receiver<T> {
    /// Returns the values as a [`Stream`], which ends when the channel is closed and empty.
    pub fn into_stream(self) -> IntoStream<T> {
        IntoStream { receiver: self, place: None, admission: Admission::default() }
    }
}

/// The stream of [`Receiver::into_stream`].
///
/// A stream stays in the queue when the future of `next` is dropped, and may never be polled again.
/// So a channel with a buffer leaves no value to it. A value wakes every stream before the first
/// other receiver, and serves that receiver too.
///
/// # Limits
///
/// - Streams get no fair turns, and one can starve beside another kind of receiver.
/// - Each value costs a poll of every waiting stream. For a pool of workers, use
///   [`recv_async`](Receiver::recv_async).
/// - On a rendezvous it acts as one [`RecvFuture`](super::RecvFuture), so a stream that is kept but
///   no longer polled can hold one value back from other receivers.
#[must_use = "a stream does nothing before it is polled"]
pub struct IntoStream<T> {
    receiver: Receiver<T>,
    /// The place in the queue, while a receive waits.
    place: Option<usize>,
    admission: Admission,
}

impl<T> Stream for IntoStream<T> {
    type Item = T;

    fn poll_next(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<T>> {
        let Self { receiver, place, admission } = self.get_mut();
        ready!(admission.poll(context.waker()));
        let mut value = None;
        _ = ready!(receiver.shared.poll(Side::Receive, &mut value, place, context.waker(), true));
        *admission = Admission::default();
        Poll::Ready(value)
    }
}

impl<T> Drop for IntoStream<T> {
    fn drop(&mut self) {
        if let Some(place) = self.place {
            self.receiver.shared.cancel(Side::Receive, place);
        }
    }
}

impl<T> fmt::Debug for IntoStream<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("IntoStream { .. }")
    }
}
