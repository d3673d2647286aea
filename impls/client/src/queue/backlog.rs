//! The way to the dispatcher that the workers of one queue and one connection share.

use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};

use tokio::sync::mpsc::{UnboundedSender, WeakUnboundedSender, unbounded_channel};
use tokio::sync::oneshot;

use super::Queue;
use super::batch::Entry;
use super::dispatcher::Dispatcher;
use crate::Error;

/// The dispatchers of a connection, by the name of their queue. Each ends with its last worker.
#[derive(Debug, Default)]
pub(crate) struct Backlogs(Mutex<BTreeMap<String, WeakUnboundedSender<Message>>>);

/// A worker's handle of its dispatcher.
#[derive(Clone)]
pub(super) struct Backlog(UnboundedSender<Message>);

pub(super) enum Message {
    Wanted(Waiter),
    Returned(Vec<u8>, Verdict),
}

/// A worker that waits for a candidate.
pub(super) struct Waiter {
    pub(super) answer: oneshot::Sender<Result<Candidate, Error>>,
    backlog: Backlog,
}

/// A task that is probably free. Without a verdict, it goes to another worker when dropped.
pub(super) struct Candidate {
    pub(super) entry: Entry,
    verdict: Verdict,
    backlog: Backlog,
}

/// What a worker has found out about its candidate.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Verdict {
    Untried,
    /// The worker has claimed or buried it.
    Taken,
    /// Another worker has claimed it, or it has ended.
    Missed,
    /// It has had all its attempts, and is too large for a dead letter.
    Oversized,
}

impl Backlog {
    pub(super) fn of(queue: &Queue) -> Self {
        let Queue { etcd, layout, .. } = queue;
        let mut all = etcd.shared.backlogs.0.lock().unwrap_or_else(PoisonError::into_inner);
        let running = all.get(&layout.name).and_then(WeakUnboundedSender::upgrade);
        Self(running.filter(|sender| !sender.is_closed()).unwrap_or_else(|| {
            let (sender, inbox) = unbounded_channel();
            all.retain(|_, other| other.strong_count() > 0);
            all.insert(layout.name.clone(), sender.downgrade());
            tokio::spawn(Dispatcher::new(queue.clone()).run(inbox));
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
    pub(super) fn offer(self, entry: Entry) {
        let candidate = Candidate { entry, verdict: Verdict::Untried, backlog: self.backlog };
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
        let _sent = self.backlog.0.send(Message::Returned(self.entry.id.clone(), self.verdict));
    }
}
