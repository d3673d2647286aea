//! The keys of a queue, and the transactions that change them.

use alloc::collections::BTreeMap;
use alloc::string::ToString;
use alloc::vec;
use alloc::vec::Vec;

#[cfg(feature = "serde")]
use serde::{Deserialize, Serialize};

use super::{Status, Task, Token};
use crate::store::{
    Answer, By, Bytes, Compare, Direction, KeyValue, Keys, LeaseId, Operation, Property, Put,
    Range, Relation, Revision, Txn,
};

/// The size in bytes below which a task is assumed to fit within any store's request limit.
const SMALL: usize = 512;

/// The name and retry limit of a task queue, and the layout of its keys in the store.
///
/// | key | value |
/// |---|---|
/// | `NAME/task/ID` | the data of a task that has not ended |
/// | `NAME/claim/ID` | nothing; the key has the lease of the task's worker |
/// | `NAME/result/ID` | the result of a task, or the reason why it is dead |
/// | `NAME/dead/ID` | the data of a dead task |
/// | `NAME/unseen/ID` | the number of the task's claims that do not count as attempts |
/// | `NAME/.batch/...` | a list of unclaimed tasks, which is safe to delete at any time |
///
/// Each claim rewrites the task's key. So the key's version counts the attempts, and its
/// `mod_revision` identifies the latest one. Every change to a task compares that revision, so if
/// several workers run the same task, only the latest can change it. The claim's lease only
/// determines when another worker may start.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
pub struct Queue {
    name: Bytes,
    max_attempts: u64,
}

/// The result of listing the oldest tasks of a queue.
pub(super) struct View {
    /// The IDs of the unclaimed tasks, oldest first.
    pub(super) free: Vec<Bytes>,
    /// The number of tasks listed, claimed or not.
    pub(super) listed: usize,
    /// Whether the queue holds more tasks than were listed.
    pub(super) more: bool,
}

impl Queue {
    /// The length in bytes of a failure reason that is sure to fit when a task is dead-lettered, if
    /// a [`Client`](super::Client) submitted the task.
    pub const REASON: usize = 256;

    /// Describes the queue called `name`. A task is dead-lettered after `max_attempts` attempts
    /// without a result. All clients of a queue should use the same limit.
    pub fn new(name: impl Into<Bytes>, max_attempts: u64) -> Self {
        Self { name: name.into(), max_attempts }
    }

    /// Returns the transaction that submits a task, unless a task or a result with this `id`
    /// exists. It is safe to send repeatedly, and may be part of another task's effect.
    pub fn submit(&self, id: &Bytes, payload: Bytes) -> Txn {
        let is_new =
            |key: &Bytes| Compare::key(key, Relation::Equal, Property::Create(Revision(0)));
        let task = self.key("task", id);
        Txn {
            compare: vec![is_new(&task), is_new(&self.key("result", id))],
            success: [vec![Put::new(&task, payload).into()], self.end_of(id)].concat(),
            failure: self.end_of(id),
        }
    }

    /// Like `submit`, but pads the transaction of a large task to exceed those that later claim or
    /// dead-letter it. Only the store knows its request limit, and the padding makes it reject now
    /// any task that it would reject later.
    pub(super) fn submit_with_room(&self, id: &Bytes, payload: Bytes) -> Txn {
        let key = self.key("task", id);
        let is_large = key.len() + payload.len() >= SMALL;
        let mut submit = self.submit(id, payload);
        if is_large {
            let padding = Bytes::from([&key[..], &key, &[0; 2 * Self::REASON]].concat());
            submit.failure.insert(0, Range::of(&padding).into());
        }
        submit
    }

    /// Returns the key that holds the result of task `id` once it has ended, or the reason why it
    /// was dead-lettered.
    pub fn result(&self, id: &Bytes) -> Bytes {
        self.key("result", id)
    }

    /// Returns the transaction that lists all claims, and the `limit` tasks that have waited
    /// longest since they were submitted or last claimed.
    pub(super) fn look(&self, limit: usize) -> Txn {
        let mut tasks = Range::of(self.all("task"));
        tasks.order = (By::Mod, Direction::Ascending);
        tasks.limit = u32::try_from(limit).unwrap_or(u32::MAX);
        Txn { success: vec![Range::of(self.all("claim")).into(), tasks.into()], ..Txn::default() }
    }

