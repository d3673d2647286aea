//! The trait that connects a server to the tests.

use std::fmt::{self, Debug};

use crate::View;

/// One server of the replicated log under test. Implement this trait as an adapter for your code.
///
/// The tests simulate the network and the clock, and make one call at a time. A server should be
/// deterministic: the same calls must lead to the same messages and views. A call that saves state
/// must do so before it returns.
pub trait Server: Sized + 'static {
    /// A message between servers. The tests only copy, deliver and print it.
    type Message: Clone + Debug;

    /// Creates the server `id` of a cluster of `servers`, with an empty disk. Ids count from 0.
    ///
    /// All random choices, such as election timeouts, must come from `seed`. Each server gets a
    /// different one.
    fn new(id: usize, servers: usize, seed: u64) -> Self;

    /// Advances the server's clock by one tick. The tests run fastest if an election timeout lasts
    /// 10 to 30 ticks.
    fn tick(&mut self, out: &mut Outbox<Self::Message>);

    /// Handles a message from the server with the id `from`, and sends any responses through `out`.
    fn receive(&mut self, from: usize, message: Self::Message, out: &mut Outbox<Self::Message>);

    /// Handles a client's command, which is never 0. The server may drop it.
    ///
    /// The tests call this only while [`view`](Self::view) reports that the server is the leader.
    /// To have replies checked, call [`Outbox::acknowledge`] or [`Outbox::refuse`], now or later.
    fn propose(&mut self, command: u64, out: &mut Outbox<Self::Message>);

    /// Simulates a crash and a restart: the server must discard all state that is not durable.
    ///
    /// The tests never call this after [`Test::no_disk`](crate::Test::no_disk).
    fn restart(&mut self, out: &mut Outbox<Self::Message>);

    /// Notifies the server that its link to `peer` has broken and lost the messages in flight.
    /// Later messages use a new link. The default implementation does nothing.
    ///
    /// The tests call this only after [`Test::ordered_links`](crate::Test::ordered_links). They
    /// call it at both ends, before anything arrives over the new link.
    fn reconnect(&mut self, peer: usize, out: &mut Outbox<Self::Message>) {
        let _ = (peer, out);
    }

    /// Handles a client's linearizable read, whose unique number is `read`. The server may pass the
    /// result to [`Outbox::answer`], now or later. The default implementation drops the read.
    ///
    /// The tests call this only after [`Test::reads`](crate::Test::reads), and also on servers that
    /// do not lead.
    fn begin_read(&mut self, read: u64, out: &mut Outbox<Self::Message>) {
        let _ = (read, out);
    }

    /// Returns the part of the server's state that the tests check.
    fn view(&self) -> View;
}

/// A reply of a server to a client.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Reply {
    Acknowledge(u64),
    Refuse(u64),
    Answer { read: u64, command: u64 },
}

/// Writes the predicate of a sentence about the server.
impl fmt::Display for Reply {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Acknowledge(command) => write!(f, "acknowledges c{command}"),
            Self::Refuse(command) => write!(f, "refuses c{command}"),
            Self::Answer { read, command: 0 } => write!(f, "answers read {read} with no command"),
            Self::Answer { read, command } => write!(f, "answers read {read} with c{command}"),
        }
    }
}

/// The messages and the replies to clients that a server sends during one call.
#[derive(Debug)]
pub struct Outbox<M> {
    servers: usize,
    /// Each receiver, which is below `servers`, with its message. `None` closes the link.
    pub(crate) items: Vec<(usize, Option<M>)>,
    pub(crate) replies: Vec<Reply>,
}

impl<M> Outbox<M> {
    pub(crate) fn new(servers: usize) -> Self {
        Self { servers, items: Vec::new(), replies: Vec::new() }
    }

    /// Sends `message` to the server with the id `to`. A message to the sender itself arrives
    /// exactly once, right after the current [`Server`] method returns.
    ///
    /// # Panics
    /// If there is no server `to`.
    #[track_caller]
    pub fn send(&mut self, to: usize, message: M) {
        self.push(to, Some(message));
    }

    /// Breaks the [ordered link](crate::Test::ordered_links) to `peer`. The tests then call
    /// [`Server::reconnect`] on `peer`, but not on this server. Does nothing without ordered links.
    ///
    /// # Panics
    /// If there is no server `peer`.
    #[track_caller]
    pub fn disconnect(&mut self, peer: usize) {
        self.push(peer, None);
    }

    /// Tells the client that `command` is committed. Does nothing for the no-op 0.
    pub fn acknowledge(&mut self, command: u64) {
        self.replies.push(Reply::Acknowledge(command));
    }

    /// Tells the client that `command` will never be committed, unless the client retries it.
    ///
    /// Do not call this if the outcome is unknown, as after a timeout or a loss of leadership.
    pub fn refuse(&mut self, command: u64) {
        self.replies.push(Reply::Refuse(command));
    }

    /// Returns the result of a [read](Server::begin_read) to its client. `command` is the last
    /// command that the state machine has applied, not counting no-ops, or 0 if there is none.
    pub fn answer(&mut self, read: u64, command: u64) {
        self.replies.push(Reply::Answer { read, command });
    }

    #[track_caller]
    fn push(&mut self, to: usize, item: Option<M>) {
        let last = self.servers - 1;
        assert!(to <= last, "there is no server {to} to send to: the ids are 0 to {last}");
        self.items.push((to, item));
    }
}
