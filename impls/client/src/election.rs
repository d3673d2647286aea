//! Notices a change of leader under a request.
//!
//! A member forwards a write to its leader. If that one has died, the member stays silent for 7
//! seconds. A retry on a shorter timer would add load whenever etcd is merely slow.

use std::time::Duration;

use tokio::sync::{Mutex, watch};
use tokio::time::sleep;

use crate::proto::{Header, StatusResponse};
use crate::transport::{DEADLINE, Lane, Transport};

/// The time between two questions for the term, while a request has no answer.
const POLL: Duration = Duration::from_millis(400);

/// The latest Raft term that a connection has seen; 0 for none.
#[derive(Debug, Default)]
pub(crate) struct Term {
    latest: watch::Sender<u64>,
    /// One of the requests that wait asks for all.
    polling: Mutex<()>,
}

impl Term {
    pub(crate) fn observe(&self, header: Option<&Header>) {
        let term = header.map_or(0, |header| header.raft_term);
        self.latest.send_if_modified(|latest| std::mem::replace(latest, term.max(*latest)) < term);
    }

    /// Waits a moment, and then until there has been an election since the call.
    pub(crate) async fn changed(&self, transport: &Transport) {
        let mut latest = self.latest.subscribe();
        let before = *latest.borrow();
        sleep(POLL).await;
        let poll = async {
            let _alone = self.polling.lock().await;
            loop {
                sleep(POLL).await;
                let status = transport.call((Lane::Requests, "Maintenance/Status"), (), DEADLINE);
                if let Ok((StatusResponse { header }, _)) = status.await {
                    self.observe(header.as_ref());
                }
            }
        };
        tokio::select! {
            _ = latest.wait_for(|term| before != 0 && *term > before) => {}
            () = poll => {}
        }
    }
}
