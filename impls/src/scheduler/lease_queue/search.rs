//! The search for an unclaimed task: by ticket while a batch exists, and otherwise by listing the
//! queue.
//!
//! Both ways yield only an ID. The worker then reads that task, and its claim compares the revision
//! that it read. So a stale or damaged batch costs time, but cannot affect correctness.

use alloc::vec::Vec;
use core::mem::take;

#[cfg(feature = "serde")]
use serde::{Deserialize, Serialize};

use super::batch::{Batch, Head, PAGE, STORED_AT_ONCE, entries};
use super::{Call, Queue};
use crate::store::{Answer, Bytes, LeaseId, Txn};

/// The size of a worker's first listing, without batching.
const AT_FIRST: usize = 16;
/// The minimum size of a worker's first listing, with batching.
const FIRST_BATCH: usize = 512;
/// The factor by which listings grow, so that a long queue is sorted only a few times.
const GROWTH: usize = 4;
/// The number of consecutive useless tickets after which a worker treats the batch as out of date.
const MISSES: u32 = 64;

/// The state of a worker's search for a task, including what it caches for the next search.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
pub(super) struct Search {
    /// The number of unclaimed tasks above which the worker stores a batch, or `None` if batching
    /// is off.
    pub(super) few: Option<usize>,
    stage: Stage,
    head: Head,
    /// True if the batch of `head` has no ticket left.
    is_spent: bool,
    /// The number of consecutive useless tickets from that batch.
    misses: u32,
    /// The cached entries of that batch, and the ticket of the first one.
    ahead: (Vec<Bytes>, usize),
    /// The tasks that have used all their attempts, but are too large to be dead-lettered.
    oversized: Vec<Bytes>,
}

/// The request in flight.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
enum Stage {
    #[default]
    List,
    Draw,
    /// Reads the entry of this ticket.
    Pages(usize),
    /// Deletes the old batch. The IDs are the unclaimed tasks that the listing found.
    Clear(Vec<Bytes>),
    /// Stores these tasks as a batch. The number counts the entries that are already stored.
    Store(Vec<Bytes>, usize),
    Read(Bytes),
    Bury(Bytes),
}

/// The worker's next action in a search.
pub(super) enum Next {
    Ask(Txn),
    /// Send this transaction to claim the task with this ID. The number counts the task's earlier
    /// claims that no user saw.
    Claim(Txn, Bytes, u64),
    /// Search again, because the candidate was claimed or gone.
    Missed,
    /// Wait, because no task is unclaimed.
    Wait,
    /// Give up, because the store rejected a request.
    Refused,
}

/// The parts of the client's state that a search needs.
#[derive(Clone, Copy)]
pub(super) struct Worker<'q> {
    pub(super) queue: &'q Queue,
    pub(super) lease: LeaseId,
    /// Whether another worker won the race for the previous candidate.
    pub(super) beaten: bool,
}

impl Search {
    /// Returns the kind of the request in flight.
    pub(super) fn call(&self) -> Call {
        match self.stage {
            Stage::List => Call::List,
            Stage::Draw => Call::Draw,
            Stage::Read(_) => Call::Read,
            Stage::Pages(_) | Stage::Clear(_) | Stage::Store(..) | Stage::Bury(_) => Call::Other,
        }
    }

    /// Starts a search, and returns its first request.
    pub(super) fn begin(&mut self, queue: &Queue) -> Txn {
        match self.few {
            Some(_) if !self.is_spent && self.misses < MISSES => {
                self.stage = Stage::Draw;
                Batch(queue).draw()
            }
            Some(_) => self.list(queue, self.head.length.saturating_mul(GROWTH).max(FIRST_BATCH)),
            None => self.list(queue, AT_FIRST),
        }
    }

    /// Handles the response to the request in flight, and returns the next action. `answer` is
    /// `None` if the store rejected the request. A *batch* is a list of task IDs that the workers
    /// share in the store. The worker that draws *ticket* `n` tries the task in entry `n`.
    pub(super) fn answer(&mut self, worker: Worker<'_>, answer: Option<&Answer>) -> Next {
        let queue = worker.queue;
        match (take(&mut self.stage), answer) {
            // The batch has changed, so the store sent its head instead of a listing.
            (Stage::List, Some(answer @ Answer::Txn { succeeded: false, .. })) => {
                self.update_head(Head::of(answer));
                Next::Ask(self.begin(queue))
            }
            (Stage::List, Some(answer)) => self.handle_listing(worker, answer),
            (Stage::Draw, Some(answer)) => self.handle_ticket(queue, Head::of(answer)),
            (Stage::Pages(ticket), Some(answer)) => {
                // Cache the IDs that were read. They begin at the start of this ticket's page.
                self.ahead = (entries(answer), ticket - ticket % PAGE);
                self.cached_id(ticket).map_or(Next::Missed, |id| self.read(queue, &id))
            }
            // The old batch is deleted, so a new one can be stored.
            (Stage::Clear(unclaimed), Some(_)) => {
                self.update_head(Head::default());
                self.store_or_pick(worker, unclaimed, 0)
            }
            (Stage::Store(unclaimed, stored), Some(_)) => {
                self.store_or_pick(worker, unclaimed, stored + STORED_AT_ONCE)
            }
            // The chunk may be too large. Halve the whole batch, and start again from entry 0.
            (Stage::Store(mut unclaimed, _), None) => {
                unclaimed.truncate(unclaimed.len() / 2);
                self.store_or_pick(worker, unclaimed, 0)
            }
            (Stage::Read(id), Some(answer)) => self.claim_or_dead_letter(worker, id, answer),
            // A task that is too large to be dead-lettered must not stop the worker. If the store
            // rejected the request, later listings skip the task.
            (Stage::Bury(id), answer) => {
                self.oversized.extend(answer.is_none().then_some(id));
                Next::Ask(self.begin(queue))
            }
            (_, None) => Next::Refused,
        }
    }

