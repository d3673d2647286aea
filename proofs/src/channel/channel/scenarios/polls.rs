//! The ways in which a scenario polls and drops a future.

use std::future::poll_fn;
use std::pin::Pin;
use std::task::{Context, Poll, Waker};

use serde::{Deserialize, Serialize};

/// The fate of a call's future, if it has to wait.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Polls {
    /// It is polled until it returns. Its first poll has another waker than the later ones.
    Awaited,
    /// It is dropped after its first poll.
    Dropped,
    /// It is dropped instead of being polled when it is woken.
    DroppedAtWakeUp,
    /// It is dropped when it is woken for the second time, and so holds a reservation.
    DroppedAtSecondWakeUp,
}

impl Polls {
    /// All fates.
    pub const ALL: [Self; 4] =
        [Self::Awaited, Self::Dropped, Self::DroppedAtWakeUp, Self::DroppedAtSecondWakeUp];

    /// Returns a future that polls `future` in this way. It gives `None` if that is to be dropped.
    pub fn of<F: Future + Unpin>(self, future: &mut F) -> impl Future<Output = Option<F::Output>> {
        let mut wake_ups = 0;
        poll_fn(move |context| {
            let mut poll = |context: &mut Context<'_>| Pin::new(&mut *future).poll(context);
            let polled = match (self, wake_ups) {
                (Self::DroppedAtWakeUp, 1) | (Self::DroppedAtSecondWakeUp, 2) => {
                    return Poll::Ready(None);
                }
                (Self::Awaited, 0) => match poll(&mut Context::from_waker(Waker::noop())) {
                    Poll::Pending => poll(context),
                    ready => ready,
                },
                _ => poll(context),
            };
            wake_ups += 1;
            match polled {
                Poll::Pending if self == Self::Dropped => Poll::Ready(None),
                polled => polled.map(Some),
            }
        })
    }
}
