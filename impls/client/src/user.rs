//! The user's handle to a client that a [`Driver`] runs.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel};
use tokio::sync::watch;

use crate::backoff::random;
use crate::binding::{Binding, Reply, Request};
use crate::driver::{Driver, Report};
use crate::{Error, Etcd};

/// A handle that sends a client one request at a time. Dropping it shuts the client down.
pub(crate) struct User<B: Binding> {
    pub(crate) binding: Arc<B>,
    pub(crate) etcd: Etcd,
    requests: UnboundedSender<Request<B>>,
    reports: UnboundedReceiver<Report<Reply<B>>>,
    is_lost: watch::Receiver<bool>,
    /// True if the reply to the last request is still to come.
    is_waiting: bool,
    /// The error with which the client has stopped. Every later request returns it.
    pub(crate) fault: Option<Error>,
}

impl<B: Binding> User<B> {
    /// Starts a client in its own Tokio task. `ttl` is the time to live that the client requests
    /// for its leases, if it has any.
    pub(crate) fn start(client: B::Client, binding: B, etcd: &Etcd, ttl: Duration) -> Self {
        let (requests, inbox) = unbounded_channel();
        let (outbox, reports) = unbounded_channel();
        let (binding, etcd) = (Arc::new(binding), etcd.clone());
        let driver = Driver::new(client, binding.clone(), etcd.clone(), ttl, outbox);
        let is_lost = driver.is_lost.subscribe();
        tokio::spawn(driver.run(inbox));
        Self { binding, etcd, requests, reports, is_lost, is_waiting: false, fault: None }
    }

    /// Sends a request that has one reply, and waits for it.
    pub(crate) async fn ask(&mut self, request: Request<B>) -> Result<Reply<B>, Error> {
        // The client takes one request at a time, so first await and discard any outstanding reply.
        let _cancelled = self.late().await;
        self.tell(request);
        self.reply().await
    }

    /// Sends a request without waiting. `late` returns its reply.
    pub(crate) fn tell(&mut self, request: Request<B>) {
        self.is_waiting = true;
        if self.fault.is_none() {
            // The send fails only if the driver has stopped. `reply` then returns an error.
            let _sent = self.requests.send(request);
        }
    }

    /// Waits for the reply to the last request. Returns `None` if no reply is outstanding.
    pub(crate) async fn late(&mut self) -> Option<Result<Reply<B>, Error>> {
        if self.is_waiting { Some(self.reply().await) } else { None }
    }

    async fn reply(&mut self) -> Result<Reply<B>, Error> {
        if let Some(why) = &self.fault {
            return Err(why.clone());
        }
        let report = self.reports.recv().await.unwrap_or(Report::Stopped(Error::Lost));
        self.is_waiting = false;
        match report {
            Report::Reply(reply) => reply,
            Report::Stopped(why) => Err(self.fault.insert(why).clone()),
        }
    }

    /// Returns whether the client's task has ended, as it does with its runtime.
    pub(crate) fn has_ended(&self) -> bool {
        self.requests.is_closed()
    }

    /// Returns a flag that becomes true when the client has lost its lock or task, or has failed.
    pub(crate) fn is_lost(&self) -> watch::Receiver<bool> {
        self.is_lost.clone()
    }

    /// Shuts the client down, and waits until it has released what it held, or has given up.
    pub(crate) async fn leave(self) -> Result<(), Error> {
        let Self { etcd, requests, mut reports, is_lost, .. } = self;
        let mut left = if *is_lost.borrow() { Err(Error::Lost) } else { Ok(()) };
        drop(requests);
        // Read reports until the driver exits: a stopped client may still be revoking its lease.
        let left = async {
            while let Some(report) = reports.recv().await {
                if let Report::Stopped(why) = report {
                    left = left.and(Err(why));
                }
            }
            left
        };
        etcd.in_time(left).await
    }
}

impl<B: Binding> fmt::Debug for User<B> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("User").field("fault", &self.fault).finish_non_exhaustive()
    }
}

/// Waits until `is_lost` is true, or its sender is dropped.
pub(crate) async fn until(mut is_lost: watch::Receiver<bool>) {
    let _stopped = is_lost.wait_for(|is_lost| *is_lost).await;
}

/// Returns a random id for a lease or a client. It is never 0, and fits etcd's `int64`.
pub(crate) fn new_name() -> u64 {
    (random() >> 1) | 1
}
