//! The id of a connection's cluster, which each response must carry.

use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

use tokio::sync::watch;
use tonic::Status;

use crate::proto;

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
