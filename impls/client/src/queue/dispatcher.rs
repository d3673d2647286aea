//! Deals the free tasks of a queue to the workers of one connection, oldest first.
//!
//! The dispatcher lists a batch of names, and strikes out those that others claim. When no task is
//! free, it watches for new ones. Its knowledge is only a hint: a worker reads its candidate, and
//! the claim compares the task's revision.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

use bisim::store::{Answer, By, Bytes, Direction, Event, Range, Response, Revision};
use tokio::sync::mpsc::UnboundedReceiver;
use tokio::time::{Instant, sleep_until};

use super::backlog::{Message, Verdict, Waiter};
use super::layout::Layout;
use crate::driver::or_never;
use crate::proto::{RangeRequest, Request};
use crate::retry::{Backoff, jitter, random};
use crate::watch::RECHECK;
use crate::{Error, Etcd, Lock, Watch};

/// The size of the first batch. etcd sorts all tasks for each batch, so the batches grow.
const FIRST_BATCH: u32 = 512;
/// With more tasks, connections take turns to list them, which bounds etcd's memory.
const LONG_QUEUE: u64 = 4096;
/// The time for etcd to sort a long queue.
const SORTING: Duration = Duration::from_secs(60);
/// The time to live of the lock for listing, in seconds.
const LISTING_TTL: u32 = 10;
/// With more free tasks, the dispatcher stops watching for new ones, since events carry payloads.
const FEW: usize = 16;
/// The time for two watches to report the same revision.
const SKEW: Duration = Duration::from_millis(50);
/// The greatest [`Dispatcher::spread`].
const WIDEST: u32 = 256;

pub(super) struct Dispatcher {
    etcd: Etcd,
    layout: Layout,
    waiters: VecDeque<Waiter>,
    /// The candidates that workers have; true for those that were seen free again since.
    lent: BTreeMap<Bytes, bool>,
    oversized: BTreeSet<Bytes>,
    limit: u32,
    /// A candidate is a random one of so many oldest tasks. Lost races raise the number.
    spread: u32,
    claims: Option<Watch>,
    batch: Batch,
}

/// One listing, and the changes since.
#[derive(Default)]
struct Batch {
    revision: Revision,
    /// The tasks that were free, oldest first.
    free: VecDeque<Bytes>,
    /// The tasks that had a claim.
    held: BTreeSet<Bytes>,
    /// The tasks that were claimed since.
    taken: BTreeSet<Bytes>,
    /// The watch of the tasks, if none was free.
    tasks: Option<Watch>,
    /// Deletions of a claim without that of its task, or the reverse. A task may be free again.
    unpaired: BTreeMap<(Revision, Bytes), Instant>,
    /// The time at which an idle dispatcher lists again.
    expires: Option<Instant>,
    /// The time until which other connections may claim a new task first.
    pause: Option<Instant>,
}

impl Batch {
    fn expiry(&self) -> Option<Instant> {
        self.unpaired.values().copied().chain(self.expires).min()
    }

    fn stop_watching(&mut self) {
        (self.tasks, self.expires) = (None, None);
        self.unpaired.clear();
    }

    fn pair(&mut self, deletion: (Revision, Bytes)) {
        if self.tasks.is_some() && self.unpaired.remove(&deletion).is_none() {
            self.unpaired.insert(deletion, Instant::now() + SKEW);
        }
    }
}

impl Dispatcher {
    pub(super) fn new(etcd: Etcd, layout: Layout) -> Self {
        Self {
            etcd,
            layout,
            waiters: VecDeque::new(),
            lent: BTreeMap::new(),
            oversized: BTreeSet::new(),
            limit: FIRST_BATCH,
            spread: 1,
            claims: None,
            batch: Batch::default(),
        }
    }

    pub(super) async fn run(mut self, mut inbox: UnboundedReceiver<Message>) {
        let mut backoff = Backoff::up_to(self.etcd.deadline);
        while !inbox.is_closed() {
            let Err(why) = self.step(&mut inbox).await else { continue };
            (self.claims, self.batch) = (None, Batch::default());
            if let Error::Refused(_) = why {
                self.waiters.drain(..).for_each(|waiter| _ = waiter.answer.send(Err(why.clone())));
            }
            backoff.wait().await;
        }
    }

    async fn step(&mut self, inbox: &mut UnboundedReceiver<Message>) -> Result<(), Error> {
        let Batch { free, tasks, pause, .. } = &self.batch;
        let can_serve = pause.is_none() && (!free.is_empty() || tasks.is_none());
        let (serves, expiry) = (can_serve && !self.waiters.is_empty(), self.batch.expiry());
        // A broken watch is no reason to refuse a worker: a new listing replaces it.
        let broken = |why: Error| Error::Unanswered(why.to_string());
        tokio::select! {
            biased;
            message = inbox.recv() => message.into_iter().for_each(|message| self.receive(message)),
            event = or_never(self.claims.as_mut().map(Watch::next)) => {
                self.claim_changed(event.map_err(broken)?);
            }
            event = or_never(self.batch.tasks.as_mut().map(Watch::next)) => {
                self.task_changed(event.map_err(broken)?);
            }
            () = or_never(self.waiters.front_mut().map(|waiter| waiter.answer.closed())) => {
                self.waiters.pop_front();
            }
            () = or_never(expiry.map(sleep_until)) => self.batch.stop_watching(),
            () = or_never(self.batch.pause.map(sleep_until)) => self.batch.pause = None,
            () = async {}, if serves => match self.batch.free.is_empty() {
                true => self.list().await?,
                false => self.deal(),
            },
        }
        Ok(())
    }