    fn list(&mut self, queue: &Queue, limit: usize) -> Txn {
        self.stage = Stage::List;
        match self.few {
            Some(_) => Batch(queue).unless_replaced(self.head, queue.look(limit)),
            None => queue.look(limit),
        }
    }

    fn handle_listing(&mut self, worker: Worker<'_>, answer: &Answer) -> Next {
        let mut view = worker.queue.view(answer);
        view.free.retain(|id| !self.oversized.contains(id));
        if view.free.is_empty() && view.more {
            return Next::Ask(self.list(worker.queue, view.listed.saturating_mul(GROWTH)));
        }
        if self.is_many(&view.free) || self.head != Head::default() {
            self.stage = Stage::Clear(view.free);
            return Next::Ask(Batch(worker.queue).clear());
        }
        self.store_or_pick(worker, view.free, 0)
    }

    fn is_many(&self, unclaimed: &[Bytes]) -> bool {
        self.few.is_some_and(|few| unclaimed.len() > few)
    }

    /// Continues the search with the `unclaimed` tasks.
    ///
    /// If there are many, stores the next chunk of them as a batch, after the first `stored`, and
    /// finally draws a ticket like any other worker. If there are few, reads the oldest. After a
    /// lost race it picks one by its lease ID instead, so that workers spread out.
    fn store_or_pick(&mut self, worker: Worker<'_>, unclaimed: Vec<Bytes>, stored: usize) -> Next {
        let Worker { queue, lease, beaten } = worker;
        if !self.is_many(&unclaimed) {
            let index = lease.0.checked_rem(unclaimed.len() as u64).filter(|_| beaten).unwrap_or(0);
            return unclaimed.get(index as usize).map_or(Next::Wait, |id| self.read(queue, id));
        }
        if stored >= unclaimed.len() {
            self.is_spent = false;
            return Next::Ask(self.begin(queue));
        }
        let store = Batch(queue).store(&unclaimed, stored);
        self.stage = Stage::Store(unclaimed, stored);
        Next::Ask(store)
    }

    fn update_head(&mut self, head: Head) {
        if head.revision != self.head.revision {
            (self.misses, self.ahead) = Default::default();
        }
        (self.head, self.is_spent) = (head, head.tickets >= head.length);
    }

    fn handle_ticket(&mut self, queue: &Queue, head: Head) -> Next {
        self.update_head(head);
        let Some(ticket) = head.tickets.checked_sub(1).filter(|it| *it < head.length) else {
            return Next::Ask(self.begin(queue));
        };
        // The ticket is useless until its task proves to be free.
        self.misses = self.misses.saturating_add(1);
        if let Some(id) = self.cached_id(ticket) {
            return self.read(queue, &id);
        }
        self.stage = Stage::Pages(ticket);
        Next::Ask(Batch(queue).pages(ticket))
    }

    fn cached_id(&self, ticket: usize) -> Option<Bytes> {
        let (ids, first) = &self.ahead;
        ids.get(ticket.checked_sub(*first)?).cloned()
    }

    fn read(&mut self, queue: &Queue, id: &Bytes) -> Next {
        self.stage = Stage::Read(id.clone());
        Next::Ask(queue.read(id))
    }

    /// Handles the read of task `id`. If the task is unclaimed, claims it, or dead-letters it if it
    /// has no attempts left.
    fn claim_or_dead_letter(&mut self, worker: Worker<'_>, id: Bytes, answer: &Answer) -> Next {
        let Worker { queue, lease, .. } = worker;
        let Some((task, unseen_claims)) = queue.parse_unclaimed(&id, answer) else {
            return Next::Missed;
        };
        self.misses = 0;

        match queue.dead_letter_if_exhausted(task, unseen_claims) {
            Some(txn) => {
                self.stage = Stage::Bury(id);
                Next::Ask(txn)
            }
            None => Next::Claim(queue.claim(task, lease), id, unseen_claims),
        }
    }
}
