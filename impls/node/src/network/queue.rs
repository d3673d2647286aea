//! A queue of messages with a bound in bytes.

use std::sync::Arc;

use bytes::Bytes;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc};
use tokio_stream::wrappers::UnboundedReceiverStream;
use tokio_stream::{Stream, StreamExt as _};

/// The size of a message in a queue, besides its bytes.
const OVERHEAD: usize = 128;

/// The sending end. The queue ends when all senders are gone.
pub(crate) struct Sender<T = Bytes> {
    items: mpsc::UnboundedSender<(T, OwnedSemaphorePermit)>,
    room: Arc<Semaphore>,
}

pub(crate) struct Receiver<T = Bytes>(mpsc::UnboundedReceiver<(T, OwnedSemaphorePermit)>);

pub(crate) fn queue<T>(bytes: usize) -> (Sender<T>, Receiver<T>) {
    let (items, receiver) = mpsc::unbounded_channel();
    (Sender { items, room: Arc::new(Semaphore::new(bytes)) }, Receiver(receiver))
}

fn permits(bytes: usize) -> u32 {
    u32::try_from(bytes + OVERHEAD).unwrap_or(u32::MAX)
}

impl<T> Clone for Sender<T> {
    fn clone(&self) -> Self {
        Self { items: self.items.clone(), room: Arc::clone(&self.room) }
    }
}

impl<T> Sender<T> {
    /// Waits for room, and appends an item. Returns false if the receiver is gone.
    pub(crate) async fn send(&self, bytes: usize, item: T) -> bool {
        let permit = Arc::clone(&self.room).acquire_many_owned(permits(bytes)).await;
        permit.is_ok_and(|permit| self.items.send((item, permit)).is_ok())
    }

    pub(crate) fn is_same(&self, other: &Self) -> bool {
        self.items.same_channel(&other.items)
    }
}

impl Sender {
    /// Appends a message if there is room, and returns whether it did.
    pub(crate) fn offer(&self, message: Bytes) -> bool {
        let permit = Arc::clone(&self.room).try_acquire_many_owned(permits(message.len()));
        permit.is_ok_and(|permit| self.items.send((message, permit)).is_ok())
    }
}

impl<T> Receiver<T> {
    pub(crate) async fn next(&mut self) -> Option<T> {
        self.0.recv().await.map(|(item, _)| item)
    }

    pub(crate) fn try_next(&mut self) -> Option<T> {
        self.0.try_recv().ok().map(|(item, _)| item)
    }

    pub(crate) fn into_stream(self) -> impl Stream<Item = T> {
        UnboundedReceiverStream::new(self.0).map(|(item, _)| item)
    }
}
