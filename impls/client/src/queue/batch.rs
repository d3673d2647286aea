//! Lists the oldest free tasks, and shares the list among all connections.
//!
//! etcd sorts the whole backlog for a listing, so one connection stores the result as a batch.
//! Workers draw tickets, and ticket `n` gets entry `n`. A batch is only a hint: the next listing
//! finds a task whose ticket was lost.
//!
//! | key under `NAME/.batch/` | content |
//! |---|---|
//! | `length` | the number of entries; it is written last |
//! | `tickets` | nothing; its version counts the tickets |
//! | `0`, `1`, ... | the pages |
//! | `estimates` | nothing; until its lease ends, a listing may be an estimate |

use std::collections::BTreeSet;
use std::time::Duration;

use bisim::store::{
    self, Answer, By, Compare, Direction, KeyValue, LeaseId, Operation, Property, Put, Range,
    Relation, Response, Revision, Txn,
};
use prost::Message;
use tokio::sync::Mutex;

use super::layout::{Folder, Layout};
use crate::convert::last_reads;
use crate::etcd::{Found, Outcome};
use crate::proto::{RangeRequest, Request};
use crate::retry::Call;
use crate::user::new_name;
use crate::{Error, Etcd};

/// The entries in a page.
const PAGE: usize = 16;
/// The most pages in one transaction.
const PAGES_AT_ONCE: usize = 64;
/// The time for etcd to sort a long queue.
const SORTING: Duration = Duration::from_secs(60);
/// The names of so many claims cost no more than an estimate.
const FEW_CLAIMS: u64 = 8;
/// The time in seconds after which some connection must read the names of the claims again.
pub(super) const ESTIMATES_TTL: u32 = 2;

/// A task that was free.
#[derive(Clone, Message)]
pub(super) struct Entry {
    #[prost(bytes = "vec", tag = "1")]
    pub(super) id: Vec<u8>,
    /// The revision of its submission, if it had never been claimed. A claim then needs no read.
    #[prost(uint64, optional, tag = "2")]
    pub(super) submitted: Option<u64>,
}

#[derive(Clone, Message)]
struct Page {
    #[prost(message, repeated, tag = "1")]
    entries: Vec<Entry>,
}

/// The free tasks among the oldest ones.
pub(super) struct Listing {
    pub(super) free: Vec<Entry>,
    /// The revision of the listing, if it covers all tasks.
    pub(super) complete_at: Option<Revision>,
    /// True if it rests on the number of claims, not on their names.
    pub(super) is_estimate: bool,
}

/// The state of the stored batch; all zero if there is none.
#[derive(Default)]
pub(super) struct Progress {
    pub(super) length: usize,
    pub(super) tickets: usize,
    published: Revision,
}

/// A connection's access to the batch of one queue.
pub(super) struct Batch {
    etcd: Etcd,
    layout: Layout,
    /// The page that was read last, by the revision of its batch and its number.
    page: Mutex<((Revision, usize), Page)>,
}

impl Batch {
    pub(super) fn new(etcd: Etcd, layout: Layout) -> Self {
        Self { etcd, layout, page: Mutex::default() }
    }

    pub(super) fn entry(&self, task: &KeyValue) -> Entry {
        let submitted = is_new(task).then_some(task.mod_revision.0);
        Entry { id: self.layout.tasks.id(&task.key).to_vec(), submitted }
    }

    pub(super) async fn list(&self, limit: u32) -> Result<Listing, Error> {
        let Layout { tasks, claims, .. } = &self.layout;
        let all_claims = RangeRequest::of(claims.all()).keys_only();
        let [held, oldest] = self.read([all_claims, self.first_tasks(By::Mod, limit)]).await?;
        let held: BTreeSet<_> = held.kvs.iter().map(|kv| claims.id(&kv.key)).collect();
        let free =
            oldest.kvs.iter().filter(|task| is_new(task) || !held.contains(&tasks.id(&task.key)));
        Ok(Listing {
            free: free.map(|kv| self.entry(kv)).collect(),
            complete_at: (oldest.count == oldest.kvs.len() as u64).then_some(oldest.revision),
            is_estimate: false,
        })
    }

    /// Lists the free tasks without the names of the running ones, if those are the majority and
    /// every free task is new. Two counts tell how many are free. That is an estimate: the claim of
    /// a task that somebody has deleted hides a free one. So an exact listing is due now and then.
    pub(super) async fn list_new(&self) -> Result<Option<Listing>, Error> {
        let count = |folder: &Folder| RangeRequest::of(folder.all()).count_only();
        let Layout { tasks, claims, .. } = &self.layout;
        let estimates = self.layout.batch.key(b"estimates");
        let counts = [count(claims), count(tasks), RangeRequest::of(&estimates).count_only()];
        let [mut held, mut all, permit] = self.read(counts).await?;
        let free = all.count.saturating_sub(held.count);
        if free > held.count || held.count <= FEW_CLAIMS {
            return Ok(None);
        }
        if permit.count == 0 {
            let lease = LeaseId(new_name());
            // If etcd refuses either request, the next listing is exact too.
            let _granted =
                self.send(store::Request::LeaseGrant { id: lease, ttl: ESTIMATES_TTL }).await?;
            let _put =
                self.send(Operation::from(Put { lease, ..Put::new(&estimates, "") })).await?;
            return Ok(None);
        }
        if free > 0 {
            // More tasks may have arrived since the count.
            let limit = u32::try_from(2 * free + 8).unwrap_or(u32::MAX);
            [held, all] = self.read([count(claims), self.first_tasks(By::Version, limit)]).await?;
        }
        all.kvs.retain(is_new);
        all.kvs.sort_by_key(|task| task.mod_revision);
        Ok((held.count + all.kvs.len() as u64 == all.count).then(|| Listing {
            free: all.kvs.iter().map(|task| self.entry(task)).collect(),
            complete_at: Some(all.revision),
            is_estimate: true,
        }))
    }

