//! Reads, lists and removes the tasks that have ended.

use std::mem::take;

use bisim::store::{Bytes, Compare, Keys, Operation, Property, Range, Relation, Txn};

use super::Queue;
use super::layout::Folder;
use crate::convert::last_reads;
use crate::etcd::Found;
use crate::proto::{RangeRequest, Request};
use crate::retry::Call;
use crate::{Error, Status};

/// A task that has ended.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Ended {
    /// The name under which it was submitted.
    pub id: Bytes,
    /// [`Status::Done`] or [`Status::Dead`].
    pub status: Status,
}

/// A task whose last attempt has failed.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct DeadLetter {
    /// The name under which it was submitted.
    pub id: Bytes,
    /// Its data.
    pub payload: Bytes,
    /// The reason why the last attempt failed.
    pub reason: Bytes,
}

impl Queue {
    /// A page of at most `limit` tasks that are done or dead, in the order of their ids. `after` is
    /// the last id of the page before. The page after the last one is empty.
    ///
    /// # Errors
    /// [`Error::Unanswered`] after 15 seconds. [`Error::Refused`] if `limit` is 0.
    pub async fn results(&self, after: Option<&Bytes>, limit: u32) -> Result<Vec<Ended>, Error> {
        let (results, dead) = (&self.layout.results, &self.layout.dead);
        let Found { kvs, revision, .. } = self.page(results, after, limit).await?;
        let (Some(first), Some(last)) = (kvs.first(), kvs.last()) else { return Ok(Vec::new()) };
        let [first, last] = [first, last].map(|kv| results.id(&kv.key));
        let letters = RangeRequest::of(Keys::Between(dead.key(&first), dead.successor(&last)));
        let letters = self.read(letters.keys_only().at(revision)).await?.kvs;
        let ended = kvs.into_iter().map(|result| {
            let id = results.id(&result.key);
            match letters.binary_search_by_key(&&dead.key(&id), |letter| &letter.key) {
                Ok(_) => Ended { id, status: Status::Dead(result.value) },
                Err(_) => Ended { id, status: Status::Done(result.value) },
            }
        });
        Ok(ended.collect())
    }

    /// A page of dead letters, as in [`Queue::results`].
    ///
    /// # Errors
    /// As for [`Queue::results`].
    pub async fn dead_letters(
        &self,
        after: Option<&Bytes>,
        limit: u32,
    ) -> Result<Vec<DeadLetter>, Error> {
        let Found { kvs, revision, .. } = self.page(&self.layout.dead, after, limit).await?;
        let mut letters = Vec::new();
        for letter in kvs {
            let id = self.layout.dead.id(&letter.key);
            let result = RangeRequest::of(&self.layout.results.key(&id)).at(revision);
            let reason = self.read(result).await?.kvs.pop().map(|kv| kv.value).unwrap_or_default();
            letters.push(DeadLetter { id, payload: letter.value, reason });
        }
        Ok(letters)
    }

    /// Removes the result and the dead letter of a task. After that, the same id makes a new task.
    /// Returns false, and changes nothing, if no task with this id has ended.
    ///
    /// # Errors
    /// [`Error::Unanswered`] after 15 seconds: repeat the call. [`Error::Refused`] if etcd refuses.
    pub async fn remove(&self, id: impl Into<Bytes>) -> Result<bool, Error> {
        let (id, layout) = (id.into(), &self.layout);
        let keys = [&layout.results, &layout.dead, &layout.unseen].map(|folder| folder.key(&id));
        let found = self.read(RangeRequest::of(&keys[0]).keys_only()).await?;
        let Some(result) = found.kvs.first() else { return Ok(false) };
        // A late copy must not remove the result of a new task.
        let is_same = Compare::key(&keys[0], Relation::Equal, Property::Mod(result.mod_revision));
        let success = keys.map(|key| Operation::DeleteRange(Keys::One(key))).into();
        let request = Txn { compare: vec![is_same], success, failure: Vec::new() }.into();
        let answer = self.etcd.in_time(Call::new(&request).send(&self.etcd)).await?;
        answer.map(|_| true).map_err(|why| Error::Refused(why.to_string()))
    }

    /// Reads the status of a task that was in the queue.
    pub(super) async fn status_of_submitted(&self, id: &[u8]) -> Result<Status, Error> {
        let [task, result, dead] = [&self.layout.tasks, &self.layout.results, &self.layout.dead]
            .map(|folder| RangeRequest::of(&folder.key(id)));
        let reads = Request::reads([task.keys_only(), result, dead.keys_only()]);
        let unknown = |why| Error::Unanswered(format!("the task was submitted, but {why}"));
        let mut response = match self.etcd.in_time(self.etcd.read(reads)).await {
            Err(Error::Refused(why)) => Err(unknown(format!("its status cannot be read: {why}"))),
            response => response,
        }?;
        match last_reads(&mut response.answer) {
            [_, Some(result), None] => Ok(Status::Done(take(&mut result.value))),
            [_, Some(reason), Some(_)] => Ok(Status::Dead(take(&mut reason.value))),
            [Some(_), None, _] => Ok(Status::Waiting),
            [None, None, _] => Err(unknown("it was removed before its result was read".into())),
        }
    }

    async fn page(&self, of: &Folder, after: Option<&Bytes>, limit: u32) -> Result<Found, Error> {
        if limit == 0 {
            return Err(Error::Refused("the limit of a page must be at least 1".into()));
        }
        self.read((&Range { limit, ..Range::of(of.after(after)) }).into()).await
    }

    async fn read(&self, range: RangeRequest) -> Result<Found, Error> {
        self.etcd.in_time(self.etcd.range(range)).await
    }
}
