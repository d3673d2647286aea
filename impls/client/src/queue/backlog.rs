//! The way to the dispatcher that the workers of one queue and one connection share.

use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};

use bisim::store::Bytes;
use tokio::sync::mpsc::{UnboundedSender, WeakUnboundedSender, unbounded_channel};
use tokio::sync::oneshot;

use super::dispatcher::Dispatcher;
use super::layout::Layout;
use crate::{Error, Etcd};

/// The dispatchers of a connection, by the name of their queue. Each ends with its last worker.
#[derive(Debug, Default)]
pub(crate) struct Backlogs(Mutex<BTreeMap<String, WeakUnboundedSender<Message>>>);

/// A worker's handle of its dispatcher.
#[derive(Clone)]
pub(super) struct Backlog(UnboundedSender<Message>);

pub(super) enum Message {
    Wanted(Waiter),
    Returned(Bytes, Verdict),
}

/// A worker that waits for a candidate.
pub(super) struct Waiter {
    pub(super) answer: oneshot::Sender<Result<Candidate, Error>>,
    backlog: Backlog,
}

/// A task that is probably free. No other worker of the connection gets it until this is dropped.
pub(super) struct Candidate {
    pub(super) id: Bytes,
    verdict: Verdict,
    backlog: Backlog,
}

/// What a worker has found out about its candidate.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Verdict {
    Untried,
    Claimed,
    /// Another worker has claimed it.
    Beaten,
    Ended,
    /// It has had all its attempts, and is too large for a dead letter.
    Oversized,
}

impl Backlog {
    pub(super) fn of(etcd: &Etcd, layout: &Layout) -> Self {
        let mut all = etcd.shared.backlogs.0.lock().unwrap_or_else(PoisonError::into_inner);
        let running = all.get(&layout.name).and_then(WeakUnboundedSender::upgrade);
        Self(running.filter(|sender| !sender.is_closed()).unwrap_or_else(|| {
            let (sender, inbox) = unbounded_channel();
            all.retain(|_, other| other.strong_count() > 0);
            all.insert(layout.name.clone(), sender.downgrade());
            tokio::spawn(Dispatcher::new(etcd.clone(), layout.clone()).run(inbox));
            sender
        }))
    }

    /// Waits for a candidate. It is cancel safe.
    pub(super) async fn next(&self) -> Result<Candidate, Error> {
        let (answer, candidate) = oneshot::channel();
        let waiter = Waiter { answer, backlog: self.clone() };
        self.0.send(Message::Wanted(waiter)).map_err(|_| Error::Lost)?;
        candidate.await.unwrap_or(Err(Error::Lost))
    }
}

impl Waiter {
    pub(super) fn offer(self, id: Bytes) {
        let candidate = Candidate { id, verdict: Verdict::Untried, backlog: self.backlog };
        // If the worker has gone, the candidate returns by itself.
        let _sent = self.answer.send(Ok(candidate));
    }
}

impl Candidate {
    pub(super) fn report(mut self, verdict: Verdict) {
        self.verdict = verdict;
    }
}

impl Drop for Candidate {
    fn drop(&mut self) {
        // The runtime may be shutting down.
        let _sent = self.backlog.0.send(Message::Returned(self.id.clone(), self.verdict));
    }
}
