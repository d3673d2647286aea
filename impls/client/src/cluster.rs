//! Checks that all endpoints belong to one cluster.
//!
//! Each response carries its cluster's id, and a different id proves a different cluster. An equal
//! id proves nothing: it is a hash of the peer addresses and the cluster's token, so all lone
//! servers with default settings share one. The client therefore also grants a lease at one
//! endpoint, and revokes it at the other.

use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::sync::{Arc, Weak};

use bisim::store::{self, LeaseId, Request};
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::sleep;
use tonic::Status;

use crate::backoff::SOON;
use crate::etcd::Shared;
use crate::link::{DEADLINE, Lane};
use crate::user::new_name;
use crate::{Error, Etcd, proto, runtime};

/// The state that a connection shares with its checks of endpoints.
#[derive(Debug, Default)]
pub(crate) struct Cluster {
    /// The id in the first response; 0 until then.
    id: AtomicU64,
    /// The error message for all later requests, once the client has met another cluster or a
    /// restored one.
    pub(crate) fault: watch::Sender<Option<String>>,
}

impl Cluster {
    /// Stops the connection, and fails, if `reply` comes from a cluster with another id.
    pub(crate) fn check(&self, reply: &impl Reply) -> Result<(), Status> {
        let id = reply.cluster_id();
        match self.id.compare_exchange(0, id, Relaxed, Relaxed) {
            Err(first) if id != 0 && id != first => {
                let why = format!(
                    "etcd responded with the cluster ids {first:x} and {id:x}, so the endpoints \
                     belong to different clusters, or one was restored from a snapshot; list only \
                     the members of one cluster, and reconnect"
                );
                self.fault.send_replace(Some(why.clone()));
                // The other cluster may have applied the request.
                Err(Status::unknown(why))
            }
            _ => Ok(()),
        }
    }
}

/// A response of etcd.
pub(crate) trait Reply: prost::Message + Default + 'static {
    /// Returns the id of the responding cluster, or 0 if a proxy has made the response itself.
    fn cluster_id(&self) -> u64;
}

macro_rules! replies {
    ($($name:ident),+) => {$(
        impl Reply for proto::$name {
            fn cluster_id(&self) -> u64 {
                self.header.as_ref().map_or(0, |header| header.cluster_id)
            }
        }
    )+};
}

replies!(RangeResponse, PutResponse, DeleteRangeResponse, TxnResponse, LeaseResponse);
replies!(WatchResponse, StatusResponse, AuthenticateResponse);

impl Etcd {
    /// Compares each other endpoint with the current one, and fails if it belongs to another
    /// cluster. An endpoint that stays silent for a second is compared in the background.
    pub(crate) async fn check_endpoints(&self) -> Result<(), Error> {
        let (current, others) = self.shared.transport.split();
        let (current, mut checks) = (Self::over(current), JoinSet::new());
        // The caller's runtime may be unable to run tasks, as under `Handle::block_on`.
        let runtime = runtime::handle().map_err(Error::Refused)?;
        for other in others {
            let (current, other) = (current.clone(), Self::over(other));
            let check = async move {
                let is_done = compare_endpoint(&current, &other.patient(SOON)).await;
                (!is_done).then_some(other)
            };
            checks.spawn_on(check, &runtime);
        }
        let unchecked = checks.join_all().await.into_iter().flatten();
        self.check_history()?;

        for other in unchecked {
            runtime.spawn(compare_later(Arc::downgrade(&self.shared), current.clone(), other));
        }
        Ok(())
    }
}

/// Retries a comparison until it is done, or until the user has dropped the `connection`.
async fn compare_later(connection: Weak<Shared>, known: Etcd, other: Etcd) {
    loop {
        sleep(DEADLINE).await;
        if connection.strong_count() == 0 || compare_endpoint(&known, &other).await {
            return;
        }
    }
}

/// Compares each address of the endpoint `other` with `known`. Returns false if one needs a retry.
async fn compare_endpoint(known: &Etcd, other: &Etcd) -> bool {
    let (transport, mut attempts, mut is_done) = (&other.shared.transport, 0, true);
    while transport.is_untried(attempts) {
        let turn = *transport.turns.borrow();
        is_done &= compare(known, other).await;
        transport.fail_over(turn, Lane::Requests);
        attempts += 1;
    }
    is_done
}

/// Stops the connection if `other` is another cluster than `known`. Returns false if it cannot
/// tell.
async fn compare(known: &Etcd, other: &Etcd) -> bool {
    // The read compares the ids. An endpoint that refuses the client serves it no foreign data.
    if let Err(why) = other.probe().await {
        return matches!(why, Error::Refused(_));
    }
    let id = LeaseId(new_name());
    // The time to live matters only if this future is dropped, or `known` fails.
    if !matches!(known.execute(&Request::LeaseGrant { id, ttl: 30 }).await, Ok(Ok(_))) {
        return false;
    }
    let revoke = Request::LeaseRevoke(id);
    let at_other = other.execute(&revoke).await;
    if matches!(at_other, Ok(Ok(_))) {
        return true;
    }

    // Revocations are linearizable, so in one cluster none succeeds after another has found no
    // lease.
    let has_outlived = matches!(known.execute(&revoke).await, Ok(Ok(_)));
    let is_foreign = has_outlived && at_other == Ok(Err(store::Error::LeaseNotFound));
    if is_foreign {
        let why = "the endpoints belong to different clusters, since one lacks a lease that \
                   another has granted; list only the members of one cluster, and reconnect";
        known.shared.transport.cluster.fault.send_replace(Some(why.into()));
    }
    is_foreign
}
