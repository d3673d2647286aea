//! Finds the outcome of a transaction that etcd has answered with "space exceeded".
//!
//! etcd applies the writes that cross its quota, and then reports the error. From then on it
//! refuses a transaction with a put in either branch, so the client cannot ask again. But etcd
//! still serves reads. The client reads at one revision, and computes the response that a retry
//! would have got at that revision.
//!
//! Before 3.4.20, and from 3.5.0 to 3.5.6, a full etcd also refuses transactions without puts. This
//! module handles those in the same way, because it needs only reads.

use bisim::store::{
    Answer, Compare, KeyValue, Operation, Property, Range, Relation, Response, Revision, Txn,
};

use crate::etcd::Found;
use crate::proto::RangeRequest;
use crate::{Error, Etcd};

/// Computes, from reads alone, the response that a retry of `txn` would get. Returns `None` if the
/// retry would change a key. If the comparisons of `txn` guard against duplicates, `None` shows
/// that the first attempt was not applied.
pub(crate) async fn settle(etcd: &Etcd, txn: &Txn) -> Result<Option<Response>, Error> {
    let mut snapshot = Snapshot { etcd, revision: None };
    let answer = snapshot.answer(txn).await?;
    Ok(answer.zip(snapshot.revision).map(|(answer, revision)| Response { revision, answer }))
}

/// A consistent view of etcd: every read uses the revision of the first one.
struct Snapshot<'a> {
    etcd: &'a Etcd,
    revision: Option<Revision>,
}

impl Snapshot<'_> {
    async fn read(&mut self, range: &Range) -> Result<Found, Error> {
        let request = RangeRequest::from(range).at(self.revision.unwrap_or_default());
        let found = self.etcd.range(request).await?;
        self.revision.get_or_insert(found.revision);
        Ok(found)
    }

    async fn answer(&mut self, txn: &Txn) -> Result<Option<Answer>, Error> {
        let mut succeeded = true;
        for compare in &txn.compare {
            // The clients compare only single keys, so the first result is the only one.
            let found = self.read(&Range::of(compare.keys.clone())).await?;
            succeeded &= holds(compare, found.kvs.first());
        }
        let mut answers = Vec::new();
        for operation in if succeeded { &txn.success } else { &txn.failure } {
            let answer = match operation {
                Operation::Range(range) => {
                    let Found { kvs, count, .. } = self.read(range).await?;
                    Some(Answer::Range { kvs, count })
                }
                Operation::DeleteRange(keys) => {
                    let found = self.read(&Range::of(keys.clone())).await?;
                    (found.count == 0).then_some(Answer::DeleteRange { deleted: 0 })
                }
                Operation::Txn(nested) => Box::pin(self.answer(nested)).await?,
                Operation::Put(_) => None,
            };
            let Some(answer) = answer else { return Ok(None) };
            answers.push(answer);
        }
        Ok(Some(Answer::Txn { succeeded, answers }))
    }
}

fn holds(compare: &Compare, kv: Option<&KeyValue>) -> bool {
    let order = match (&compare.property, kv) {
        (Property::Value(_), None) => return false,
        (Property::Value(value), Some(kv)) => kv.value.cmp(value),
        (Property::Version(version), _) => kv.map_or(0, |kv| kv.version).cmp(version),
        (Property::Create(at), _) => kv.map_or(0, |kv| kv.create_revision.0).cmp(&at.0),
        (Property::Mod(at), _) => kv.map_or(0, |kv| kv.mod_revision.0).cmp(&at.0),
        (Property::Lease(lease), _) => kv.map_or(0, |kv| kv.lease.0).cmp(&lease.0),
    };
    match compare.relation {
        Relation::Equal => order.is_eq(),
        Relation::Greater => order.is_gt(),
        Relation::Less => order.is_lt(),
        Relation::NotEqual => order.is_ne(),
    }
}
