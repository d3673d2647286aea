//! Deals the free tasks of a queue to the workers of one connection, oldest first.
//!
//! While there is a [`Batch`], the dispatcher draws one ticket for each worker that waits.
//! Otherwise the connections take turns under a lock (the leader/followers pattern): only the
//! holder lists the tasks, or watches for new ones. Safety depends on none of this, because a claim
//! compares the task's revision.

use std::collections::{BTreeSet, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use bisim::store::{Event, Revision};
use tokio::sync::mpsc::UnboundedReceiver;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep_until};

use super::Queue;
use super::backlog::{Message, Verdict, Waiter};
use super::batch::{Batch, ESTIMATES_TTL, Entry, Listing, is_new};
use crate::driver::or_never;
use crate::proto::RangeRequest;
use crate::retry::Backoff;
use crate::watch::RECHECK;
use crate::{Error, Guard, Lock, Watch};

/// The least limit of a listing.
const FIRST_BATCH: u32 = 512;
/// The factor by which batches grow, so that a long queue is sorted only a few times.
const GROWTH: u32 = 4;
/// So many spare tasks are not worth a batch.
const FEW: usize = 4;
/// After so many useless tickets in a row, the batch is out of date.
const MISSES: u32 = 64;
/// The time to live of a turn in seconds, unless etcd is too slow for it.
const TURN_TTL: u32 = 3;
/// The longest time for which a connection keeps its turn while no worker waits.
const LINGER: Duration = Duration::from_millis(250);
/// The length of a turn that begins with an estimate. The next holder then lists exactly.
const DOUBT: Duration = Duration::from_secs(ESTIMATES_TTL as u64 + 1);

pub(super) struct Dispatcher {
    queue: Queue,
    batch: Arc<Batch>,
    waiters: VecDeque<Waiter>,
    /// The last time at which a worker waited.
    wanted_at: Instant,
    free: VecDeque<Entry>,
    /// The number of candidates that workers have.
    lent: usize,
    oversized: BTreeSet<Vec<u8>>,
    misses: u32,
    draws: JoinSet<Result<Option<Entry>, Error>>,
    turn_ttl: u32,
    /// The wait for a turn, in [`Mode::Following`].
    acquiring: JoinSet<Result<Guard, Error>>,
    mode: Mode,
}

enum Mode {
    /// There may be a batch.
    Drawing,
    /// There was none: the connection needs a turn.
    Following,
    Leading(Box<Turn>),
}

struct Turn {
    guard: Guard,
    ends: Instant,
    /// The revision at which all tasks were listed.
    listed: Revision,
    /// The watches of tasks and of claims.
    watches: Option<[Watch; 2]>,
}

impl Turn {
    /// Waits for a new task or a deleted claim. Returns `None` when the turn is over.
    async fn change(&mut self) -> Option<Result<Event, Error>> {
        let change = self.watches.as_mut().map(|[tasks, claims]| async {
            loop {
                tokio::select! {
                    event = tasks.next() => match event? {
                        Event::Put(task) if is_new(&task) => return Ok(Event::Put(task)),
                        _ => {}
                    },
                    event = claims.next() => if let event @ Event::Delete { .. } = event? {
                        return Ok(event);
                    },
                }
            }
        });
        tokio::select! {
            change = or_never(change) => Some(change),
            () = self.guard.lost() => None,
            () = sleep_until(self.ends) => None,
        }
    }
}

impl Dispatcher {
    pub(super) fn new(queue: Queue) -> Self {
        Self {
            batch: Arc::new(Batch::new(queue.etcd.clone(), queue.layout.clone())),
            queue,
            waiters: VecDeque::new(),
            wanted_at: Instant::now(),
            free: VecDeque::new(),
            lent: 0,
            oversized: BTreeSet::new(),
            misses: 0,
            draws: JoinSet::new(),
            turn_ttl: TURN_TTL,
            acquiring: JoinSet::new(),
            mode: Mode::Drawing,
        }
    }

    pub(super) async fn run(mut self, mut inbox: UnboundedReceiver<Message>) {
        let mut backoff = Backoff::up_to(self.queue.etcd.deadline);
        while !inbox.is_closed() {
            let Err(why) = self.step(&mut inbox).await else { continue };
            self.mode = Mode::Following;
            self.draws = JoinSet::new();
            match why {
                Error::Refused(_) => {
                    let waiters = self.waiters.drain(..);
                    waiters.for_each(|waiter| _ = waiter.answer.send(Err(why.clone())));
                }
                Error::Lost => self.turn_ttl = self.turn_ttl.saturating_mul(2),
                _ => {}
            }
            backoff.wait().await;
        }
    }

