//! The download of a backup from one member.

use std::collections::BTreeSet;

use bytes::Bytes;
use tokio::time::{Instant, timeout_at};

use super::router::PROMPT;
use super::{Client, refusal};
use crate::ErrorKind::Unavailable;
use crate::backup::folders::mismatch_warning;
use crate::network::wire::{Answer, Ask};
use crate::{Error, StateMachine, backup};

impl<M: StateMachine> Client<M> {
    /// Downloads a backup of the cluster's state, for
    /// [`Node::restore_cluster`](crate::Node::restore_cluster). The backup includes every command
    /// that completed before this call. [`BackupInfo`](crate::BackupInfo) reads its header.
    ///
    /// The client asks the followers before the leader, because a member pauses while it encodes
    /// its state. A member refuses if [digests](StateMachine::digest) differ and no majority has
    /// confirmed its state. If only a minority differs from it, the backup records a
    /// [warning](crate::BackupInfo::warnings). The encoding and each chunk of the download may each
    /// take ten times the client's timeout; there is no limit on the total time.
    ///
    /// The client then decodes the state once as `M`, on a thread of its own, so it needs memory
    /// for the state too. If that fails or panics, the backup succeeds and records a warning.
    pub async fn backup(&self) -> Result<Vec<u8>, Error> {
        // During a change of leader, the download can fail at every member, so retry once.
        match self.download_from_any().await {
            Err(why) if why.kind() == Unavailable => self.download_from_any().await,
            result => result,
        }
    }

    async fn download_from_any(&self) -> Result<Vec<u8>, Error> {
        let mut leader = self.status().await?;
        leader.peers.sort_by_key(|peer| (peer.silence.is_none(), peer.silence, peer.lag));
        let donors = leader.peers.iter().map(|peer| peer.id).chain([leader.id]);
        let donors = Vec::from_iter(donors.filter_map(|id| leader.members.address(id)));
        self.connect_to_first(&donors).await;
        let is_connected = |address: &&str| self.router.open_line(address).is_some();
        let (connected, others): (Vec<_>, Vec<_>) = donors.iter().copied().partition(is_connected);
        // A relay is an address that may lead to any member, such as a load balancer's. Each
        // download opens a new connection, so try each relay once for every member.
        let relays = self.router.relays();
        let relays = Vec::from_iter(relays.iter().map(String::as_str)).repeat(donors.len());

        // Try the connected members, then the relays (such as load balancers), then the other
        // members. If all downloads fail, report the last error of the first non-empty group.
        let mut cause = None;
        for group in [connected, relays, others] {
            let mut last = None;
            for address in group {
                match self.download(address).await {
                    Ok(backup) => return Ok(backup),
                    Err(why) => last = Some(why),
                }
            }
            cause = cause.or(last);
        }
        Err(cause.unwrap_or_else(|| {
            Unavailable.because("cannot take a backup: the cluster reports no members")
        }))
    }

    /// Dials all `addresses` concurrently, and waits for each dial in order until one succeeds.
    /// Waits for at most `PROMPT` in total.
    async fn connect_to_first(&self, addresses: &[&str]) {
        addresses.iter().for_each(|address| self.router.probe((*address).to_owned()));
        let deadline = Instant::now() + PROMPT;
        for address in addresses {
            if let Ok(Ok(_)) = timeout_at(deadline, self.router.line(address)).await {
                return;
            }
        }
    }

    async fn download(&self, at: &str) -> Result<Vec<u8>, Error> {
        // Use a separate connection, so that other requests do not queue behind the download.
        let router = self.router.fork();
        let ask = async |ask| router.ask_once(at, &ask, Instant::now() + 10 * self.timeout).await;
        let (name, size, warning) = match ask(Ask::Backup).await? {
            Answer::Backup { backup, size, warning } => (backup, size, warning),
            other => return Err(refusal(other)),
        };
        let donor = match ask(Ask::Status { of_leader: false }).await? {
            Answer::Status(status) => status,
            other => return Err(refusal(other)),
        };
        let mut bytes = Vec::new();
        while (bytes.len() as u64) < size {
            let part = ask(Ask::Part { backup: name, offset: bytes.len() as u64 }).await?;
            let Answer::Value(part) = part else {
                return Err(Unavailable.because(format!(
                    "{at} closed the connection during the backup: see that member's log"
                )));
            };
            bytes.extend_from_slice(&part);
        }
        let bytes = Bytes::from(bytes);
        let (mut info, state) = backup::decode(&bytes)?;
        (info.cluster, info.algorithm) = (Some(router.cluster.clone()), Some(donor.algorithm));
        let others = donor.peers.iter().filter(|peer| peer.mismatch.is_some());
        let others = BTreeSet::from_iter(others.map(|peer| peer.id));
        if !others.is_empty() {
            info.warnings.push(mismatch_warning(&[donor.id].into(), &others));
        }
        info.warnings.extend(warning);
        // Close the download connection now, so that the member frees its copy of the backup.
        drop(router);
        info.warnings.extend(backup::read_back::<M>(bytes.slice_ref(state)).await);
        info.log_warnings();
        Ok(backup::encode(info, &[state]))
    }
}
