//! The driver of the clients in [`bisim`]: it executes their effects against etcd.
//!
//! The driver sends a client's requests, and passes etcd's responses back. It decides when a
//! request leaves, when a response arrives, and when a timer fires. The model checker already
//! explores arbitrary delays of all three, so these choices need no model of their own. Where a
//! client would poll, the driver watches the keys and then fires the client's timer.

use std::collections::BTreeMap;
use std::future::pending;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use bisim::protocol::{Effect, Effects, Event, Protocol};
use bisim::store::{self, CallId, Message};
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender};
use tokio::sync::watch;
use tokio::task::{AbortHandle, JoinSet};
use tokio::time::{Instant, sleep_until, timeout};

use crate::backoff::SOON;
use crate::binding::{Alarm, Binding, ETCD, Reply, Request, Timer};
use crate::etcd::Outcome;
use crate::retry::Call;
use crate::{Error, Etcd};

/// A message from the driver to the user.
pub(crate) enum Report<R> {
    /// The result of a request. The client keeps running.
    Reply(Result<R, Error>),
    /// The client has stopped.
    Stopped(Error),
}

/// A client with its calls to etcd and its timers.
pub(crate) struct Driver<B: Binding> {
    client: B::Client,
    binding: Arc<B>,
    etcd: Etcd,
    /// The time to live that the client asks for.
    ttl: Duration,
    reports: UnboundedSender<Report<Reply<B>>>,
    pub(crate) is_lost: watch::Sender<bool>,
    /// One task for each request in flight. Each task retries its own request.
    tasks: JoinSet<Answered>,
    calls: BTreeMap<CallId, AbortHandle>,
    /// The latest request for a lease.
    grant: Option<CallId>,
    /// The time to live in the last grant or keep-alive response, capped at [`Driver::ttl`].
    answered_ttl: Option<Duration>,
    timers: BTreeMap<Timer<B>, Armed>,
    alarm: Option<Alarm<Timer<B>>>,
    /// The error that the user gets in place of the client's next reply.
    refusal: Option<Error>,
}

struct Answered {
    id: CallId,
    is_operation: bool,
    outcome: Outcome,
    /// The time to live in the answer to a grant or a keep-alive.
    lease_ttl: Option<Duration>,
}

/// A timer that has not fired yet.
#[derive(Clone, Copy)]
struct Armed {
    start: Instant,
    /// For a lease timer, the deadline that `confirm_lease` has computed from etcd's response.
    confirmed: Option<Instant>,
}

impl<B: Binding> Driver<B> {
    pub(crate) fn new(
        client: B::Client,
        binding: Arc<B>,
        etcd: Etcd,
        ttl: Duration,
        reports: UnboundedSender<Report<Reply<B>>>,
    ) -> Self {
        Self {
            client,
            binding,
            etcd,
            ttl,
            reports,
            is_lost: watch::Sender::default(),
            tasks: JoinSet::new(),
            calls: BTreeMap::new(),
            grant: None,
            answered_ttl: None,
            timers: BTreeMap::new(),
            alarm: None,
            refusal: None,
        }
    }

    /// Runs the client until the request channel closes or the client fails, then shuts it down.
    pub(crate) async fn run(mut self, requests: UnboundedReceiver<Request<B>>) {
        if let Err(why) = self.serve(requests).await {
            self.stop(match why {
                // Another call is still in flight and may yet apply, so the outcome is unknown.
                Error::Refused(why) if !self.calls.is_empty() => Error::Unanswered(why),
                why => why,
            });
            // The client must not repeat a request that was reported as refused.
            self.timers.clear();
            self.tasks = JoinSet::new();
            self.calls.clear();
        }
        // Limit the shutdown to one time to live, after which an unrenewed lease expires anyway.
        let left = timeout(self.ttl(), self.leave()).await;
        if let Err(why) = left.unwrap_or_else(|_| Err(self.etcd.silence())) {
            self.stop(why);
        }
    }

