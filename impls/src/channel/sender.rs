//! The handle to send through.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use super::direction::Side;
use super::shared::Shared;
use super::{SendError, SendFuture, SendTimeoutError, TrySendError, WeakSender};

/// Sends values into a channel. Clones send into the same one, which is closed when the last of
/// them is dropped.
///
/// A call that need not wait takes the channel's lock once. See the [module](super) for the kinds
/// of channels, and for the order in which waiting calls are served.
pub struct Sender<T> {
    pub(super) shared: Arc<Shared<T>>,
}

impl<T> Sender<T> {
    /// Sends a value, and waits while there is no room for it. In a rendezvous channel it waits
    /// until a receiver has the value.
    ///
    /// # Errors
    /// The value, if the channel is closed, or is closed while the call waits.
    #[inline]
    pub fn send(&self, value: T) -> Result<(), SendError<T>> {
        self.shared.send_or_wait(value, None).map_err(|error| SendError(error.into_inner()))
    }

    /// Like [`send`](Self::send), for a task on any runtime. [`SendFuture`] says what happens if
    /// the future is dropped.
    #[inline]
    pub fn send_async(&self, value: T) -> SendFuture<'_, T> {
        SendFuture::new(&self.shared, value)
    }

    /// Sends a value if that is possible at this moment. Into a rendezvous channel it is when a
    /// receiver waits.
    ///
    /// ```
    /// use bisim::channel::{TrySendError, bounded};
    ///
    /// let (sender, _receiver) = bounded(1);
    /// assert_eq!(sender.try_send("first"), Ok(()));
    /// assert_eq!(sender.try_send("second"), Err(TrySendError::Full("second")));
    /// ```
    ///
    /// # Errors
    /// The value, if there is no room for it or the channel is closed.
    #[inline]
    pub fn try_send(&self, value: T) -> Result<(), TrySendError<T>> {
        self.shared.try_send(value)
    }

    /// Sends a value, but waits no longer than `timeout`. A zero timeout acts like
    /// [`try_send`](Self::try_send). A timeout that overflows the clock never expires.
    ///
    /// ```
    /// use std::time::Duration;
    ///
    /// let (sender, _receiver) = bisim::channel::rendezvous();
    /// let error = sender.send_timeout("job", Duration::from_millis(1)).unwrap_err();
    /// // No thread received the value, so the caller has it again.
    /// assert_eq!(error.into_inner(), "job");
    /// ```
    ///
    /// # Errors
    /// The value, if there was no room for it in time or the channel is closed.
    pub fn send_timeout(&self, value: T, timeout: Duration) -> Result<(), SendTimeoutError<T>> {
        if !timeout.is_zero() {
            return self.shared.send_or_wait(value, Some(timeout));
        }
        self.try_send(value).map_err(|error| match error {
            TrySendError::Full(value) => SendTimeoutError::Timeout(value),
            TrySendError::Closed(value) => SendTimeoutError::Closed(value),
        })
    }

    /// Closes the channel, for all its senders and receivers: no more values can be sent, and those
    /// in the buffer can still be received. Sends that wait get their values back. Returns whether
    /// the channel was open; to close it again changes nothing.
    ///
    /// ```
    /// let (sender, receiver) = bisim::channel::bounded(2);
    /// sender.send(1).unwrap();
    /// sender.close();
    /// assert!(sender.send(2).is_err());
    /// assert_eq!(receiver.iter().collect::<Vec<_>>(), [1]);
    /// ```
    pub fn close(&self) -> bool {
        self.shared.close()
    }

    /// Returns whether the channel is closed.
    pub fn is_closed(&self) -> bool {
        self.shared.lock().is_closed()
    }

    /// The number of values in the channel's buffer.
    pub fn len(&self) -> usize {
        self.shared.lock().len()
    }

    /// Returns whether the channel's buffer is empty.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// The most values in the channel's buffer: 0 for a rendezvous channel, `None` for an
    /// unbounded one.
    pub fn capacity(&self) -> Option<usize> {
        self.shared.lock().capacity()
    }

    /// A handle of the same channel that does not keep it open. A thread that sends to itself keeps
    /// one: with a sender of its own it would wait for ever.
    ///
    /// ```
    /// let (sender, receiver) = bisim::channel::unbounded();
    /// let weak = sender.downgrade();
    /// weak.upgrade().unwrap().send("retry").unwrap();
    ///
    /// drop(sender);
    /// assert!(receiver.is_closed());
    /// assert!(weak.upgrade().is_none());
    /// ```
    pub fn downgrade(&self) -> WeakSender<T> {
        WeakSender::new(&self.shared)
    }
}

impl<T> Clone for Sender<T> {
    fn clone(&self) -> Self {
        self.shared.lock().senders.handles += 1;
        Self { shared: Arc::clone(&self.shared) }
    }
}

impl<T> Drop for Sender<T> {
    fn drop(&mut self) {
        self.shared.drop_handle(Side::Send);
    }
}

impl<T> fmt::Debug for Sender<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Sender { .. }")
    }
}
