//! The connections of a member: the inputs that they bring, and the route to each peer.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use bytes::Bytes;
use tokio::sync::watch;
use tokio::task::JoinHandle;
use tonic::{Code, Streaming};

use super::{Receiver, Security, Sender, dial, queue};
use crate::origin::Origin;
use crate::wire::{self, Hello, MAX_MESSAGE};
use crate::{Error, ErrorKind, Identity, NodeId};

/// The bound of the inputs that wait for the engine. Beyond it, no connection is read.
const INPUT_BYTES: usize = 8 << 20;
/// The pause between two attempts to reach a peer.
const REDIAL: Duration = Duration::from_millis(50);

pub(crate) enum Input {
    Opened(NodeId, Sender),
    Frame(NodeId, Bytes),
    Request(Sender, u64, wire::Ask),
    /// The connection of a peer or a client has ended.
    Closed(Option<NodeId>, Sender),
}

/// The state that all connections of a member share.
pub(crate) struct Hub {
    pub(crate) identity: Identity,
    pub(crate) security: Security,
    pub(crate) origin: Origin,
    pub(crate) roster: watch::Sender<wire::Roster>,
    /// The reason why the last dial of a peer failed, if it did.
    pub(crate) failures: watch::Sender<HashMap<NodeId, Option<Error>>>,
    inputs: Sender<Input>,
    warnings: Mutex<HashMap<String, Instant>>,
}

impl Hub {
    pub(crate) fn new(
        identity: Identity,
        origin: Origin,
        security: Security,
    ) -> (Arc<Self>, Receiver<Input>) {
        let (inputs, receiver) = queue(INPUT_BYTES);
        let (roster, failures, warnings) = Default::default();
        (
            Arc::new(Self { identity, security, origin, roster, failures, inputs, warnings }),
            receiver,
        )
    }

    /// Logs a warning: each at most once a minute, and at most 100 a minute.
    pub(crate) fn warn(&self, text: String) {
        let line = ErrorKind::Refused.because(text).to_string();
        let mut recent = self.warnings.lock().unwrap_or_else(PoisonError::into_inner);
        recent.retain(|_, time| time.elapsed() < Duration::from_secs(60));
        if recent.len() < 100 && !recent.contains_key(&line) {
            tracing::warn!(member = self.identity.id.0, "{line}");
            recent.insert(line, Instant::now());
        }
    }

    /// Passes the messages of a peer or a client to the engine, until the connection ends.
    pub(super) async fn relay(
        self: Arc<Self>,
        peer: Option<NodeId>,
        outgoing: Sender,
        mut incoming: Streaming<Bytes>,
    ) {
        if let Some(peer) = peer {
            self.inputs.send(0, Input::Opened(peer, outgoing.clone())).await;
        }
        let report = |status: &tonic::Status| {
            if status.code() == Code::OutOfRange {
                self.warn(format!("closed a connection: a message exceeds {MAX_MESSAGE} bytes"));
            }
        };
        while let Ok(Some(message)) = incoming.message().await.inspect_err(report) {
            let input = if let Some(peer) = peer {
                Input::Frame(peer, message.clone())
            } else if let Some((number, ask)) = wire::decode(&message) {
                Input::Request(outgoing.clone(), number, ask)
            } else {
                self.warn("closed a connection for a bad request: run matching versions".into());
                break;
            };
            self.inputs.send(message.len(), input).await;
        }
        self.inputs.send(0, Input::Closed(peer, outgoing)).await;
    }
}

/// The routes to the peers. A route is the oldest open connection, whichever side has dialed it. So
/// frames keep their order, and a member can answer a node whose address it does not know.
#[derive(Default)]
pub(crate) struct Peers {
    connections: Vec<(NodeId, Sender)>,
    dialers: HashMap<NodeId, JoinHandle<()>>,
}

impl Peers {
    pub(crate) fn open(&mut self, peer: NodeId, connection: Sender) {
        self.connections.push((peer, connection));
    }

    pub(crate) fn close(&mut self, connection: &Sender) {
        self.connections.retain(|(_, open)| !open.is_same(connection));
    }

    pub(crate) fn route(&self, to: NodeId) -> Option<&Sender> {
        self.connections.iter().find(|(peer, _)| *peer == to).map(|(_, connection)| connection)
    }

    /// Begins to connect to a peer, unless an attempt is running.
    pub(crate) fn dial(&mut self, hub: &Arc<Hub>, to: NodeId, address: &str) {
        self.dialers.retain(|_, dialer| !dialer.is_finished());
        self.dialers.entry(to).or_insert_with(|| {
            let (hub, address) = (Arc::clone(hub), address.to_owned());
            tokio::spawn(async move {
                let hello =
                    Hello::Peer { from: hub.identity.clone(), to, origin: hub.origin.get() };
                let dialed = dial(&address, &hub.security, &hello).await;
                hub.failures.send_modify(|all| _ = all.insert(to, dialed.as_ref().err().cloned()));
                match dialed {
                    Ok(open) => hub.relay(Some(to), open.outgoing, open.incoming).await,
                    Err(why) => hub.warn(format!("member {} is out of reach: {why}", to.0)),
                }
                tokio::time::sleep(REDIAL).await;
            })
        });
    }
}
