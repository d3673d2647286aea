//! The messages on a connection, in postcard, and their limits.
//!
//! The dialer sends a [`Hello`], and the member answers with a [`Roster`]; a [`Process`] follows
//! each. Then two members exchange frames and [`Note`]s, or a client sends a [`Request`] and gets
//! `(u64, Answer)`.
//!
//! Version 1 is that of the release dadb819. It ignores the bytes after a message, so a message
//! grows at its end. It gets no variant that it does not know.

use std::hash::{BuildHasher as _, RandomState};

use bisim::session::{ClientId, SequenceNumber};
use bisim::state_machine::Command;
use bytes::Bytes;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

pub(crate) use crate::encoding::compact::{decode, encode};
use crate::machine::digests::Digest;
use crate::storage::Origin;
use crate::{Identity, Membership, NodeId, Status};

/// The size of the largest message.
pub(crate) const MAX_MESSAGE: usize = 4 << 20;
/// The size above which a client reports that it has an output, so that the leader frees it.
pub(crate) const LARGE_OUTPUT: usize = 1 << 10;

/// The first byte of a [`Note`]. A frame begins with 0 or 1.
pub(crate) const NOTE: u8 = 2;

/// One end of a connection. For version 1 both fields are 0.
#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Process {
    version: u32,
    /// A random number for each start of a member.
    instance: u64,
}

impl Process {
    pub(crate) fn new() -> Self {
        Self { version: 2, instance: RandomState::new().hash_one(()) }
    }

    pub(crate) fn is_current(self) -> bool {
        self.version >= 2
    }
}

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
            let (ours, cure) = (&me.cluster, "check the cluster name and the addresses");
            return Some(format!("the member is in cluster {ours:?}, not {cluster:?}: {cure}"));
        }
        let Self::Peer { from, to, origin } = self else { return None };
        let (id, other, cure) = (me.id.0, from.id.0, "create all members with the same settings");
        if from.algorithm != me.algorithm {
            let (ours, theirs) = (me.algorithm, from.algorithm);
            Some(format!("member {id} runs {ours}, but member {other} runs {theirs}: {cure}"))
        } else if *to != me.id {
            Some(format!(
                "the address belongs to member {id}, not member {}: check the addresses in the \
                 cluster's membership",
                to.0
            ))
        } else {
            match own.meet(*origin) {
                Ok(true) => None,
                Ok(false) => Some(format!(
                    "members {id} and {other} have different founders (initial members), or come \
                     from different backups or restores: {cure}"
                )),
                Err(why) => Some(why.to_string()),
            }
        }
    }
}

/// A message between members that is not the service's.
#[derive(Serialize, Deserialize)]
pub(crate) enum Note {
    /// A client's request, which a member forwards to the leader.
    Request(Request),
    Answer(u64, Answer),
    Digests(Vec<Digest>),
}

impl Note {
    pub(crate) fn encode(&self) -> Bytes {
        encode(&(NOTE, self))
    }
}

#[derive(Serialize, Deserialize)]
pub(crate) struct Request {
    /// The answer repeats it.
    pub(crate) number: u64,
    pub(crate) ask: Ask,
    /// The milliseconds after which the client asks no more. Version 1 does not tell, which is 0.
    pub(crate) patience: u64,
}

#[derive(Clone, Serialize, Deserialize)]
pub(crate) enum Ask {
    Call(Command<Bytes>),
    Read(Bytes),
    Status {
        of_leader: bool,
    },
    Reconfigure {
        from: u64,
        members: Membership,
    },
    Transfer(NodeId),
    // Version 1 ends here.
    /// The client has the output of this call.
    Received(ClientId, SequenceNumber),
    Backup,
    /// Asks for the bytes of the connection's backup, from this offset on.
    Part {
        backup: u64,
        offset: u64,
    },
}

impl Ask {
    /// Returns whether version 1 knows this variant.
    pub(crate) fn is_of_version_1(&self) -> bool {
        !matches!(self, Self::Received(..) | Self::Backup | Self::Part { .. })
    }

    /// Returns whether a request changes the cluster.
    pub(crate) fn changes(&self) -> bool {
        matches!(self, Self::Call(_) | Self::Reconfigure { .. } | Self::Transfer(_))
    }

    /// Returns the size of the user's value in it.
    pub(crate) fn size(&self) -> usize {
        match self {
            Self::Call(Command { command: bytes, .. }) | Self::Read(bytes) => bytes.len(),
            _ => 0,
        }
    }
}

#[derive(Clone, Serialize, Deserialize)]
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
    /// The members have changed since the client read them, or the backup is gone.
    Conflict,
    Refused(String),
    /// The roster after a change. It answers no request.
    Members(Roster),
    // Version 1 ends here.
    /// The member has forwarded a request to the leader at this address. It answers no request.
    Leader(String),
    /// This attempt had no effect, because the member knows no leader for this reason.
    NoLeader(String),
    /// The connection holds a backup.
    Backup {
        backup: u64,
        size: u64,
        /// A suspected loss. The release 843faef2 and earlier ones neither send nor read it.
        warning: Option<String>,
    },
}

/// Decodes a message that has grown since version 1. Fields that it lacks are zero or empty.
pub(crate) fn decode_extended<T: DeserializeOwned>(bytes: &[u8]) -> Option<T> {
    decode(bytes).or_else(|| decode(&[bytes, &[0; 2]].concat()))
}
