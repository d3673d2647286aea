//! The permanent identity of a member, and the validation of identities and memberships.

use std::collections::BTreeSet;
use std::fmt;
use std::net::IpAddr;
use std::str::FromStr;

use bisim::service::Refusal;
use serde::{Deserialize, Serialize};

use super::host_of;
use crate::ErrorKind::Refused;
use crate::{Error, Membership, NodeId};

/// The consensus algorithm of a cluster. It parses from and displays as `raft`, `zab` or
/// `multi-paxos`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Algorithm {
    /// The Raft consensus algorithm.
    Raft,
    /// Zab, ZooKeeper's atomic broadcast protocol.
    Zab,
    /// Multi-Paxos, which runs one instance of Paxos for each slot of the log.
    MultiPaxos,
}

impl Algorithm {
    /// All supported consensus algorithms.
    pub const ALL: &[Self] = &[Self::Raft, Self::Zab, Self::MultiPaxos];
}

impl fmt::Display for Algorithm {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(match self {
            Self::Raft => "raft",
            Self::Zab => "zab",
            Self::MultiPaxos => "multi-paxos",
        })
    }
}

impl FromStr for Algorithm {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self, Error> {
        let name = text.to_lowercase().replace('_', "-");
        Self::ALL.iter().copied().find(|known| known.to_string() == name).ok_or_else(|| {
            Refused.because(format!("unknown algorithm {text:?}: use raft, zab or multi-paxos"))
        })
    }
}

/// The permanent identity of a member: its cluster's name, the consensus algorithm, its id and its
/// initial address. [`Node::create`](crate::Node::create) stores it in the member's data folder.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Identity {
    pub(crate) format: u32,
    pub(crate) cluster: String,
    pub(crate) algorithm: Algorithm,
    pub(crate) id: NodeId,
    pub(crate) address: String,
    pub(crate) founders: Option<Membership>,
}

impl Identity {
    /// The version of the data folder's format.
    pub(crate) const FORMAT: u32 = 1;

    /// Creates the identity of a founder: one of the initial members of a new cluster.
    ///
    /// `cluster` is a name that no other cluster uses. `founders` lists all initial members,
    /// including `id`, with addresses such as `127.0.0.1:7001`. Every founder must get the same
    /// list.
    pub fn founder(cluster: &str, algorithm: Algorithm, id: NodeId, founders: &Membership) -> Self {
        let address = founders.address(id).unwrap_or_default();
        Self { founders: Some(founders.clone()), ..Self::joiner(cluster, algorithm, id, address) }
    }

    /// Creates the identity of a member that will join the running cluster named `cluster`.
    ///
    /// The cluster must never have used `id` before. Once started, the member listens at `address`,
    /// and waits until a client adds it with
    /// [`Client::change_members`](crate::Client::change_members).
    pub fn joiner(cluster: &str, algorithm: Algorithm, id: NodeId, address: &str) -> Self {
        let (cluster, address) = (cluster.to_owned(), address.to_owned());
        Self { format: Self::FORMAT, cluster, algorithm, id, address, founders: None }
    }

    pub(crate) fn check(&self) -> Result<(), Error> {
        if !(1..=256).contains(&self.cluster.len()) {
            return Err(
                Refused.because("the cluster name is empty or too long: use 1 to 256 bytes")
            );
        }
        match &self.founders {
            None => check_address(&self.address),
            Some(founders) if founders.contains(self.id) => check_members(founders),
            Some(_) => Err(Refused.because(format!(
                "member {} is not among the founders (the initial members): add it to that list, \
                 or create it as a joining member",
                self.id.0
            ))),
        }
    }
}

fn check_address(address: &str) -> Result<(), Error> {
    if host_of(address)?.parse().is_ok_and(|ip: IpAddr| ip.is_unspecified()) {
        let cure = "use the member's own host, and pass the wildcard only as its listen address \
            (`Options::with_listen`)";
        return Err(Refused
            .because(format!("peers cannot connect to the wildcard address {address}: {cure}")));
    }
    Ok(())
}

/// Checks that there is a voter, and that each member has a valid address of its own.
pub(crate) fn check_members(members: &Membership) -> Result<(), Error> {
    if !members.is_valid() {
        return Err(Refused.because(Refusal::InvalidMembers));
    }
    let mut seen = BTreeSet::new();
    members.iter().try_for_each(|(_, address)| match seen.insert(address) {
        true => check_address(address),
        false => Err(Refused.because(format!(
            "two members have the address {address}: give each its own host or port"
        ))),
    })
}