    fn receive(&mut self, message: Message) {
        let (id, verdict) = match message {
            Message::Wanted(waiter) => {
                self.waiters.retain(|waiter| !waiter.answer.is_closed());
                return self.waiters.push_back(waiter);
            }
            Message::Returned(id, verdict) => (id, verdict),
        };
        match verdict {
            Verdict::Claimed => self.spread -= (self.spread - 1).div_ceil(16),
            Verdict::Beaten => self.spread = WIDEST.min(self.spread * 4),
            Verdict::Oversized => _ = self.oversized.insert(id.clone()),
            Verdict::Untried | Verdict::Ended => {}
        }
        if self.lent.remove(&id) == Some(true) || verdict == Verdict::Untried {
            self.batch.free.push_front(id);
        }
    }

    fn deal(&mut self) {
        let choices = self.batch.free.len().min(self.spread as usize);
        let id = self.batch.free.remove(random() as usize % choices);
        if let Some(id) = id
            && !self.batch.taken.contains(&id)
            && self.is_available(&id)
            && let Some(waiter) = self.waiters.pop_front()
        {
            self.lent.insert(id.clone(), false);
            waiter.offer(id);
        }
    }

    /// Returns whether a free task may be dealt now. One that is lent is dealt when it returns.
    fn is_available(&mut self, id: &Bytes) -> bool {
        if let Some(is_free_again) = self.lent.get_mut(id) {
            *is_free_again = true;
            return false;
        }
        !self.oversized.contains(id)
    }

    fn claim_changed(&mut self, event: Event) {
        let batch = &mut self.batch;
        match event {
            Event::Put(claim) if claim.mod_revision > batch.revision => {
                batch.taken.insert(self.layout.claims.id(&claim.key));
                if batch.taken.len() > self.limit as usize * 2 {
                    // The workers here have been busy or away for long.
                    (self.claims, self.batch) = (None, Batch::default());
                }
            }
            Event::Delete { key, mod_revision } if mod_revision > batch.revision => {
                let id = self.layout.claims.id(&key);
                if batch.held.remove(&id) && batch.tasks.is_none() {
                    batch.free.push_front(id.clone());
                }
                batch.pair((mod_revision, id));
            }
            _ => {}
        }
    }

    fn task_changed(&mut self, event: Event) {
        let batch = &mut self.batch;
        match event {
            Event::Put(task) if task.version == 1 => {
                let id = self.layout.tasks.id(&task.key);
                // A task that was removed may have had the same name.
                batch.taken.remove(&id);
                if self.spread > 1 && batch.free.is_empty() {
                    let pause = jitter(Duration::from_millis(self.spread.into()));
                    batch.pause = Some(Instant::now() + pause);
                }
                batch.free.push_back(id);
                if batch.free.len() > FEW {
                    batch.stop_watching();
                }
            }
            Event::Put(task) => _ = batch.taken.insert(self.layout.tasks.id(&task.key)),
            Event::Delete { key, mod_revision } => {
                batch.pair((mod_revision, self.layout.tasks.id(&key)));
            }
        }
    }

    async fn list(&mut self) -> Result<(), Error> {
        if self.claims.is_none() {
            let watch = Watch::signal(&self.etcd, self.layout.claims.all(), Revision(0));
            self.claims = Some(watch.await?);
        }
        let Response { revision, answer } = self.read_oldest().await?;
        let malformed = || Error::Unanswered("the list of tasks is malformed".into());
        let Answer::Txn { answers, .. } = answer else { return Err(malformed()) };
        let [Answer::Range { kvs: claims, .. }, Answer::Range { kvs: tasks, count }] = &answers[..]
        else {
            return Err(malformed());
        };
        let claimed: BTreeSet<_> = claims.iter().map(|kv| self.layout.claims.id(&kv.key)).collect();
        self.batch = Batch { revision, ..Batch::default() };
        for task in tasks {
            let id = self.layout.tasks.id(&task.key);
            if claimed.contains(&id) {
                self.batch.held.insert(id);
            } else if self.is_available(&id) {
                self.batch.free.push_back(id);
            }
        }
        if *count > tasks.len() as u64 {
            self.limit = self.limit.saturating_mul(4);
        } else if self.batch.free.is_empty() {
            let from = Revision(revision.0 + 1);
            let watch = Watch::signal(&self.etcd, self.layout.tasks.all(), from).await?;
            self.batch.tasks = Some(watch);
            self.batch.expires = Some(Instant::now() + RECHECK + jitter(RECHECK));
        }
        Ok(())
    }

    /// Reads the keys of all claims, and of the tasks that have waited longest.
    async fn read_oldest(&self) -> Result<Response, Error> {
        let mut etcd = self.etcd.clone();
        let one = Range { limit: 1, ..Range::of(self.layout.tasks.all()) };
        let count = etcd.in_time(etcd.range(RangeRequest::from(&one).keys_only())).await?.count;
        let _turn = if count > LONG_QUEUE {
            let lock = Lock::new(&etcd, &format!("{}/listing", self.layout.name), LISTING_TTL);
            etcd.deadline = etcd.deadline.max(SORTING);
            Some(lock.acquire().await?)
        } else {
            None
        };
        let oldest = Range { order: (By::Mod, Direction::Ascending), limit: self.limit, ..one };
        let ranges = [RangeRequest::of(self.layout.claims.all()), (&oldest).into()];
        let answer = etcd.operate(Request::reads(ranges.map(RangeRequest::keys_only))).await?;
        answer.map_err(|why| Error::Refused(why.to_string()))
    }
}
