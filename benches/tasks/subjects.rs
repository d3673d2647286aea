//! The runtimes and channels in Rust, behind one trait.

use std::sync::LazyLock;
use std::time::Duration;

use bisim::{channel, task};
use crossfire::mpmc;
use tokio::runtime::{Builder, Runtime};
use tokio::sync::{Notify, mpsc};

/// A type that every channel can carry.
pub(crate) trait Value: Send + Unpin + 'static {}

impl<T: Send + Unpin + 'static> Value for T {}

/// A runtime, and a channel of values of any type.
pub(crate) trait Subject: 'static {
    type Sender<T: Value>: Value + Clone + Sync;
    type Receiver<T: Value>: Send;

    const HAS_RENDEZVOUS: bool = true;
    const CAN_SHARE_RECEIVER: bool = true;
    /// Whether the subject is more than a channel on another subject's runtime.
    const HAS_TIMERS: bool = true;

    /// Starts a task. Dropping the result detaches it.
    fn spawn(task: impl Future<Output = u64> + Send + 'static) -> impl Future<Output = u64> + Send {
        static RUNTIME: LazyLock<Runtime> = LazyLock::new(|| {
            Builder::new_multi_thread().enable_time().build().expect("threads can start")
        });
        let handle = RUNTIME.spawn(task);
        async { handle.await.expect("no load panics") }
    }

    fn channel<T: Value>(capacity: usize) -> (Self::Sender<T>, Self::Receiver<T>);

    fn share<T: Value>(receiver: &Self::Receiver<T>) -> Self::Receiver<T>;

    /// Returns whether the value was sent.
    fn send<T: Value>(to: &Self::Sender<T>, value: T) -> impl Future<Output = bool> + Send;

    fn recv<T: Value>(from: &mut Self::Receiver<T>) -> impl Future<Output = Option<T>> + Send;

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

    /// Like `recv_within`, but also waits for a `done` signal that all tasks share.
    fn recv_unless_done(
        from: &mut Self::Receiver<u64>,
        timeout: Duration,
    ) -> impl Future<Output = Option<u64>> + Send {
        static DONE: Notify = Notify::const_new();
        async move {
            tokio::select! {
                value = Self::recv(from) => value,
                () = DONE.notified() => None,
                () = tokio::time::sleep(timeout) => None,
            }
        }
    }

    fn sleep(delay: Duration) -> impl Future<Output = ()> + Send {
        tokio::time::sleep(delay)
    }
}

pub(crate) struct Bisim;

impl Subject for Bisim {
    type Sender<T: Value> = channel::Sender<T>;
    type Receiver<T: Value> = channel::Receiver<T>;

    fn spawn(task: impl Future<Output = u64> + Send + 'static) -> impl Future<Output = u64> + Send {
        let handle = task::spawn(task);
        async { handle.await.expect("no load panics") }
    }

    fn channel<T: Value>(capacity: usize) -> (Self::Sender<T>, Self::Receiver<T>) {
        channel::bounded(capacity)
    }

    fn share<T: Value>(receiver: &Self::Receiver<T>) -> Self::Receiver<T> {
        receiver.clone()
    }

    async fn send<T: Value>(to: &Self::Sender<T>, value: T) -> bool {
        to.send_async(value).await.is_ok()
    }

    async fn recv<T: Value>(from: &mut Self::Receiver<T>) -> Option<T> {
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

    async fn recv_unless_done(from: &mut Self::Receiver<u64>, timeout: Duration) -> Option<u64> {
        static DONE: LazyLock<(channel::Sender<()>, channel::Receiver<()>)> =
            LazyLock::new(channel::rendezvous);
        bisim::select! {
            recv(from) -> value => value.ok(),
            recv(DONE.1) => None,
            recv(task::after(timeout)) => None,
        }
    }

    fn sleep(delay: Duration) -> impl Future<Output = ()> + Send {
        task::sleep(delay)
    }
}

pub(crate) struct Tokio;

impl Subject for Tokio {
    type Sender<T: Value> = mpsc::Sender<T>;
    type Receiver<T: Value> = mpsc::Receiver<T>;

    const HAS_RENDEZVOUS: bool = false;
    const CAN_SHARE_RECEIVER: bool = false;

    fn channel<T: Value>(capacity: usize) -> (Self::Sender<T>, Self::Receiver<T>) {
        mpsc::channel(capacity)
    }

    fn share<T: Value>(_: &Self::Receiver<T>) -> Self::Receiver<T> {
        unreachable!("the load is skipped, because the channel has one receiver")
    }

    async fn send<T: Value>(to: &Self::Sender<T>, value: T) -> bool {
        to.send(value).await.is_ok()
    }

    async fn recv<T: Value>(from: &mut Self::Receiver<T>) -> Option<T> {
        from.recv().await
    }
}

/// kanal's channel on tokio. A dropped receive may lose a value, which no load here notices.
pub(crate) struct Kanal;

impl Subject for Kanal {
    type Sender<T: Value> = kanal::AsyncSender<T>;
    type Receiver<T: Value> = kanal::AsyncReceiver<T>;

    const HAS_TIMERS: bool = false;

    fn channel<T: Value>(capacity: usize) -> (Self::Sender<T>, Self::Receiver<T>) {
        kanal::bounded_async(capacity)
    }

    fn share<T: Value>(receiver: &Self::Receiver<T>) -> Self::Receiver<T> {
        receiver.clone()
    }

    async fn send<T: Value>(to: &Self::Sender<T>, value: T) -> bool {
        to.send(value).await.is_ok()
    }

    async fn recv<T: Value>(from: &mut Self::Receiver<T>) -> Option<T> {
        from.recv().await.ok()
    }
}

/// crossfire's channel for several senders and receivers, on tokio.
pub(crate) struct Crossfire;

impl Subject for Crossfire {
    type Sender<T: Value> = crossfire::MAsyncTx<mpmc::Array<T>>;
    type Receiver<T: Value> = crossfire::MAsyncRx<mpmc::Array<T>>;

    const HAS_RENDEZVOUS: bool = false;
    const HAS_TIMERS: bool = false;

    fn channel<T: Value>(capacity: usize) -> (Self::Sender<T>, Self::Receiver<T>) {
        mpmc::bounded_async(capacity)
    }

    fn share<T: Value>(receiver: &Self::Receiver<T>) -> Self::Receiver<T> {
        receiver.clone()
    }

    async fn send<T: Value>(to: &Self::Sender<T>, value: T) -> bool {
        to.send(value).await.is_ok()
    }

    async fn recv<T: Value>(from: &mut Self::Receiver<T>) -> Option<T> {
        from.recv().await.ok()
    }
}
