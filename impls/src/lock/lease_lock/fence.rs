//! Fencing: a resource rejects any token below the highest that it has seen.

use alloc::vec;
use alloc::vec::Vec;

use super::Token;
use crate::store::{
    Answer, Bytes, Compare, Operation, Property, Put, Range, Relation, Response, Revision, Txn,
};

/// Returns a transaction that applies `operations` unless the resource has seen a token greater
/// than `token`.
///
/// The key `fence` stores the highest token and the `number` of its last write, so a delayed
/// duplicate of the transaction does nothing. A holder must use an increasing `number` for each
/// write. The comparisons in `also` must hold too.
///
/// A read must raise the fence too, so pass it in `operations`, with a `number` of its own.
/// Otherwise an earlier holder can write after your read, and you overwrite its update.
/// [`Request::Write`](super::Request::Write) needs no such read, because it also requires that the
/// holder's key still exists.
///
/// A resource outside the store needs the same rule: keep the greatest token of any read or write,
/// and refuse smaller ones. For tokens, see Burrows, *The Chubby lock service*, 2006, section 2.4,
/// and Kleppmann 2016.
pub fn fenced(
    fence: &Bytes,
    token: Token,
    number: u64,
    also: &[Compare],
    operations: Vec<Operation>,
) -> Txn {
    let own = Bytes::from(&*alloc::format!("{:020} {number:020}", token.0.0));
    let compare = |relation, property| {
        let mut all = vec![Compare::key(fence, relation, property)];
        all.extend_from_slice(also);
        all
    };
    let mut write = vec![Put::new(fence, own.clone()).into()];
    write.extend(operations);
    // A comparison with the value of a missing key fails, so the first write is a separate case.
    let first = Txn {
        compare: compare(Relation::Equal, Property::Version(0)),
        success: write.clone(),
        failure: vec![Range::of(fence).into()],
    };
    Txn {
        compare: compare(Relation::Less, Property::Value(own)),
        success: write,
        failure: vec![Operation::Txn(first)],
    }
}

/// The outcome of a [`fenced`] transaction.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outcome {
    /// The store applied the operations.
    Accepted,
    /// The store had already applied the operations, for an earlier copy of the transaction.
    Repeated,
    /// A comparison failed, and the store changed nothing.
    Refused,
}

/// Reads the outcome of a [`fenced`] transaction from the store's response.
pub fn outcome(txn: &Txn, response: &Response) -> Outcome {
    // The outer transaction succeeds if the fence exists and is below this write, and the `also`
    // comparisons of `fenced` hold.
    let Answer::Txn { succeeded: false, answers } = &response.answer else {
        return Outcome::Accepted;
    };

    // Otherwise the store ran the nested one, which succeeds if there is no fence and `also` holds.
    match &answers[..] {
        [Answer::Txn { succeeded: true, .. }] => Outcome::Accepted,
        // Both failed, and the nested one read the fence. If the fence has the value that `txn`
        // puts there, an earlier copy of `txn` has succeeded.
        [Answer::Txn { answers, .. }] => match (&answers[..], txn.success.first()) {
            ([Answer::Range { kvs, .. }], Some(Operation::Put(fence_put)))
                if kvs.first().is_some_and(|kv| kv.value == fence_put.value) =>
            {
                Outcome::Repeated
            }
            _ => Outcome::Refused,
        },
        _ => Outcome::Refused,
    }
}

/// Parses the token from the value of a fence key. Returns `None` if the value does not start with
/// a token.
pub fn token_in(fence: &[u8]) -> Option<Token> {
    let token = core::str::from_utf8(fence).ok()?.split(' ').next()?;
    Some(Token(Revision(token.parse().ok()?)))
}
