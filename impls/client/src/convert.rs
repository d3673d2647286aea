//! Conversions between the types of `bisim::store` and etcd's gRPC messages.

use bisim::store::{
    Answer, By, Compare, Direction, Event, KeyValue, Keys, LeaseId, Operation, Property, Put,
    Range, Relation, Response, Revision, Txn,
};

use crate::proto;

/// Returns etcd's fields `key` and `range_end` for `keys`.
pub(crate) fn bounds(keys: &Keys) -> (Vec<u8>, Vec<u8>) {
    match keys {
        Keys::One(key) => (key.to_vec(), Vec::new()),
        // This range is empty. Send fixed bounds, because etcd would read an empty `range_end` as a
        // single key, and `[0]` as no upper bound.
        Keys::Between(first, end) if end <= first && !first.is_empty() => (vec![1], vec![1]),
        Keys::Between(first, end) => (first.to_vec(), end.to_vec()),
        Keys::From(first) => (first.to_vec(), vec![0]),
    }
}

impl From<&Range> for proto::RangeRequest {
    fn from(range: &Range) -> Self {
        let (key, range_end) = bounds(&range.keys);
        let (by, direction) = range.order;
        Self {
            key,
            range_end,
            limit: range.limit.into(),
            revision: 0,
            keys_only: false,
            count_only: false,
            sort_order: match direction {
                // Key order is the default. Before version 3.7, asking for it explicitly can make
                // etcd load the whole range before it applies the limit.
                Direction::Ascending if by == By::Key => 0,
                Direction::Ascending => 1,
                Direction::Descending => 2,
            },
            sort_target: match by {
                By::Key => 0,
                By::Version => 1,
                By::Create => 2,
                By::Mod => 3,
                By::Value => 4,
            },
            max_create_revision: range.max_create_revision.0,
        }
    }
}

impl proto::RangeRequest {
    pub(crate) fn of(keys: impl Into<Keys>) -> Self {
        (&Range::of(keys)).into()
    }

    pub(crate) fn keys_only(self) -> Self {
        Self { keys_only: true, ..self }
    }

    pub(crate) fn count_only(self) -> Self {
        Self { count_only: true, ..self }
    }

    pub(crate) fn at(self, Revision(revision): Revision) -> Self {
        Self { revision, ..self }
    }
}

impl From<&Put> for proto::PutRequest {
    fn from(Put { key, value, lease }: &Put) -> Self {
        Self { key: key.to_vec(), value: value.to_vec(), lease: lease.0, ignore_value: false }
    }
}

impl From<&Keys> for proto::DeleteRangeRequest {
    fn from(keys: &Keys) -> Self {
        let (key, range_end) = bounds(keys);
        Self { key, range_end }
    }
}

impl From<&Compare> for proto::Compare {
    fn from(compare: &Compare) -> Self {
        let (key, range_end) = bounds(&compare.keys);
        let (target, value) = match &compare.property {
            Property::Version(version) => (0, proto::Target::Version(*version)),
            Property::Create(revision) => (1, proto::Target::Create(revision.0)),
            Property::Mod(revision) => (2, proto::Target::Mod(revision.0)),
            Property::Value(value) => (3, proto::Target::Value(value.to_vec())),
            Property::Lease(lease) => (4, proto::Target::Lease(lease.0)),
        };
        let result = match compare.relation {
            Relation::Equal => 0,
            Relation::Greater => 1,
            Relation::Less => 2,
            Relation::NotEqual => 3,
        };
        Self { result, target, key, value: Some(value), range_end }
    }
}

impl From<&Txn> for proto::TxnRequest {
    fn from(txn: &Txn) -> Self {
        let operations = |list: &[Operation]| {
            list.iter().map(|one| proto::RequestOp { request: Some(one.into()) }).collect()
        };
        Self {
            compare: txn.compare.iter().map(Into::into).collect(),
            success: operations(&txn.success),
            failure: operations(&txn.failure),
        }
    }
}