    async fn serve(&mut self, mut requests: UnboundedReceiver<Request<B>>) -> Result<(), Error> {
        self.handle(Event::Recover(()))?;
        loop {
            tokio::select! {
                request = requests.recv() => match request {
                    Some(request) => self.handle(Event::Request(request))?,
                    None => return Ok(()),
                },
                stepped = self.step() => stepped?,
            }
        }
    }

    async fn leave(&mut self) -> Result<(), Error> {
        // A revocation that overtook the grant would fail, and leave the lease behind.
        while self.grant.is_some_and(|id| self.calls.contains_key(&id))
            || (B::must_finish(&self.client) && !self.calls.is_empty())
        {
            self.step().await?;
        }
        self.binding.before_leaving(&mut self.client);
        if let Some(leave) = B::LEAVE {
            self.handle(Event::Request(leave))?;
        }
        while !self.calls.is_empty() {
            self.step().await?;
        }
        Ok(())
    }

    /// Waits for a response, an alarm or a timer, and passes it to the client. Cancel safe.
    async fn step(&mut self) -> Result<(), Error> {
        let due = self.timers.iter().map(|(&timer, &armed)| (self.due(timer, armed), timer));
        let timer = due.min().map(|(at, timer)| async move {
            sleep_until(at).await;
            timer
        });
        tokio::select! {
            // Poll timers first, so that a resumed process sees its lease expire before it handles
            // an old response.
            biased;
            timer = or_never(timer) => {
                self.timers.remove(&timer);
                self.handle(Event::Fired(timer))
            }
            // The task of an aborted call ends with a join error, which needs no handling.
            Some(ended) = self.tasks.join_next() => ended.map_or(Ok(()), |call| self.answer(call)),
            timer = or_never(self.alarm.as_mut()) => {
                self.alarm = None;
                self.handle(Event::Fired(timer?))
            }
        }
    }

    /// Returns the time at which a timer fires.
    fn due(&self, timer: Timer<B>, Armed { start, confirmed }: Armed) -> Instant {
        let timer = B::timer(timer);
        // If etcd reported a shorter time to live than requested, renew correspondingly earlier.
        let ttl = self.answered_ttl.filter(|_| timer == store::Timer::Renew);
        confirmed.unwrap_or_else(|| start + delay(timer, ttl.unwrap_or_else(|| self.ttl())))
    }

    /// Sets the lease deadline from the time to live in etcd's response. That may be less than the
    /// client asked for, because a proxy can answer a keep-alive with the remaining time.
    ///
    /// The newest lease timer started when the request was sent, so the lease lasts at least `ttl`
    /// from then. A response never shortens a lease, so the previous deadline also still holds.
    fn confirm_lease(&mut self, ttl: Duration) {
        let ttl = ttl.min(self.ttl());
        self.answered_ttl = Some(ttl);
        let previous = self.timers.values().filter_map(|armed| armed.confirmed).max();
        let leases = self.timers.iter_mut().map(|(timer, armed)| (B::timer(*timer), armed));
        let leases = leases.filter(|(timer, _)| matches!(timer, store::Timer::Lease(_)));
        if let Some((timer, newest)) = leases.max_by_key(|(_, armed)| armed.start) {
            newest.confirmed = previous.max(Some(newest.start + delay(timer, ttl)));
        }
    }

    fn answer(&mut self, answered: Answered) -> Result<(), Error> {
        let Answered { id, is_operation, outcome, lease_ttl } = answered;
        if self.calls.remove(&id).is_none() {
            return Ok(());
        }
        if let Some(ttl) = lease_ttl {
            self.confirm_lease(ttl);
        }
        let result = match outcome {
            // The client understands only store errors, and treats them all alike. Give it an
            // arbitrary one, and keep the real error for the user.
            Err(why) if is_operation && B::writes_for_user(&self.client) => {
                self.refusal = Some(why);
                Err(store::Error::TooLarge)
            }
            Err(why) if is_operation => {
                // Any other call in flight is a renewal, which changes no key. Forget it, so that
                // `run` does not turn a refusal into an unknown outcome.
                self.calls.clear();
                return Err(why);
            }
            outcome => outcome?,
        };
        self.handle(Event::Message { from: ETCD, message: Message::Response { id, result } })
    }

