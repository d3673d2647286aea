//! A queue of tasks for processes on different machines.

mod backlog;
mod batch;
mod binding;
mod dispatcher;
mod ended;
mod layout;
mod worker;

use std::time::Duration;

use bisim::scheduler::lease_queue::{self, Reply, Request, Status};
use bisim::store::{Bytes, Revision};
use tokio::time::timeout;

pub(crate) use self::backlog::Backlogs;
use self::binding::Participant;
pub use self::ended::{DeadLetter, Ended};
use self::layout::Layout;
pub use self::worker::{Job, Worker};
use crate::binding::ETCD;
use crate::retry::{Backoff, PATIENCE};
use crate::user::User;
use crate::watch::RECHECK;
use crate::{Error, Etcd, Watch};

/// A queue of tasks that survives the workers, and carries out the effect of each task once.
#[derive(Clone, Debug)]
pub struct Queue {
    etcd: Etcd,
    layout: Layout,
    max_attempts: u64,
    ttl: u32,
}

impl Queue {
    /// The queue of this name. The task of a worker that has stopped is free again after `ttl`
    /// seconds; with fewer than 2, etcd takes 2. After `max_attempts` attempts without a result it
    /// is a dead letter; all processes should agree on that number.
    pub fn new(etcd: &Etcd, name: &str, ttl: u32, max_attempts: u64) -> Self {
        let (ttl, max_attempts) = (ttl.max(1), max_attempts.max(1));
        Self { etcd: etcd.clone(), layout: Layout::new(name), max_attempts, ttl }
    }

    /// Puts a task into the queue, unless a task with this `id` has been there: then the payload
    /// does not matter. Returns its status, so that the same call also asks for the result.
    ///
    /// # Errors
    /// [`Error::Unanswered`] after 15 seconds: the task may be in the queue. Repeat the call.
    /// [`Error::Refused`] if etcd refuses, or if the task's dead letter would exceed etcd's limit
    /// for a request. By default, a payload of 1,570,000 bytes fits beside 100 of name and id.
    pub async fn submit(&self, id: &str, payload: impl Into<Bytes>) -> Result<Status, Error> {
        let request = Request::Submit { id: id.into(), payload: payload.into() };
        match self.etcd.in_time(self.user(PATIENCE).ask(request)).await? {
            Reply::Status(status) => Ok(status),
            Reply::Refused(why) => Err(Error::Refused(why.to_string())),
            _ => Err(Error::Lost),
        }
    }

    /// Puts a task into the queue, as [`Queue::submit`] does, and waits until it has ended.
    ///
    /// # Errors
    /// As for [`Queue::submit`]. Once the task is in the queue, every error is
    /// [`Error::Unanswered`]; that includes a result that was removed before this call read it.
    pub async fn run(&self, id: &str, payload: impl Into<Bytes>) -> Result<Status, Error> {
        let (mut payload, result) = (Some(payload.into()), self.layout.results.key(id.as_bytes()));
        let mut backoff = Backoff::up_to(self.etcd.deadline);
        loop {
            // There may be a result before the next line.
            let results = Watch::signal(&self.etcd, &result, Revision(0)).await;
            // A second submission could follow a removal, and would then be a new task.
            let status = match payload.take() {
                Some(payload) => self.submit(id, payload).await?,
                None => self.status_of_submitted(id.as_bytes()).await?,
            };
            match (status, results) {
                // After a lost connection there may be a result too.
                (Status::Waiting, Ok(mut results)) => {
                    if let Ok(Err(_)) = timeout(RECHECK, results.next()).await {
                        backoff.wait().await;
                    }
                }
                (Status::Waiting, Err(_)) => backoff.wait().await,
                (ended, _) => return Ok(ended),
            }
        }
    }

    /// A worker, which does one task at a time.
    ///
    /// # Panics
    /// There is no Tokio runtime.
    pub fn worker(&self) -> Worker {
        let user = self.user(Duration::from_secs(self.ttl.into()));
        Worker { queue: self.clone(), user }
    }

    fn user(&self, ttl: Duration) -> User<Participant> {
        let queue = lease_queue::Queue::new(&*self.layout.name, self.max_attempts);
        let client = lease_queue::Client::new(ETCD, queue, self.ttl);
        User::start(client, Participant::new(self.clone()), &self.etcd, ttl)
    }
}
