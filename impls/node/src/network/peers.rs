//! The route to each peer.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use tokio::task::JoinHandle;

use super::wire::{Hello, Process};
use super::{Hub, Outbox, dial};
use crate::NodeId;

/// The pause between two attempts to reach a peer.
const REDIAL: Duration = Duration::from_millis(50);

/// The connections to the peers. A member sends to a peer over their oldest open connection (the
/// route), whichever side dialed it. So frames stay in order while that connection lasts, and a
/// member can reply to a node whose address it does not know.
#[derive(Default)]
pub(crate) struct Peers {
    /// The open connections, oldest first, each with the time at which it opened.
    connections: Vec<(Outbox, Instant)>,
    dialers: HashMap<NodeId, JoinHandle<()>>,
    /// The process at the end of each peer's latest route.
    processes: HashMap<NodeId, Process>,
}

impl Peers {
    pub(crate) fn open(&mut self, connection: Outbox) {
        self.connections.push((connection, Instant::now()));
    }

    pub(crate) fn close(&mut self, connection: &Outbox) {
        self.connections.retain(|(open, _)| open.id() != connection.id());
    }

    /// Returns whether the route to `peer` leads to another process than at the last call. A closed
    /// connection alone does not show that, because the peer may only hang or be cut off.
    pub(crate) fn has_restarted(&mut self, peer: NodeId) -> bool {
        let Some(process) = self.route(peer).map(Outbox::process) else { return false };
        self.processes.insert(peer, process).is_some_and(|earlier| earlier != process)
    }

    pub(crate) fn route(&self, to: NodeId) -> Option<&Outbox> {
        self.connections.iter().map(|(open, _)| open).find(|open| open.peer() == Some(to))
    }

    /// Returns whether to accept input from `connection`. While one process is connected as a peer,
    /// a second process with the same id is ignored, because it may run on a copy of the folder. So
    /// a restarted peer is ignored until this member notices that the old connection has closed.
    pub(crate) fn is_heard(&self, connection: &Outbox, hub: &Hub) -> bool {
        let Some(peer) = connection.peer() else { return true };
        let is_first = self.route(peer).is_none_or(|it| it.process() == connection.process());
        let has_waited = |(open, since): &(Outbox, Instant)| {
            open.id() == connection.id() && since.elapsed() > hub.election_timeout()
        };
        if !is_first && self.connections.iter().any(has_waited) {
            let cure = "stop the process that runs on a copy of the data folder";
            hub.warn(format!("two processes claim to be member {}: {cure}", peer.0));
        }
        is_first
    }

    /// Spawns a task that dials a peer and then reads from the connection. Does nothing while an
    /// earlier such task for that peer is running.
    pub(crate) fn dial(&mut self, hub: &Arc<Hub>, to: NodeId, address: &str) {
        self.dialers.retain(|_, dialer| !dialer.is_finished());
        self.dialers.entry(to).or_insert_with(|| {
            let (hub, address) = (Arc::clone(hub), address.to_owned());
            tokio::spawn(async move {
                let hello =
                    Hello::Peer { from: hub.identity.clone(), to, origin: hub.origin.get() };
                let dialed = dial(&address, &hub.security, &hello, hub.process, hub.patience());
                let dialed = dialed.await;
                hub.failures.send_modify(|all| _ = all.insert(to, dialed.as_ref().err().cloned()));
                match dialed {
                    Ok((inbox, _)) => hub.relay(inbox).await,
                    Err(why) => hub.warn(format!("member {} is unreachable: {why}", to.0)),
                }
                tokio::time::sleep(REDIAL).await;
            })
        });
    }
}
