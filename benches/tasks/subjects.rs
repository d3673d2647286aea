//! The runtimes and channels in Rust, behind one trait.

use std::sync::LazyLock;
use std::time::Duration;

use bisim::{channel, task};
use tokio::runtime::{Builder, Runtime};
use tokio::sync::mpsc;

/// A runtime, and a channel of values of any type.
pub(crate) trait Subject: 'static {
    type Sender<T: Send + 'static>: Clone + Send + Sync;
    type Receiver<T: Send + 'static>: Send;

    /// Whether the channel can have capacity 0, and several receivers.
    const IS_LIKE_GO: bool = true;

    /// Starts a task. Dropping the result detaches it.
    fn spawn(task: impl Future<Output = u64> + Send + 'static) -> impl Future<Output = u64> + Send {
        static RUNTIME: LazyLock<Runtime> = LazyLock::new(|| {
            Builder::new_multi_thread().enable_time().build().expect("threads can start")
        });
        let handle = RUNTIME.spawn(task);
        async { handle.await.expect("no load panics") }
    }

    fn channel<T: Send + 'static>(capacity: usize) -> (Self::Sender<T>, Self::Receiver<T>);

    fn share(receiver: &Self::Receiver<u64>) -> Self::Receiver<u64>;

    /// Returns whether the value was sent.
    fn send<T: Send + 'static>(to: &Self::Sender<T>, value: T)
    -> impl Future<Output = bool> + Send;

    fn recv<T: Send + 'static>(
        from: &mut Self::Receiver<T>,
    ) -> impl Future<Output = Option<T>> + Send;

    fn recv_either(
        first: &mut Self::Receiver<u64>,
        second: &mut Self::Receiver<u64>,
    ) -> impl Future<Output = Option<u64>> + Send {
        async {
            tokio::select! {
                value = Self::recv(first) => value,
                value = Self::recv(second) => value,
            }
        }
    }

    fn recv_within(
        from: &mut Self::Receiver<u64>,
        timeout: Duration,
    ) -> impl Future<Output = Option<u64>> + Send {
        async move { tokio::time::timeout(timeout, Self::recv(from)).await.ok()? }
    }
}

pub(crate) struct Bisim;

impl Subject for Bisim {
    type Sender<T: Send + 'static> = channel::Sender<T>;
    type Receiver<T: Send + 'static> = channel::Receiver<T>;

    fn spawn(task: impl Future<Output = u64> + Send + 'static) -> impl Future<Output = u64> + Send {
        let handle = task::spawn(task);
        async { handle.await.expect("no load panics") }
    }

    fn channel<T: Send + 'static>(capacity: usize) -> (Self::Sender<T>, Self::Receiver<T>) {
        channel::bounded(capacity)
    }

    fn share(receiver: &Self::Receiver<u64>) -> Self::Receiver<u64> {
        receiver.clone()
    }

    async fn send<T: Send + 'static>(to: &Self::Sender<T>, value: T) -> bool {
        to.send_async(value).await.is_ok()
    }

    async fn recv<T: Send + 'static>(from: &mut Self::Receiver<T>) -> Option<T> {
        from.recv_async().await.ok()
    }

    async fn recv_either(
        first: &mut Self::Receiver<u64>,
        second: &mut Self::Receiver<u64>,
    ) -> Option<u64> {
        bisim::select! {
            recv(first) -> value => value.ok(),
            recv(second) -> value => value.ok(),
        }
    }

    async fn recv_within(from: &mut Self::Receiver<u64>, timeout: Duration) -> Option<u64> {
        bisim::select! {
            recv(from) -> value => value.ok(),
            recv(task::after(timeout)) => None,
        }
    }
}

pub(crate) struct Tokio;

impl Subject for Tokio {
    type Sender<T: Send + 'static> = mpsc::Sender<T>;
    type Receiver<T: Send + 'static> = mpsc::Receiver<T>;

    const IS_LIKE_GO: bool = false;

    fn channel<T: Send + 'static>(capacity: usize) -> (Self::Sender<T>, Self::Receiver<T>) {
        mpsc::channel(capacity)
    }

    fn share(_: &Self::Receiver<u64>) -> Self::Receiver<u64> {
        unreachable!("the load is skipped, because the channel has one receiver")
    }

    async fn send<T: Send + 'static>(to: &Self::Sender<T>, value: T) -> bool {
        to.send(value).await.is_ok()
    }

    async fn recv<T: Send + 'static>(from: &mut Self::Receiver<T>) -> Option<T> {
        from.recv().await
    }
}

/// kanal's channel on tokio. A dropped receive may lose a value, which no load here notices.
pub(crate) struct Kanal;

impl Subject for Kanal {
    type Sender<T: Send + 'static> = kanal::AsyncSender<T>;
    type Receiver<T: Send + 'static> = kanal::AsyncReceiver<T>;

    fn channel<T: Send + 'static>(capacity: usize) -> (Self::Sender<T>, Self::Receiver<T>) {
        kanal::bounded_async(capacity)
    }

    fn share(receiver: &Self::Receiver<u64>) -> Self::Receiver<u64> {
        receiver.clone()
    }

    async fn send<T: Send + 'static>(to: &Self::Sender<T>, value: T) -> bool {
        to.send(value).await.is_ok()
    }

    async fn recv<T: Send + 'static>(from: &mut Self::Receiver<T>) -> Option<T> {
        from.recv().await.ok()
    }
}