impl From<&Operation> for proto::Request {
    fn from(operation: &Operation) -> Self {
        match operation {
            Operation::Range(range) => Self::Range(range.into()),
            Operation::Put(put) => Self::Put(put.into()),
            Operation::DeleteRange(keys) => Self::DeleteRange(keys.into()),
            Operation::Txn(txn) => Self::Txn(txn.into()),
        }
    }
}

impl proto::Request {
    /// Reads several ranges at one revision.
    pub(crate) fn reads<const N: usize>(ranges: [proto::RangeRequest; N]) -> Self {
        let success = ranges.map(|range| proto::RequestOp { request: Some(Self::Range(range)) });
        Self::Txn(proto::TxnRequest { success: success.into(), ..Default::default() })
    }

    /// Returns the first key of a range, or of a transaction's first comparison. etcd serves the
    /// request only if the user may read that key.
    pub(crate) fn read_key(&self) -> Option<&[u8]> {
        match self {
            Self::Range(range) => Some(&range.key),
            Self::Txn(txn) => txn.compare.first().map(|compare| &*compare.key),
            Self::Put(_) | Self::DeleteRange(_) => None,
        }
    }

    /// Returns whether the request can change a key.
    pub(crate) fn writes(&self) -> bool {
        match self {
            Self::Range(_) => false,
            Self::Put(_) | Self::DeleteRange(_) => true,
            Self::Txn(txn) => {
                let operations = txn.success.iter().chain(&txn.failure);
                operations.flat_map(|operation| &operation.request).any(Self::writes)
            }
        }
    }
}

fn response(header: Option<proto::Header>, answer: Answer) -> Response {
    Response { revision: Revision(header.unwrap_or_default().revision), answer }
}

impl From<proto::RangeResponse> for Response {
    fn from(range: proto::RangeResponse) -> Self {
        let kvs = range.kvs.into_iter().map(Into::into).collect();
        response(range.header, Answer::Range { kvs, count: range.count })
    }
}

impl From<proto::PutResponse> for Response {
    fn from(put: proto::PutResponse) -> Self {
        response(put.header, Answer::Put)
    }
}

impl From<proto::DeleteRangeResponse> for Response {
    fn from(delete: proto::DeleteRangeResponse) -> Self {
        response(delete.header, Answer::DeleteRange { deleted: delete.deleted })
    }
}

impl From<proto::TxnResponse> for Response {
    fn from(txn: proto::TxnResponse) -> Self {
        let answer = |operation| match operation {
            proto::Response::Range(range) => Response::from(range).answer,
            proto::Response::Put(put) => Response::from(put).answer,
            proto::Response::DeleteRange(delete) => Response::from(delete).answer,
            proto::Response::Txn(txn) => Response::from(txn).answer,
        };
        let answers = txn.responses.into_iter().filter_map(|operation| operation.response);
        let answers = answers.map(answer).collect();
        response(txn.header, Answer::Txn { succeeded: txn.succeeded, answers })
    }
}

impl From<proto::LeaseResponse> for Response {
    fn from(lease: proto::LeaseResponse) -> Self {
        response(lease.header, Answer::Lease)
    }
}

impl From<proto::KeyValue> for KeyValue {
    fn from(kv: proto::KeyValue) -> Self {
        Self {
            key: kv.key.into(),
            value: kv.value.into(),
            create_revision: Revision(kv.create_revision),
            mod_revision: Revision(kv.mod_revision),
            version: kv.version,
            lease: LeaseId(kv.lease),
        }
    }
}

impl From<proto::Event> for Event {
    fn from(event: proto::Event) -> Self {
        let kv = KeyValue::from(event.kv.unwrap_or_default());
        match event.kind {
            0 => Self::Put(kv),
            _ => Self::Delete { key: kv.key, mod_revision: kv.mod_revision },
        }
    }
}
