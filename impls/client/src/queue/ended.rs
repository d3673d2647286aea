//! Lists and removes the tasks that have ended.
//!
//! A page takes several reads. None is at a past revision, which etcd may have compacted, and none
//! is a transaction, which a full etcd may refuse. To stay consistent, a page instead leaves out
//! the results that were written after it read the dead letters.

use bisim::store::{Bytes, Compare, Keys, Operation, Property, Range, Relation, Txn};

use super::layout::Folder;
use super::tasks::Queue;
use crate::etcd::Found;
use crate::proto::RangeRequest;
use crate::retry::Call;
use crate::{Error, Status};

/// A task that has completed or has been dead-lettered, as listed by [`Queue::results`].
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Ended {
    /// The id with which the task was submitted.
    pub id: Bytes,
    /// The task's final status: [`Status::Done`] with its result, or [`Status::Dead`] with the
    /// reason for its failure.
    pub status: Status,
}

/// A task that has used up its attempts without completing, as listed by [`Queue::dead_letters`].
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct DeadLetter {
    /// The id with which the task was submitted.
    pub id: Bytes,
    /// The payload with which the task was submitted.
    pub payload: Bytes,
    /// The reason why the last attempt failed.
    pub reason: Bytes,
}

impl Queue {
    /// Returns one page of at most `limit` completed or dead-lettered tasks, ordered by id.
    ///
    /// `after` is the last id of the previous page, or `None` for the first page. An empty page
    /// marks the end.
    ///
    /// # Errors
    /// [`Error::Unanswered`] after 15 seconds without a response, or [`Error::Refused`] if `limit`
    /// is 0.
    pub async fn results(&self, after: Option<&Bytes>, limit: u32) -> Result<Vec<Ended>, Error> {
        let (results, dead) = (&self.layout.results, &self.layout.dead);
        loop {
            let letters = self.read(page(dead, after, limit)?.keys_only()).await?;
            let kvs = self.read(page(results, after, limit)?).await?.kvs;
            let is_last = kvs.is_empty();
            let is_cut = letters.count > letters.kvs.len() as u64;
            let dead_ids = Vec::from_iter(letters.kvs.iter().map(|kv| dead.id(&kv.key)));
            let old = kvs.into_iter().filter(|result| result.mod_revision <= letters.revision);
            let ended = Vec::from_iter(old.map_while(|result| {
                let id = results.id(&result.key);
                match dead_ids.binary_search(&id) {
                    Ok(_) => Some(Ended { id, status: Status::Dead(result.value) }),
                    Err(place) if is_cut && place == dead_ids.len() => None,
                    Err(_) => Some(Ended { id, status: Status::Done(result.value) }),
                }
            }));
            if is_last || !ended.is_empty() {
                return Ok(ended);
            }
        }
    }

    /// Returns one page of at most `limit` tasks that have used up their attempts, ordered by id.
    ///
    /// `after` is the last id of the previous page, or `None` for the first page. An empty page
    /// marks the end.
    ///
    /// # Errors
    /// The same as for [`Queue::results`].
    pub async fn dead_letters(
        &self,
        after: Option<&Bytes>,
        limit: u32,
    ) -> Result<Vec<DeadLetter>, Error> {
        let (results, dead) = (&self.layout.results, &self.layout.dead);
        let (mut after, mut letters) = (after.cloned(), Vec::new());
        while letters.is_empty() {
            let Found { kvs, revision, .. } = self.read(page(dead, after.as_ref(), limit)?).await?;
            let Some(last) = kvs.last() else { break };
            after = Some(dead.id(&last.key));
            for letter in kvs {
                let id = dead.id(&letter.key);
                let result = self.read(RangeRequest::of(&results.key(&id))).await?.kvs.pop();
                if let Some(result) = result.filter(|result| result.mod_revision <= revision) {
                    letters.push(DeadLetter { id, payload: letter.value, reason: result.value });
                }
            }
        }
        Ok(letters)
    }

    /// Deletes the stored result of the finished task `id`, and its dead letter if it has one.
    /// Submitting the same id afterwards creates a new task.
    ///
    /// Returns `false`, and changes nothing, if there is no finished task with this id.
    ///
    /// # Errors
    /// [`Error::Unanswered`] after 15 seconds without a response; repeat the call.
    /// [`Error::Refused`] if etcd rejects the request.
    pub async fn remove(&self, id: impl Into<Bytes>) -> Result<bool, Error> {
        let (id, layout) = (id.into(), &self.layout);
        let keys = [&layout.results, &layout.dead, &layout.unseen].map(|folder| folder.key(&id));
        let found = self.read(RangeRequest::of(&keys[0]).keys_only()).await?;
        let Some(result) = found.kvs.first() else { return Ok(false) };
        // Compare the revision, so that a delayed retry cannot delete the result of a newer task
        // with the same id.
        let is_same = Compare::key(&keys[0], Relation::Equal, Property::Mod(result.mod_revision));
        let success = keys.map(|key| Operation::DeleteRange(Keys::One(key))).into();
        let request = Txn { compare: vec![is_same], success, failure: Vec::new() }.into();
        let answer = self.etcd.in_time(Call::new(&request).send(&self.etcd)).await?;
        answer.map(|_| true).map_err(|why| Error::Refused(why.to_string()))
    }

    async fn read(&self, range: RangeRequest) -> Result<Found, Error> {
        self.etcd.in_time(self.etcd.range(range)).await
    }
}

fn page(of: &Folder, after: Option<&Bytes>, limit: u32) -> Result<RangeRequest, Error> {
    if limit == 0 {
        return Err(Error::Refused("the page size `limit` must be at least 1".into()));
    }
    Ok((&Range { limit, ..Range::of(of.after(after)) }).into())
}
