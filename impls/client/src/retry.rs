//! Retries a request until etcd responds or refuses.
//!
//! A request is retried after an `Error::Unanswered`, such as a silent or broken connection, or an
//! election. By default, a slow key-value request does not time out while its connection
//! still receives data.

use std::fmt::Display;
use std::time::Duration;

use bisim::store::Error::{TooLarge, TooManyOperations};
use bisim::store::{self, Operation, Request};

use crate::backoff::Backoff;
use crate::error::is_full;
use crate::etcd::Outcome;
use crate::settle::settle;
use crate::{Error, Etcd, proto};

/// A request that is safe to send more than once, with the state of its retries.
pub(crate) struct Call<'a> {
    request: &'a Request,
    /// The gRPC message, if this is a key-value request.
    message: Option<proto::Request>,
    /// True if etcd may have applied an attempt without confirming it.
    pub(crate) is_in_doubt: bool,
    /// The time to live in etcd's answer, if it has granted or renewed a lease.
    pub(crate) lease_ttl: Option<Duration>,
}

impl<'a> Call<'a> {
    pub(crate) fn new(request: &'a Request) -> Self {
        let message = match request {
            Request::Operation(operation) => Some(operation.into()),
            _ => None,
        };
        Self { request, message, is_in_doubt: false, lease_ttl: None }
    }

    /// Makes the multi-key ranges in the transaction's success branch return keys without values.
    /// etcd 3.7 then omits their leases too.
    pub(crate) fn names_only(&mut self) -> &mut Self {
        self.each(|operation| {
            if let proto::Request::Range(range) = operation {
                range.keys_only = !range.range_end.is_empty();
            }
        })
    }

    /// Omits the value from the transaction's put of `key`, and tells etcd to keep the current one.
    pub(crate) fn keeping_value(&mut self, key: &[u8]) -> &mut Self {
        self.each(|operation| match operation {
            proto::Request::Put(put) if put.key == key => {
                (put.value, put.ignore_value) = (Vec::new(), true);
            }
            _ => {}
        })
    }

    /// Calls `visit` on each operation in the transaction's success branch.
    fn each(&mut self, visit: impl FnMut(&mut proto::Request)) -> &mut Self {
        if let Some(proto::Request::Txn(txn)) = &mut self.message {
            txn.success.iter_mut().flat_map(|operation| &mut operation.request).for_each(visit);
        }
        self
    }

    /// Sends the request, and retries with backoff until etcd responds or refuses. On the retry of
    /// a key-value request, an `Error::Refused` becomes `Error::Unanswered`, because an earlier
    /// attempt may have been applied.
    pub(crate) async fn send(&mut self, etcd: &Etcd) -> Outcome {
        let mut backoff = Backoff::up_to(etcd.deadline);
        let has_others = etcd.shared.transport.turns_per_round() > 1;
        loop {
            let is_first = !self.is_in_doubt;
            match (self.send_copy(etcd).await, self.request) {
                (Err(Error::Unanswered(_)), _) => self.is_in_doubt = true,
                (Err(Error::Refused(why)), Request::Operation(_)) if !is_first => {
                    return Err(unknown(why));
                }
                // Limits can differ by member, so another may have applied an earlier attempt.
                (Ok(Err(why @ (TooLarge | TooManyOperations))), _) if !is_first && has_others => {
                    return Err(unknown(why));
                }
                (Ok(Err(store::Error::LeaseNotFound)), Request::LeaseRevoke(_)) if is_first => {
                    return Err(Error::Lost);
                }
                (outcome, _) => return outcome,
            }
            backoff.wait().await;
        }
    }

    async fn send_copy(&mut self, etcd: &Etcd) -> Outcome {
        let outcome = match self.message.clone() {
            Some(message) => etcd.operate_in_turn(message).await,
            None => {
                etcd.until_election(etcd.execute_with_ttl(self.request, &mut self.lease_ttl)).await
            }
        };
        let why = match outcome {
            Err(Error::Unanswered(why)) if is_full(&why) => why,
            other => return other,
        };
        // The database is full, but etcd may have applied the request anyway. Find the outcome only
        // for a transaction: the clients put keys only in transactions, and an unused lease is
        // harmless.
        let Request::Operation(Operation::Txn(txn)) = self.request else {
            return Err(Error::Refused(why));
        };
        self.is_in_doubt = true;
        match settle(etcd, txn).await {
            Ok(Some(response)) => Ok(Ok(response)),
            Ok(None) => Err(Error::Refused(why)),
            Err(_) => Err(Error::Unanswered(why)),
        }
    }
}

fn unknown(refusal: impl Display) -> Error {
    let doubt = "the outcome of the first attempt is unknown, and etcd rejected the retry";
    Error::Unanswered(format!("{doubt}: {refusal}"))
}