    async fn step(&mut self, inbox: &mut UnboundedReceiver<Message>) -> Result<(), Error> {
        let is_wanted = !self.waiters.is_empty();
        self.deal();
        self.search().await?;
        let turn = match &mut self.mode {
            Mode::Leading(turn) => Some(turn),
            Mode::Drawing | Mode::Following => None,
        };
        if is_wanted {
            self.wanted_at = Instant::now();
        }
        let is_lingering = turn.is_some() && self.waiters.is_empty();
        tokio::select! {
            biased;
            message = inbox.recv() => message.into_iter().for_each(|message| self.receive(message)),
            () = or_never(self.waiters.front_mut().map(|waiter| waiter.answer.closed())) => {
                self.waiters.pop_front();
                self.wanted_at = Instant::now();
            }
            Some(Ok(drawn)) = self.draws.join_next() => match drawn? {
                Some(entry) => self.free.push_back(entry),
                None => self.mode = Mode::Following,
            },
            Some(Ok(guard)) = self.acquiring.join_next() => self.mode = self.lead(guard?).await?,
            () = sleep_until(self.wanted_at + LINGER), if is_lingering => {
                self.mode = Mode::Following;
            }
            change = or_never(turn.map(|turn| turn.change())) => match change {
                // A broken watch is no reason to refuse a worker: a new listing replaces it.
                Some(Err(why)) => return Err(Error::Unanswered(why.to_string())),
                Some(Ok(event)) => self.changed(event).await?,
                None => self.mode = Mode::Following,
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
        self.lent -= 1;
        match verdict {
            Verdict::Untried => self.free.push_front(Entry { id, submitted: None }),
            Verdict::Taken => self.misses = 0,
            Verdict::Missed => self.misses = self.misses.saturating_add(1),
            Verdict::Oversized => _ = self.oversized.insert(id),
        }
        // The next holder's listing will show the claims of this one.
        let is_served = self.lent == 0 && self.waiters.is_empty();
        match self.mode {
            Mode::Leading(_) if is_served => self.mode = Mode::Following,
            Mode::Drawing if self.misses >= MISSES => self.mode = Mode::Following,
            _ => {}
        }
    }

    fn deal(&mut self) {
        let pairs = self.waiters.len().min(self.free.len());
        for (waiter, entry) in self.waiters.drain(..pairs).zip(self.free.drain(..pairs)) {
            waiter.offer(entry);
        }
        self.lent += pairs;
        // Another connection may have a worker for the spare task.
        if matches!(self.mode, Mode::Leading(_)) && self.lent == 0 && !self.free.is_empty() {
            self.mode = Mode::Following;
        }
    }

    /// Begins to look for tasks for the workers that wait.
    async fn search(&mut self) -> Result<(), Error> {
        let Queue { etcd, layout, ttl, .. } = &self.queue;
        match &mut self.mode {
            _ if self.waiters.is_empty() => {}
            Mode::Drawing => {
                for _ in self.draws.len()..self.waiters.len() {
                    let batch = self.batch.clone();
                    self.draws.spawn(async move { batch.draw().await });
                }
            }
            Mode::Following if self.acquiring.is_empty() && self.draws.is_empty() => {
                let name = format!("{}/.turn", layout.name);
                let lock = Lock::new(etcd, &name, self.turn_ttl.min(*ttl));
                self.acquiring.spawn(async move { lock.acquire().await });
            }
            Mode::Leading(turn) if turn.watches.is_none() => {
                let watch = |keys| Watch::signal(etcd, keys, Revision(turn.listed.0 + 1));
                let both = tokio::try_join!(watch(layout.tasks.all()), watch(layout.claims.all()));
                turn.watches = Some(both?.into());
            }
            Mode::Following | Mode::Leading(_) => {}
        }
        Ok(())
    }

    /// Begins a turn: lists the tasks, unless an earlier holder has left a batch.
    async fn lead(&mut self, guard: Guard) -> Result<Mode, Error> {
        self.turn_ttl = TURN_TTL.max(self.turn_ttl.min(self.queue.ttl) - 1);
        let last = self.batch.progress().await?;
        if last.tickets < last.length && self.misses < MISSES {
            // The batch may have lost its pages.
            self.misses += 1;
            return Ok(Mode::Drawing);
        }
        self.misses = 0;
        let Listing { free, complete_at, is_estimate } = self.list(last.length).await?;
        let is_long = free.len() > self.waiters.len() + FEW;
        if is_long || last.length > 0 {
            self.batch.clear().await?;
        }
        if is_long && self.batch.publish(&free).await? {
            return Ok(Mode::Drawing);
        }
        self.free = free.into();
        let ends = Instant::now() + if is_estimate { DOUBT } else { RECHECK };
        let turn = |listed| Mode::Leading(Box::new(Turn { guard, ends, listed, watches: None }));
        Ok(complete_at.map_or(Mode::Following, turn))
    }

    /// Lists more tasks than the last batch had, and more until one is free or none is left.
    async fn list(&self, last: usize) -> Result<Listing, Error> {
        let without_oversized = |mut listing: Listing| {
            listing.free.retain(|entry| !self.oversized.contains(&entry.id));
            listing
        };
        if let Some(complete) = self.batch.list_new().await? {
            return Ok(without_oversized(complete));
        }
        let mut limit = u32::try_from(last).unwrap_or(u32::MAX);
        loop {
            limit = limit.saturating_mul(GROWTH).max(FIRST_BATCH);
            let listing = without_oversized(self.batch.list(limit).await?);
            if listing.complete_at.is_some() || !listing.free.is_empty() {
                return Ok(listing);
            }
        }
    }

    async fn changed(&mut self, event: Event) -> Result<(), Error> {
        let Queue { etcd, layout, .. } = &self.queue;
        let task = match event {
            Event::Put(task) => Some(task),
            // A task that has outlived its claim is free again.
            Event::Delete { key, .. } => {
                let task = RangeRequest::of(&layout.tasks.key(&layout.claims.id(&key)));
                etcd.in_time(etcd.range(task.keys_only())).await?.kvs.pop()
            }
        };
        self.free.extend(task.map(|task| self.batch.entry(&task)));
        if self.free.len() > self.waiters.len() + FEW {
            // The workers here do not keep up, and each event carries a payload.
            self.free.clear();
            self.mode = Mode::Following;
        }
        Ok(())
    }
}
