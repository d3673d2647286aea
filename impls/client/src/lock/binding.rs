//! A client of a lock on etcd: a waiter watches its predecessor, and a holder its own key.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use bisim::lock::lease_lock::{Client, Phase, Reply, Request};
use bisim::store::{
    self, Answer, By, Bytes, CallId, Direction, KeyValue, Keys, LeaseId, Operation, Range,
    Response, Revision, Timer,
};
use tokio::time::{sleep, timeout};

use crate::binding::{Alarm, Binding};
use crate::etcd::{Found, Outcome};
use crate::proto::RangeRequest;
use crate::retry::{Backoff, Call, jitter};
use crate::watch::RECHECK;
use crate::{Error, Etcd, Watch};

/// The time after which a holder watches its key. A shorter hold saves the requests.
const SHORT_HOLD: Duration = Duration::from_millis(250);

/// One client in the queue of a lock.
#[derive(Clone)]
pub(super) struct Contender {
    prefix: Bytes,
    key: Bytes,
    has_entered: Arc<AtomicBool>,
}

impl Contender {
    pub(super) fn new(name: &str, lease: LeaseId) -> Self {
        let [prefix, key] = [format!("{name}/"), format!("{name}/{:x}", lease.0)];
        Self {
            prefix: prefix.as_str().into(),
            key: key.as_str().into(),
            has_entered: Arc::default(),
        }
    }

    /// The keys of the lock `db/users` lie under `db/`, but do not wait for the lock `db`.
    fn is_contender(&self, kv: &KeyValue) -> bool {
        let rest = kv.key.strip_prefix(&*self.prefix);
        kv.lease != LeaseId(0) && rest.is_some_and(|rest| !rest.contains(&b'/'))
    }

    /// The oldest or newest contender among those that were created until a revision.
    async fn first(
        &self,
        etcd: &Etcd,
        direction: Direction,
        until: Revision,
    ) -> Result<Option<KeyValue>, Error> {
        let (keys, order) = (Keys::prefix(&self.prefix), (By::Create, direction));
        let mut range = Range { keys, order, limit: 1, max_create_revision: until };
        loop {
            let kvs = etcd.range(RangeRequest::from(&range).keys_only()).await?.kvs;
            let is_all = kvs.len() < range.limit as usize;
            let first = kvs.into_iter().find(|kv| self.is_contender(kv));
            if first.is_some() || is_all {
                return Ok(first);
            }
            range.limit = range.limit.saturating_mul(32);
        }
    }

    /// Puts the client's key unless it exists, and answers with the oldest contender.
    async fn enter(&self, etcd: &Etcd, request: &store::Request, oldest: &Range) -> Outcome {
        if self.has_entered.swap(true, Ordering::Relaxed) {
            // If the key is the oldest, the transaction would only read. A read needs no log entry.
            let Found { kvs, count, revision } = etcd.range(oldest.into()).await?;
            if kvs.first().is_some_and(|kv| kv.key == self.key) {
                let answers = vec![Answer::Range { kvs, count }];
                let answer = Answer::Txn { succeeded: false, answers };
                return Ok(Ok(Response { revision, answer }));
            }
        }
        let mut result = Call::new(request).send(etcd).await?;
        if let Ok(Response { revision, answer: Answer::Txn { answers, .. } }) = &mut result
            && let Some(Answer::Range { kvs, .. }) = answers.last_mut()
            && !kvs.iter().all(|kv| self.is_contender(kv))
        {
            *kvs = Vec::from_iter(self.first(etcd, Direction::Ascending, *revision).await?);
        }
        Ok(result)
    }

    async fn wait_for_predecessor(&self, etcd: &Etcd) -> Result<(), Error> {
        let Some(Revision(own)) = created(etcd, &self.key).await? else { return Ok(()) };
        match self.first(etcd, Direction::Descending, Revision(own - 1)).await? {
            Some(before) => wait_for_deletion(etcd, &before.key, before.create_revision).await,
            None => Ok(()),
        }
    }
}

impl Binding for Contender {
    type Client = Client;

    const LEAVE: Option<Request> = Some(Request::Release);

    fn timer(timer: Timer) -> Timer {
        timer
    }

    fn waits_for(client: &Client, id: CallId) -> bool {
        client.calls().waits_for(id)
    }

    async fn call(&self, etcd: &Etcd, request: store::Request) -> Outcome {
        if let store::Request::Operation(Operation::Txn(txn)) = &request
            && let [Operation::Range(oldest)] = &txn.failure[..]
        {
            return self.enter(etcd, &request, oldest).await;
        }
        Call::new(&request).send(etcd).await
    }

    fn look(&self, etcd: &Etcd) -> Option<Alarm<Timer>> {
        let (own, etcd) = (self.clone(), etcd.clone());
        Some(Box::pin(async move { own.wait_for_predecessor(&etcd).await.map(|()| Timer::Look) }))
    }

    fn monitor(&self, etcd: &Etcd, reply: &Reply) -> Option<Alarm<Timer>> {
        let Reply::Acquired(token) = *reply else { return None };
        let (key, etcd) = (self.key.clone(), etcd.clone());
        Some(Box::pin(async move {
            sleep(SHORT_HOLD).await;
            wait_for_deletion(&etcd, &key, token.0).await.map(|()| Timer::Lease(false))
        }))
    }

    fn is_lost(reply: &Reply) -> bool {
        *reply == Reply::Lost
    }

    fn writes_for_user(client: &Client) -> bool {
        matches!(client.phase(), Phase::Holding(..))
    }
}

async fn created(etcd: &Etcd, key: &Bytes) -> Result<Option<Revision>, Error> {
    Ok(etcd.range(RangeRequest::of(key)).await?.kvs.first().map(|kv| kv.create_revision))
}

/// Waits until the key that was created at a revision is gone.
async fn wait_for_deletion(etcd: &Etcd, key: &Bytes, at: Revision) -> Result<(), Error> {
    let mut backoff = Backoff::up_to(etcd.deadline);
    loop {
        // Watch first, then read: etcd serves a watch of the past only every 100 ms.
        let watch = Watch::signal(etcd, key, Revision(0)).await;
        if created(etcd, key).await? != Some(at) {
            return Ok(());
        }
        if let Ok(mut watch) = watch
            && let Ok(Ok(event)) = timeout(RECHECK + jitter(RECHECK), watch.next()).await
            && matches!(event, store::Event::Delete { mod_revision, .. } if mod_revision > at)
        {
            return Ok(());
        }
        backoff.wait().await;
    }
}