    fn handle(&mut self, event: Event<B::Client>) -> Result<(), Error> {
        let mut effects = Effects::<B::Client>::new();
        self.client.handle(event, &mut effects);
        let is_look = |timer| B::timer(timer) == store::Timer::Look;
        for effect in effects.drain() {
            match effect {
                Effect::Send { message: Message::Request { id, request }, .. } => {
                    self.send(id, request);
                }
                Effect::Reply { reply, .. } => self.reply(reply),
                Effect::Arm(timer) if is_look(timer) => {
                    self.alarm = self.binding.look(&self.connection());
                }
                Effect::Cancel(timer) if is_look(timer) => self.alarm = None,
                Effect::Arm(timer) => {
                    self.timers.insert(timer, Armed { start: Instant::now(), confirmed: None });
                }
                Effect::Cancel(timer) => _ = self.timers.remove(&timer),
                Effect::Ignore(why) => {
                    if let Some(fault) = B::fault(why) {
                        return Err(Error::Refused(fault.into()));
                    }
                }
                // These clients persist nothing, send only requests, and manage no connections.
                Effect::Write { .. } | Effect::Send { .. } | Effect::Disconnect(_) => {}
            }
        }
        let given_up = self.calls.extract_if(.., |id, _| !B::waits_for(&self.client, *id));
        given_up.for_each(|(_, task)| task.abort());
        Ok(())
    }

    fn send(&mut self, id: CallId, request: store::Request) {
        let (binding, etcd) = (self.binding.clone(), self.connection());
        let is_operation = matches!(request, store::Request::Operation(_));
        let name = B::name(&self.client);
        if matches!(request, store::Request::LeaseGrant { .. }) {
            self.grant = Some(id);
        }
        self.calls.entry(id).or_insert_with(|| {
            self.tasks.spawn(async move {
                let (outcome, lease_ttl) = if is_operation {
                    (binding.call(&etcd, name, request).await, None)
                } else {
                    let mut call = Call::new(&request);
                    (call.send(&etcd).await, call.lease_ttl)
                };
                Answered { id, is_operation, outcome, lease_ttl }
            })
        });
    }

    fn reply(&mut self, reply: Reply<B>) {
        if B::is_lost(&reply) {
            return self.stop(Error::Lost);
        }
        if let Some(alarm) = self.binding.replied(&self.connection(), &reply) {
            self.alarm = Some(alarm);
        }
        // The send fails only if the user has dropped its handle.
        let _sent = self.reports.send(Report::Reply(self.refusal.take().map_or(Ok(reply), Err)));
    }

    fn stop(&self, why: Error) {
        self.is_lost.send_replace(true);
        // The send fails only if the user has dropped its handle.
        let _sent = self.reports.send(Report::Stopped(why));
    }

    /// Returns the requested time to live, raised to the cluster's minimum if that is known.
    fn ttl(&self) -> Duration {
        self.ttl.max(Duration::from_secs(self.etcd.shared.least_ttl.load(Ordering::Relaxed)))
    }

    /// Returns a handle whose requests time out after a silence of at most a third of the time to
    /// live. That leaves time to try the next member before the lease expires.
    fn connection(&self) -> Etcd {
        self.etcd.patient(self.etcd.deadline.min(self.ttl() / 3))
    }
}

/// Returns the duration of `timer`, for a lease that lasts `ttl` after each renewal.
fn delay(timer: store::Timer, ttl: Duration) -> Duration {
    match timer {
        // Fire 10% early, to allow for clock drift between this process and etcd.
        store::Timer::Lease(_) => ttl * 9 / 10,
        store::Timer::Renew | store::Timer::Look => ttl / 3,
        store::Timer::Retry => SOON,
    }
}

/// Waits for a future, or for ever if there is none.
async fn or_never<F: Future>(future: Option<F>) -> F::Output {
    match future {
        Some(future) => future.await,
        None => pending().await,
    }
}