    fn first_tasks(&self, by: By, limit: u32) -> RangeRequest {
        let order = (by, Direction::Ascending);
        RangeRequest::from(&Range { order, limit, ..Range::of(self.layout.tasks.all()) })
            .keys_only()
    }

    /// Reads ranges at one revision.
    async fn read<const N: usize>(&self, ranges: [RangeRequest; N]) -> Result<[Found; N], Error> {
        let etcd = self.etcd.clone().with_deadline(self.etcd.deadline.max(SORTING));
        let answer = etcd.operate(Request::reads(ranges)).await?;
        let Response { revision, answer } = answer.map_err(refused)?;
        let malformed = || Error::Unanswered("the list of tasks is malformed".into());
        let Answer::Txn { answers, .. } = answer else { return Err(malformed()) };
        let found = answers.into_iter().filter_map(|answer| match answer {
            Answer::Range { kvs, count } => Some(Found { kvs, count, revision }),
            _ => None,
        });
        Vec::from_iter(found).try_into().map_err(|_| malformed())
    }

    pub(super) async fn clear(&self) -> Result<(), Error> {
        let delete = Operation::DeleteRange(self.layout.batch.all());
        self.send(delete).await?.map(drop).map_err(refused)
    }

    /// Stores a batch. Returns false if even one page exceeds etcd's limits.
    pub(super) async fn publish(&self, entries: &[Entry]) -> Result<bool, Error> {
        let put = |name: &str, value: Vec<u8>| {
            Operation::from(Put::new(&self.layout.batch.key(name.as_bytes()), value))
        };
        let pages = entries.chunks(PAGE).map(|page| Page { entries: page.into() }.encode_to_vec());
        let pages = pages.enumerate().map(|(number, page)| put(&number.to_string(), page));
        let puts = Vec::from_iter(pages.chain([put("length", entries.len().to_string().into())]));
        let (mut rest, mut at_once) = (&puts[..], PAGES_AT_ONCE);
        while !rest.is_empty() && at_once > 0 {
            let (now, later) = rest.split_at(at_once.min(rest.len()));
            match self.send(Txn { success: now.into(), ..Txn::default() }).await? {
                Ok(_) => rest = later,
                Err(_) => at_once = now.len() / 2,
            }
        }
        Ok(rest.is_empty())
    }

    pub(super) async fn progress(&self) -> Result<Progress, Error> {
        self.progress_after(None).await
    }

    /// Draws a ticket. Returns `None` if the batch has no entry for it.
    pub(super) async fn draw(&self) -> Result<Option<Entry>, Error> {
        let ticket = Put::new(&self.layout.batch.key(b"tickets"), "");
        let Progress { length, tickets, published } = self.progress_after(Some(ticket)).await?;
        let Some(index) = tickets.checked_sub(1).filter(|index| *index < length) else {
            return Ok(None);
        };
        let (mut page, number) = (self.page.lock().await, index / PAGE);
        if page.0 != (published, number) {
            let key = self.layout.batch.key(number.to_string().as_bytes());
            let stored = self.etcd.range(RangeRequest::of(&key)).await?.kvs.pop();
            let stored = stored.and_then(|kv| Page::decode(&*kv.value).ok());
            *page = ((published, number), stored.unwrap_or_default());
        }
        Ok(page.1.entries.get(index % PAGE).cloned())
    }

    async fn progress_after(&self, put: Option<Put>) -> Result<Progress, Error> {
        let keys = [&b"length"[..], b"tickets"].map(|name| self.layout.batch.key(name));
        let reads = keys.iter().map(|key| Range::of(key).into());
        let txn = Txn {
            compare: vec![Compare::key(&keys[0], Relation::Greater, Property::Version(0))],
            success: put.map(Operation::Put).into_iter().chain(reads).collect(),
            failure: Vec::new(),
        };
        let mut response = self.send(txn).await?.map_err(refused)?;
        let [Some(length), tickets] = last_reads(&mut response.answer) else {
            return Ok(Progress::default());
        };
        Ok(Progress {
            length: length.value.to_string().parse().unwrap_or(0),
            tickets: tickets.map_or(0, |kv| kv.version as usize),
            published: length.mod_revision,
        })
    }

    async fn send(&self, request: impl Into<store::Request>) -> Outcome {
        self.etcd.in_time(Call::new(&request.into()).send(&self.etcd)).await
    }
}

/// A claim raises its task's version. So a new task is free, even if a deleted one of the same
/// name has left its claim.
pub(super) fn is_new(task: &KeyValue) -> bool {
    task.version == 1
}

fn refused(why: store::Error) -> Error {
    Error::Refused(why.to_string())
}
