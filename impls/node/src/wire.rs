//! The messages on a connection, in postcard, and their limits.
//!
//! The dialer sends a [`Hello`], and the member answers with a [`Roster`]. Then two members
//! exchange frames, or a client sends `(u64, Ask)` and gets `(u64, Answer)`.

use bisim::session::ClientId;
use bisim::state_machine::Command;
use bytes::Bytes;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use crate::origin::Origin;
use crate::{Algorithm, Identity, Membership, NodeId, Role};

/// The size of the largest encoded command or query: 1 MiB.
pub const MAX_COMMAND: usize = 1 << 20;
/// The size of the largest encoded output or answer: 2 MiB.
pub const MAX_ANSWER: usize = 2 << 20;
/// The size of the largest message.
pub(crate) const MAX_MESSAGE: usize = 4 << 20;

#[derive(Serialize, Deserialize)]
pub(crate) enum Hello {
    Client { cluster: String },
    Peer { from: Identity, to: NodeId, origin: Option<u64> },
}

/// The origin of a member's cluster, if it has one yet, and the addresses of all members.
#[derive(Clone, Default, Serialize, Deserialize)]
pub(crate) struct Roster {
    pub(crate) origin: Option<u64>,
    pub(crate) addresses: Vec<String>,
}

impl Hello {
    /// Returns the reason why a member turns the dialer away, if it does. A joiner adopts the
    /// origin of the first peer that it accepts.
    pub(crate) fn objection(&self, me: &Identity, own: &Origin) -> Option<String> {
        let (Self::Client { cluster } | Self::Peer { from: Identity { cluster, .. }, .. }) = self;
        if *cluster != me.cluster {
            let (ours, cure) = (&me.cluster, "check the name and the addresses");
            return Some(format!("the member is in cluster {ours:?}, not {cluster:?}: {cure}"));
        }
        let Self::Peer { from, to, origin } = self else { return None };
        let (id, other, cure) = (me.id.0, from.id.0, "create all members alike");
        if from.algorithm != me.algorithm {
            let (ours, theirs) = (me.algorithm, from.algorithm);
            Some(format!("member {id} runs {ours}, but member {other} runs {theirs}: {cure}"))
        } else if *to != me.id {
            Some(format!("the address leads to member {id}, not {}: check the members", to.0))
        } else {
            match own.meet(*origin) {
                Ok(true) => None,
                Ok(false) => {
                    Some(format!("members {id} and {other} have different founders: {cure}"))
                }
                Err(why) => Some(why.to_string()),
            }
        }
    }
}

#[derive(Serialize, Deserialize)]
pub(crate) enum Ask {
    Call(Command<Bytes>),
    Read(Bytes),
    Status { of_leader: bool },
    Reconfigure { from: u64, members: Membership },
    Transfer(NodeId),
}

#[derive(Serialize, Deserialize)]
pub(crate) enum Answer {
    Value(Bytes),
    Status(Status),
    Done,
    /// This attempt had no effect. The leader has this address, if the member knows it.
    Redirect(Option<String>),
    /// The same, but this attempt may have an effect.
    Again(Option<String>),
    /// This attempt had no effect.
    Busy,
    /// This attempt had no effect, and the session has ended. A new one needs a greater id.
    Expired(ClientId),
    /// The members have changed since the client read them.
    Conflict,
    Refused(String),
    /// The roster after a change. It answers no request.
    Members(Roster),
}

/// A member's view of itself and its cluster. It may be stale.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Status {
    /// The member.
    pub id: NodeId,
    /// Its role.
    pub role: Role,
    /// The cluster's algorithm.
    pub algorithm: Algorithm,
    /// The member that leads or is about to.
    pub leader: Option<NodeId>,
    /// The number of the configuration, which grows with each change of members.
    pub configuration: u64,
    /// The members.
    pub members: Membership,
    /// The index of the last entry that the member has applied.
    pub applied: u64,
}

/// Encodes a value of this crate or of the service.
pub(crate) fn encode(value: &impl Serialize) -> Bytes {
    postcard::to_stdvec(value).expect("derived forms with known lengths always encode").into()
}

/// Decodes a value. It copies all bytes, so no value keeps a network buffer alive.
pub(crate) fn decode<T: DeserializeOwned>(bytes: &[u8]) -> Option<T> {
    postcard::from_bytes(bytes).ok()
}
