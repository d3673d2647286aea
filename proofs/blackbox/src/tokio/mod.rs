#![doc = include_str!("README.md")]

mod network;
mod tasks;
mod bridge;
#[cfg(test)]
mod tests;

use std::fmt::Debug;
use std::time::Duration;

use crate::{Failure, Property, Summary, Test, View};
use bridge::Bridge;
pub use network::Network;

/// One server of a replicated log that runs on tokio. Implement this trait as an adapter for your
/// code, and pass it to [`Test::check_async`].
///
/// Each request, command and read runs in a task of its own, and may wait for any length of time.
#[expect(async_fn_in_trait, reason = "a server runs on one thread, so no future needs `Send`")]
pub trait AsyncServer: Sized + 'static {
    /// A request to a peer. The network may duplicate it. If your type is not `Clone`, send it in
    /// its encoded form.
    type Request: Clone + Debug;
    /// A peer's response to a request.
    type Response: Debug;
    /// The state that survives a crash. The default value is an empty disk.
    type Disk: Default;

    /// The virtual time of one tick: about a tenth of an election timeout, and at least 1 ms.
    const TICK: Duration;
    /// The virtual time after which [`Network::call`] fails, by default 100 ticks.
    const CALL_TIMEOUT: Duration = Self::TICK.saturating_mul(100);

    /// Starts the server from `disk`, at first and after each crash.
    ///
    /// Random choices should come from `seed`, which differs for each start. No message arrives
    /// before this function returns, so spawn a task for any work that needs a peer.
    async fn start(network: Network<Self>, disk: Self::Disk, seed: u64) -> Self;

    /// Handles a request from the server `from`. Returns the response, or `None` to send none.
    async fn handle(&self, from: usize, request: Self::Request) -> Option<Self::Response>;

    /// Handles a client's command, like [`Server::propose`](crate::Server::propose), and returns
    /// the reply to the client.
    async fn propose(&self, command: u64) -> Reply;

    /// Handles a linearizable read. Returns the last applied command, not counting no-ops, or 0 if
    /// there is none. Returns `None` if the read fails, as the default implementation does.
    ///
    /// The tests call this only after [`Test::reads`], and also on servers that do not lead.
    async fn read(&self) -> Option<u64> {
        None
    }

    /// Notifies the server that its [ordered link](Test::ordered_links) to `peer` has broken. The
    /// calls to that peer have already failed. The default implementation does nothing.
    async fn reconnect(&self, peer: usize) {
        let _ = peer;
    }

    /// Returns the state that would survive a crash now. Must not wait for a timer or a peer.
    ///
    /// The tests then drop the server and its tasks. If a destructor writes to the store, return a
    /// copy of the data instead of a shared handle, because a real crash runs no destructor.
    async fn disk(&self) -> Self::Disk;

    /// Returns the part of the server's state that the tests check. It may wait for another task,
    /// but not for a timer or a peer.
    async fn view(&self) -> View;
}

/// A server's reply to a client's command.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Reply {
    /// The command is committed.
    Acknowledged,
    /// The command will never be committed, unless the client retries it.
    Refused,
    /// The command may or may not be committed, as after a timeout or a change of leader.
    Unknown,
}

impl Test {
    /// Runs the test on clusters of the async server `S`, and prints a summary if it passes.
    ///
    /// # Panics
    /// Panics with the report of the [`Failure`] if [`run_async`](Self::run_async) returns one.
    #[track_caller]
    pub fn check_async<S: AsyncServer>(&self) {
        self.clone().skip(Property::Determinism).check::<Bridge<S>>();
    }

    /// Runs the test on clusters of the async server `S`, like [`run`](Self::run), but without
    /// [`Property::Determinism`]. It creates its own runtimes, and blocks until the test ends.
    ///
    /// # Errors
    /// Fails as `run` does, and if `start`, `disk` or `view` waits although it must not.
    pub fn run_async<S: AsyncServer>(&self) -> Result<Summary, Failure> {
        self.clone().skip(Property::Determinism).run::<Bridge<S>>()
    }
}
