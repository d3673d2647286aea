//! Sends responses to clients, and queues work until a client's connection has room.
//!
//! A slow reader's responses wait, up to a memory limit, because dropping them would only make the
//! client retry.

use std::collections::{BTreeMap, VecDeque};
use std::ops::Bound::{Excluded, Unbounded};
use std::time::{Duration, Instant};

use bytes::Bytes;
use tokio::sync::OwnedSemaphorePermit;

use crate::network::wire::{self, Answer, Note};
use crate::network::{Budget, Outbox};

/// The number of bytes in a connection's send queue at which its large responses, queries and
/// backups must wait. Below this number, the queue has room for a response of the maximum size.
const ROOM: usize = 2 << 20;
/// The size in bytes up to which a response is sent without waiting for room in the queue.
const SMALL: usize = 1 << 10;
/// The maximum total size in bytes of the responses that wait for room in a send queue.
const WAITING_BYTES: usize = 96 << 20;

/// The sender of a request: a client's or forwarding member's connection, and the request number.
pub(super) struct Caller {
    pub(super) connection: Outbox,
    pub(super) number: u64,
    /// The time after which the client stops retrying, if it has sent a timeout.
    pub(super) deadline: Option<Instant>,
}

impl Caller {
    pub(super) fn new(connection: Outbox, number: u64, patience: u64) -> Self {
        let patience = (patience > 0).then(|| Duration::from_millis(patience));
        Self {
            connection,
            number,
            deadline: patience.and_then(|it| Instant::now().checked_add(it)),
        }
    }

    /// Returns the milliseconds up to the deadline, or 0 if there is none.
    pub(super) fn patience(&self) -> u64 {
        let left = |deadline: Instant| deadline.saturating_duration_since(Instant::now());
        self.deadline.map_or(0, |deadline| left(deadline).as_millis() as u64 + 1)
    }

    /// Sends an answer now. It is lost if the connection's queue is full.
    pub(super) fn send(&self, answer: Answer) {
        self.connection.offer(match self.connection.peer() {
            Some(_) => Note::Answer(self.number, answer).encode(),
            None => wire::encode(&(self.number, answer)),
        });
    }
}

/// The work that remains to complete a request.
pub(super) enum Work {
    Answer(Answer),
    /// A query that is ready to run. The member has applied every entry that was committed when the
    /// query arrived, so any state from now on gives a linearizable result.
    Query(Bytes),
    /// A backup that is ready to be encoded. The member has applied every entry that was committed
    /// when the request arrived.
    Backup,
}

/// A caller, its remaining work, and the permit that charges the work to a memory budget.
pub(super) type Job = (Caller, Work, OwnedSemaphorePermit);

pub(super) struct Answers {
    /// The waiting jobs by connection id. No queue is empty.
    queues: BTreeMap<u64, VecDeque<Job>>,
    /// The connection that was served last.
    served: u64,
    budget: Budget,
}

impl Answers {
    pub(super) fn new() -> Self {
        Self { queues: BTreeMap::new(), served: 0, budget: Budget::new(WAITING_BYTES) }
    }

    /// Sends a response now, or queues it until the connection has room. If the queued responses
    /// would exceed `WAITING_BYTES`, tells the client to retry instead.
    pub(super) fn send(&mut self, caller: Caller, answer: Answer) {
        let size = if let Answer::Value(value) = &answer { value.len() } else { 0 };
        if size <= SMALL || caller.connection.queued() < ROOM {
            caller.send(answer);
        } else if let Some(room) = self.budget.take(size) {
            self.push((caller, Work::Answer(answer), room));
        } else {
            caller.send(Answer::Again(None));
        }
    }

    pub(super) fn push(&mut self, job: Job) {
        self.queues.entry(job.0.connection.id()).or_default().push_back(job);
    }

    /// Removes a job whose connection has room. Serves the connections in round-robin order.
    pub(super) fn pop(&mut self) -> Option<Job> {
        self.served = self.next()?;
        let queue = self.queues.get_mut(&self.served)?;
        let job = queue.pop_front();
        if queue.is_empty() {
            self.queues.remove(&self.served);
        }
        job
    }

    fn next(&self) -> Option<u64> {
        let later = self.queues.range((Excluded(self.served), Unbounded));
        let mut all = later.chain(self.queues.range(..=self.served));
        all.find(|(_, jobs)| jobs[0].0.connection.queued() < ROOM).map(|(id, _)| *id)
    }

    /// Returns how long to wait before calling [`pop`](Self::pop), or `None` if no job is queued.
    pub(super) fn pause(&self) -> Option<Duration> {
        let is_ready = self.next().is_some();
        (!self.queues.is_empty()).then(|| Duration::from_millis(if is_ready { 0 } else { 2 }))
    }

    pub(super) fn close(&mut self, connection: &Outbox) {
        self.queues.remove(&connection.id());
    }
}