    /// Parses the response to [`look`](Queue::look).
    pub(super) fn view(&self, answer: &Answer) -> View {
        let [(claims, _), (tasks, count)] = last_ranges(answer);
        let claims: BTreeMap<_, _> = claims.iter().map(|kv| (self.id("claim", kv), kv)).collect();
        let named = tasks.iter().map(|task| (self.id("task", task), task));
        let free = named.filter(|(id, task)| is_free(task, claims.get(id).copied()));
        let free = free.map(|(id, _)| id).collect();
        View { free, listed: tasks.len(), more: count > tasks.len() as u64 }
    }

    /// Returns the transaction that reads a task, its claim, and its count of unseen claims.
    pub(super) fn read(&self, id: &Bytes) -> Txn {
        let reads = ["claim", "task", "unseen"].map(|part| Range::of(&self.key(part, id)).into());
        Txn { success: reads.into(), ..Txn::default() }
    }

    /// Parses the response to [`read`](Queue::read). Returns the task and its count of unseen
    /// claims, or `None` if the task is claimed or missing.
    pub(super) fn parse_unclaimed<'a>(
        &self,
        id: &Bytes,
        answer: &'a Answer,
    ) -> Option<(&'a KeyValue, u64)> {
        let [claim, task, unseen] = last_reads(answer);
        let task = task.filter(|task| task.key == self.key("task", id) && is_free(task, claim))?;
        // An older count belongs to an earlier task with the same ID.
        let unseen = unseen.filter(|kv| kv.mod_revision > task.create_revision);
        Some((task, unseen.and_then(|kv| kv.value.to_string().parse().ok()).unwrap_or(0)))
    }

    /// Returns the transaction that claims `task`, unless it has changed since the worker read it.
    /// The response holds the task and its claim, so a worker that retries recognizes its own
    /// claim.
    pub(super) fn claim(&self, task: &KeyValue, lease: LeaseId) -> Txn {
        let claim = self.key("claim", &self.id("task", task));
        let puts = vec![
            Put::new(&task.key, task.value.clone()).into(),
            Put { lease, ..Put::new(&claim, "") }.into(),
        ];
        let shown = vec![Range::of(&claim).into(), Range::of(&task.key).into()];
        change(&task.key, task.mod_revision, puts, shown)
    }

    /// Parses the claimed task from the response to [`claim`](Queue::claim). Returns `None` unless
    /// the claim has the lease `own`, as when another worker won the race.
    pub(super) fn parse_claimed(
        &self,
        answer: &Answer,
        own: LeaseId,
        unseen_claims: u64,
    ) -> Option<Task> {
        let [claim, task] = last_reads(answer);
        let id = self.id("claim", claim.filter(|claim| claim.lease == own)?);
        let task =
            task.filter(|task| task.key == self.key("task", &id) && !is_free(task, claim))?;

        // The submission and each claim raise the key's version by one. The submission is no
        // attempt, and neither is a claim that a worker took back before its user saw it.
        Some(Task {
            id,
            payload: task.value.clone(),
            attempt: task.version.saturating_sub(unseen_claims).saturating_sub(1),
            token: Token(task.mod_revision),
        })
    }

    /// Returns the transaction that increments a task's count of unseen claims, if the current
    /// claim has the lease `own`. Unseen claims do not count as attempts.
    pub(super) fn take_back(&self, id: &Bytes, own: LeaseId, unseen_claims: u64) -> Txn {
        let is_own = Compare::key(&self.key("claim", id), Relation::Equal, Property::Lease(own));
        let count = Put::new(&self.key("unseen", id), unseen_claims.saturating_add(1).to_string());
        Txn { compare: vec![is_own], success: vec![count.into()], failure: Vec::new() }
    }

    /// Returns the transaction that deletes this attempt's claim, which is left over if the task
    /// was deleted from outside.
    pub(super) fn release(&self, task: &Task) -> Txn {
        let claim = self.key("claim", &task.id);
        change(&claim, task.token.0, vec![Operation::DeleteRange((&claim).into())], Vec::new())
    }

    /// Returns the transaction that removes a task, stores its `result` and applies its `effect`,
    /// if this attempt is still the latest.
    pub(super) fn complete(&self, task: &Task, result: Bytes, effect: Vec<Operation>) -> Txn {
        let mut changes = self.remove(&task.id);
        changes.push(Put::new(&self.key("result", &task.id), result).into());
        changes.extend(effect);
        self.end(task, changes)
    }

    /// Returns the transaction that frees a task for its next attempt, or dead-letters it after the
    /// last one.
    pub(super) fn fail(&self, task: &Task, reason: Bytes) -> Txn {
        let changes = match task.attempt < self.max_attempts {
            true => vec![Operation::DeleteRange((&self.key("claim", &task.id)).into())],
            false => self.dead_letter(&task.id, task.payload.clone(), reason),
        };
        self.end(task, changes)
    }

    /// Returns the transaction that dead-letters an unclaimed task, or `None` if the task still has
    /// attempts left.
    pub(super) fn dead_letter_if_exhausted(
        &self,
        task: &KeyValue,
        unseen_claims: u64,
    ) -> Option<Txn> {
        let reason = "the last attempt ended without a result";
        let changes =
            || self.dead_letter(&self.id("task", task), task.value.clone(), reason.into());
        (task.version.saturating_sub(unseen_claims) > self.max_attempts)
            .then(|| change(&task.key, task.mod_revision, changes(), Vec::new()))
    }

    fn dead_letter(&self, id: &Bytes, payload: Bytes, reason: Bytes) -> Vec<Operation> {
        let mut changes = self.remove(id);
        changes.push(Put::new(&self.key("dead", id), payload).into());
        changes.push(Put::new(&self.key("result", id), reason).into());
        changes
    }

    fn remove(&self, id: &Bytes) -> Vec<Operation> {
        ["task", "claim"].map(|part| Operation::DeleteRange((&self.key(part, id)).into())).into()
    }

    /// Returns a transaction that applies `changes` if this attempt is the task's latest, and reads
    /// the task's status in either case.
    fn end(&self, task: &Task, changes: Vec<Operation>) -> Txn {
        change(&self.key("task", &task.id), task.token.0, changes, self.end_of(&task.id))
    }

    /// Returns the operations that read a task's `result` and `dead` keys.
    fn end_of(&self, id: &Bytes) -> Vec<Operation> {
        ["result", "dead"].map(|part| Range::of(&self.key(part, id)).into()).into()
    }

    pub(super) fn key(&self, part: &str, id: &Bytes) -> Bytes {
        [&self.name[..], b"/", part.as_bytes(), b"/", id].concat().into()
    }

    pub(super) fn all(&self, part: &str) -> Keys {
        Keys::prefix(&self.key(part, &Bytes::default()))
    }

    /// Extracts the task ID from a key of the form `NAME/<part>/ID`.
    pub(super) fn id(&self, part: &str, kv: &KeyValue) -> Bytes {
        let prefix = self.name.len() + part.len() + "//".len();
        kv.key.get(prefix..).unwrap_or_default().to_vec().into()
    }
}

