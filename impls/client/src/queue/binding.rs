//! A client of a queue on etcd. It looks at one candidate, where it would sort all tasks.

use std::sync::OnceLock;
use std::sync::atomic::{AtomicU64, Ordering};

use bisim::scheduler::lease_queue::{Client, Phase, Reply, Request};
use bisim::store::{
    self, Answer, Bytes, CallId, Compare, KeyValue, Keys, LeaseId, Operation, Property, Put, Range,
    Relation, Response, Revision, Timer, Txn,
};
use tokio::sync::{Mutex, watch};

use super::Queue;
use super::backlog::{Backlog, Candidate, Verdict};
use super::batch::{Entry, is_new};
use crate::binding::Binding;
use crate::convert::last_reads;
use crate::etcd::Outcome;
use crate::proto::{self, RangeRequest};
use crate::retry::Call;
use crate::{Error, Etcd};

/// The length of a reason for which every dead letter has room, in bytes.
pub(super) const REASON: usize = 256;
/// A task of fewer bytes fits into the requests of any etcd.
const SMALL: usize = 512;

pub(super) struct Participant {
    queue: Queue,
    backlog: OnceLock<Backlog>,
    /// True while the user waits for a task.
    pub(super) is_wanted: watch::Sender<bool>,
    /// The token of the last task that the user has got.
    pub(super) delivered: AtomicU64,
    /// The task that the client has looked at, until it has claimed or buried it.
    candidate: Mutex<Option<Candidate>>,
    /// The claims of that task that do not count as attempts.
    unseen: AtomicU64,
}

impl Participant {
    pub(super) fn new(queue: Queue) -> Self {
        Self {
            queue,
            backlog: OnceLock::new(),
            is_wanted: watch::Sender::default(),
            delivered: AtomicU64::new(0),
            candidate: Mutex::default(),
            unseen: AtomicU64::new(0),
        }
    }

    /// Waits for a candidate, but takes one only while the user waits.
    async fn next_candidate(&self) -> Result<Candidate, Error> {
        let backlog = self.backlog.get_or_init(|| Backlog::of(&self.queue));
        let mut is_wanted = self.is_wanted.subscribe();
        loop {
            drop(is_wanted.wait_for(|is_wanted| *is_wanted).await);
            tokio::select! {
                biased;
                _ = is_wanted.wait_for(|is_wanted| !is_wanted) => {}
                candidate = backlog.next() => return candidate,
            }
        }
    }

    /// Waits for a free task, and answers as if the queue had no other.
    async fn find(&self, etcd: &Etcd) -> Outcome {
        loop {
            let candidate = self.next_candidate().await?;
            let Some((free, unseen)) = self.inspect(etcd, &candidate.entry).await? else {
                candidate.report(Verdict::Missed);
                continue;
            };
            self.unseen.store(unseen, Ordering::Relaxed);
            *self.candidate.lock().await = Some(candidate);
            let range = |kvs: Vec<_>| Answer::Range { count: kvs.len() as u64, kvs };
            let (revision, answers) =
                (free.mod_revision, vec![range(Vec::new()), range(vec![free])]);
            return Ok(Ok(Response { revision, answer: Answer::Txn { succeeded: true, answers } }));
        }
    }

    /// Returns a task as it was when it was free, and the number of its unseen claims.
    async fn inspect(&self, etcd: &Etcd, entry: &Entry) -> Result<Option<(KeyValue, u64)>, Error> {
        let layout = &self.queue.layout;
        if let Some(at) = entry.submitted.map(Revision) {
            let (key, value) = (layout.tasks.key(&entry.id), Bytes::default());
            let (version, lease) = (1, LeaseId(0));
            let task =
                KeyValue { key, value, create_revision: at, mod_revision: at, version, lease };
            return Ok(Some((task, 0)));
        }
        let [claim, task, unseen] = [&layout.claims, &layout.tasks, &layout.unseen]
            .map(|folder| RangeRequest::of(&folder.key(&entry.id)));
        let reads = proto::Request::reads([claim, task.clone().keys_only(), unseen]);
        let mut answer = etcd.read(reads).await?.answer;
        let [claim, Some(free), unseen] = last_reads(&mut answer) else { return Ok(None) };
        if claim.is_some() && !is_new(free) {
            return Ok(None);
        }
        let unseen = unseen_claims(free, unseen);
        free.version = free.version.saturating_sub(unseen);
        if free.version > self.queue.max_attempts {
            // The dead letter needs the payload. If the task has changed, the burial fails.
            free.value = etcd.range(task).await?.kvs.pop().map(|kv| kv.value).unwrap_or_default();
        }
        Ok(Some((free.clone(), unseen)))
    }

