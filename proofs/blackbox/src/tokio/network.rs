//! Calls between async servers, as pairs of messages.

use std::collections::BTreeMap;
use std::fmt::{self, Debug};
use std::io::{self, ErrorKind};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use tokio::sync::oneshot;
use tokio::time;

use super::AsyncServer;
use crate::Outbox;

/// A server's handle to the simulated network. It is cheap to clone.
pub struct Network<S: AsyncServer> {
    id: usize,
    servers: usize,
    state: Arc<Mutex<State<S>>>,
}

struct State<S: AsyncServer> {
    /// The id of the latest call. It survives restarts, so an old response completes no new call.
    last_call: u64,
    /// The calls without a response, by peer and id. The caller may have stopped waiting.
    pending: BTreeMap<(usize, u64), oneshot::Sender<S::Response>>,
    /// The messages since the last flush, each with its receiver.
    outgoing: Vec<(usize, Message<S>)>,
}

pub(super) enum Message<S: AsyncServer> {
    /// A request, with the id of its call unless the sender expects no response.
    Request(Option<u64>, S::Request),
    /// The response to a call. All copies share one value, and the first to arrive takes it.
    Response(u64, Arc<Mutex<Option<S::Response>>>),
}

impl<S: AsyncServer> Network<S> {
    /// Returns the id of this server. Ids count from 0.
    pub fn id(&self) -> usize {
        self.id
    }

    /// Returns the number of servers in the cluster, including this one.
    pub fn servers(&self) -> usize {
        self.servers
    }

    /// Sends `request` to [`AsyncServer::handle`] of the server `to`, and returns its response.
    ///
    /// # Errors
    /// Fails with [`ErrorKind::TimedOut`] after [`AsyncServer::CALL_TIMEOUT`], and with
    /// [`ErrorKind::ConnectionReset`] if an [ordered link](crate::Test::ordered_links) breaks. The
    /// peer may still handle the request, or may have done so.
    pub async fn call(&self, to: usize, request: S::Request) -> io::Result<S::Response> {
        let (sender, receiver) = oneshot::channel();
        {
            let state = &mut *lock(&self.state);
            state.last_call += 1;
            state.pending.insert((to, state.last_call), sender);
            state.outgoing.push((to, Message::Request(Some(state.last_call), request)));
        }
        let response = time::timeout(S::CALL_TIMEOUT, receiver).await?;
        response.map_err(|_| ErrorKind::ConnectionReset.into())
    }

    /// Sends `request` to [`AsyncServer::handle`] of the server `to`, and discards any response.
    pub fn send(&self, to: usize, request: S::Request) {
        lock(&self.state).outgoing.push((to, Message::Request(None, request)));
    }

    pub(super) fn new(id: usize, servers: usize) -> Self {
        let state = State { last_call: 0, pending: BTreeMap::new(), outgoing: Vec::new() };
        Self { id, servers, state: Arc::new(Mutex::new(state)) }
    }

    /// Returns the handle for the server's next start, which shares nothing with this one.
    pub(super) fn restarted(&self) -> Self {
        let next = Self::new(self.id, self.servers);
        lock(&next.state).last_call = lock(&self.state).last_call;
        next
    }

    pub(super) fn respond(&self, to: usize, call: u64, response: S::Response) {
        let message = Message::Response(call, Arc::new(Mutex::new(Some(response))));
        lock(&self.state).outgoing.push((to, message));
    }

    /// Passes a response to its caller, unless the call has ended.
    pub(super) fn complete(&self, peer: usize, call: u64, response: &Mutex<Option<S::Response>>) {
        let caller = lock(&self.state).pending.remove(&(peer, call));
        if let Some((caller, response)) = caller.zip(lock(response).take()) {
            _ = caller.send(response);
        }
    }

    /// Fails the pending calls to `peer`, and discards the messages that have yet to leave for it.
    pub(super) fn reset(&self, peer: usize) {
        let mut state = lock(&self.state);
        state.pending.retain(|&(to, _), _| to != peer);
        state.outgoing.retain(|&(to, _)| to != peer);
    }

    pub(super) fn flush(&self, out: &mut Outbox<Message<S>>) {
        lock(&self.state).outgoing.drain(..).for_each(|(to, message)| out.send(to, message));
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl<S: AsyncServer> Clone for Network<S> {
    fn clone(&self) -> Self {
        Self { state: Arc::clone(&self.state), ..*self }
    }
}

impl<S: AsyncServer> Debug for Network<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Network").field("id", &self.id).finish_non_exhaustive()
    }
}

impl<S: AsyncServer> Clone for Message<S> {
    fn clone(&self) -> Self {
        match self {
            Self::Request(call, request) => Self::Request(*call, request.clone()),
            Self::Response(call, response) => Self::Response(*call, Arc::clone(response)),
        }
    }
}

impl<S: AsyncServer> Debug for Message<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Request(_, request) => request.fmt(f),
            Self::Response(_, response) => match &*lock(response) {
                Some(response) => write!(f, "the response {response:?}"),
                None => f.write_str("a duplicate response, which is ignored"),
            },
        }
    }
}