/// Returns whether `task` is unclaimed. A claim is written in the same revision as its task, so an
/// older claim belongs to a deleted task with the same ID.
fn is_free(task: &KeyValue, claim: Option<&KeyValue>) -> bool {
    claim.is_none_or(|claim| claim.mod_revision < task.mod_revision)
}

/// Returns a transaction that applies `changes` if `key` still has the revision `seen`, and
/// performs `reads` in either case.
fn change(key: &Bytes, seen: Revision, changes: Vec<Operation>, reads: Vec<Operation>) -> Txn {
    Txn {
        compare: vec![Compare::key(key, Relation::Equal, Property::Mod(seen))],
        success: [changes, reads.clone()].concat(),
        failure: reads,
    }
}

/// Parses a task's status from the response to a transaction that submits, completes or fails it.
pub(super) fn status(answer: &Answer) -> Status {
    match last_reads(answer) {
        [None, _] => Status::Waiting,
        [Some(result), None] => Status::Done(result.value.clone()),
        [Some(reason), Some(_)] => Status::Dead(reason.value.clone()),
    }
}

/// Returns the first key that each of a transaction's last `N` operations has read.
pub(super) fn last_reads<const N: usize>(answer: &Answer) -> [Option<&KeyValue>; N] {
    last_ranges(answer).map(|(kvs, _)| kvs.first())
}

/// Returns the keys and the total count from each of a transaction's last `N` range reads.
fn last_ranges<const N: usize>(answer: &Answer) -> [(&[KeyValue], u64); N] {
    let last = if let Answer::Txn { answers, .. } = answer { answers.last_chunk() } else { None };
    core::array::from_fn(|place| match last.map(|last: &[Answer; N]| &last[place]) {
        Some(Answer::Range { kvs, count }) => (&kvs[..], *count),
        _ => (&[][..], 0),
    })
}