    async fn claim(&self, etcd: &Etcd, request: &store::Request, claim: &Put) -> Outcome {
        let (candidate, lease) = (self.candidate.lock().await.take(), claim.lease);
        let mut call = Call::new(request);
        if let Some(proto::Request::Txn(txn)) = &mut call.message
            && let Some(proto::Request::Put(task)) = &mut txn.success[0].request
        {
            // The client has not seen the payload that it writes again: etcd keeps it.
            task.ignore_value = true;
            // A claim that fails reads the payload only if an earlier copy has succeeded.
            let is_own = Compare::key(&claim.key, Relation::Equal, Property::Lease(lease));
            let (compare, success) = (vec![(&is_own).into()], std::mem::take(&mut txn.failure));
            let reads = proto::TxnRequest { compare, success, failure: Vec::new() };
            txn.failure.push(proto::RequestOp { request: Some(proto::Request::Txn(reads)) });
        }
        let mut result = call.send(etcd).await?;
        if let Ok(Response { answer: Answer::Txn { answers, .. }, .. }) = &mut result
            && let [Answer::Txn { answers: reads, .. }] = &mut answers[..]
        {
            *answers = std::mem::take(reads);
        }
        if let (Ok(response), Some(candidate)) = (&mut result, candidate) {
            candidate.report(match last_reads(&mut response.answer) {
                [Some(claim), Some(task)] if claim.lease == lease => {
                    task.version = task.version.saturating_sub(self.unseen.load(Ordering::Relaxed));
                    Verdict::Taken
                }
                _ => Verdict::Missed,
            });
        }
        Ok(result)
    }

    async fn bury(&self, etcd: &Etcd, request: &store::Request) -> Outcome {
        let candidate = self.candidate.lock().await.take();
        let result = Call::new(request).send(etcd).await?;
        if let Some(candidate) = candidate {
            candidate.report(if result.is_ok() { Verdict::Taken } else { Verdict::Oversized });
        }
        // A task that cannot be buried must not stop the worker.
        let answer = Answer::Txn { succeeded: false, answers: Vec::new() };
        Ok(result.or(Ok(Response { revision: Revision(0), answer })))
    }

    /// Ends an attempt. If somebody has deleted the task, the worker's claim is left over, and
    /// would spoil each estimate of the free tasks for as long as the worker lives.
    async fn end(&self, etcd: &Etcd, request: &store::Request, compare: &[Compare]) -> Outcome {
        let mut result = Call::new(request).send(etcd).await?;
        if let Ok(Response { answer: answer @ Answer::Txn { succeeded: false, .. }, .. }) =
            &mut result
            && let [None, None] = last_reads(answer)
            && let [is_latest @ Compare { keys: Keys::One(task), .. }] = compare
        {
            let layout = &self.queue.layout;
            let claim = Keys::One(layout.claims.key(&layout.tasks.id(task)));
            // One revision wrote the task and its claim.
            let compare = vec![Compare { keys: claim.clone(), ..is_latest.clone() }];
            let success = vec![Operation::DeleteRange(claim)];
            let release = Txn { compare, success, failure: Vec::new() }.into();
            // The status holds even if etcd refuses this.
            let _released = Call::new(&release).send(etcd).await;
        }
        Ok(result)
    }
}

impl Binding for Participant {
    type Client = Client;

    const LEAVE: Option<Request> = Some(Request::Stop);

    fn timer(timer: Timer) -> Timer {
        timer
    }

    fn waits_for(client: &Client, id: CallId) -> bool {
        client.calls().waits_for(id)
    }

    /// Tells the client's transactions apart by their first operations.
    async fn call(&self, etcd: &Etcd, request: store::Request) -> Outcome {
        use Operation::{Put, Range};
        let store::Request::Operation(Operation::Txn(txn)) = &request else {
            return Call::new(&request).send(etcd).await;
        };
        match &txn.success[..] {
            [Range(_), Range(_)] => self.find(etcd).await,
            [Put(_), Put(claim), ..] => self.claim(etcd, &request, claim).await,
            [Put(task), Range(_), ..] => Call::new(&padded(txn, task).into()).send(etcd).await,
            _ if txn.failure.is_empty() => self.bury(etcd, &request).await,
            _ => self.end(etcd, &request, &txn.compare).await,
        }
    }

    fn is_lost(reply: &Reply) -> bool {
        *reply == Reply::Lost
    }

    fn writes_for_user(client: &Client) -> bool {
        matches!(client.phase(), Phase::Ending(_))
    }

    fn must_finish(client: &Client) -> bool {
        matches!(client.phase(), Phase::Claiming | Phase::Ending(_))
    }

    /// Takes back the attempt of a claim that was in flight when the user stopped waiting.
    fn last_request(&self, client: &Client) -> Option<store::Request> {
        let Phase::Running(task) = client.phase() else { return None };
        let layout = &self.queue.layout;
        let unseen = (self.unseen.load(Ordering::Relaxed) + 1).to_string();
        let is_latest = Property::Mod(task.token.0);
        let txn = Txn {
            compare: vec![Compare::key(&layout.tasks.key(&task.id), Relation::Equal, is_latest)],
            success: vec![Put::new(&layout.unseen.key(&task.id), &*unseen).into()],
            failure: Vec::new(),
        };
        (self.delivered.load(Ordering::Relaxed) != task.token.0.0).then(|| txn.into())
    }
}

/// Makes a submission longer than the task's claim and burial, which have more keys or a reason.
/// Only etcd knows its limit, and so it accepts no task that it would refuse later.
fn padded(submit: &Txn, task: &Put) -> Txn {
    let mut submit = submit.clone();
    if task.key.len() + task.value.len() >= SMALL {
        let padding = Bytes::from([&task.key[..], &task.key, &[0; 2 * REASON]].concat());
        submit.failure.insert(0, Range::of(&padding).into());
    }
    submit
}

fn unseen_claims(task: &KeyValue, unseen: Option<&mut KeyValue>) -> u64 {
    // An older key is about an earlier task of the same name.
    let unseen = unseen.filter(|kv| kv.mod_revision > task.create_revision);
    unseen.and_then(|kv| str::from_utf8(&kv.value).ok()?.parse().ok()).unwrap_or(0)
}
