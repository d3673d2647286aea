//! Consensus: all nodes of a cluster decide the same commands in the same order.
//!
//! Here is what the algorithms have in common: the trait of their nodes, their [`Log`] with its
//! snapshots, and their quorums.

mod durable;
mod entries;
mod ids;
mod log;
mod managed;
mod members;
pub mod quorum;
mod snapshot;

pub use durable::{Durable, Record};
pub use entries::Entries;
pub use ids::{LogIndex, Term};
pub use log::{Comparison, Entry, Log};
pub use managed::{Managed, Timeout};
pub use members::Members;
pub use snapshot::{Compaction, Snapshot, Suffix};

use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;

#[cfg(feature = "serde")]
use serde::{Deserialize, Serialize};

use crate::protocol::{Data, NodeId, Out, Protocol};

/// A node of a consensus algorithm. It takes opaque commands and puts them in order; a
/// [`Replica`](crate::replica::Replica) carries them out.
///
/// The places of the order count from 1. A node that starts again learns anew how far the cluster
/// has come, from its last snapshot on.
pub trait Consensus: Protocol<Request = Request<Self::Command>, Reply = ()> {
    /// A command. Commands are stored in a log and copied into messages, so that cloning one should
    /// be cheap: a large one is best shared.
    type Command: Opaque;

    /// True if every node of an idle cluster still gets events, such as heartbeats. A replica may
    /// then leave a part of its work to the next event.
    const HEARTBEATS: bool = false;

    /// Returns whether the node takes proposals now.
    fn leads(&self) -> bool;

    /// The node that takes proposals, as far as this one knows.
    fn leader(&self) -> Option<NodeId>;

    /// The last place that is decided, as far as this node knows, and 0 if none is. All places
    /// before it are decided too, for ever, and the same on every node.
    fn decided(&self) -> u64;

    /// The command at a place, if the node knows it.
    fn command(&self, place: u64) -> Option<&Self::Command>;

    /// Returns whether this node has filled a place itself, and has led without a break since.
    fn is_own(&self, place: u64) -> bool;

    /// The last snapshot: commands with the same effect as those of all places up to this one. At
    /// first there is none, up to place 0. A node that was far behind gets it from another node,
    /// and then may know no command at these places.
    fn snapshot(&self) -> (u64, &[Self::Command]);

    /// Takes a snapshot: `state` has the same effect as the commands of all places up to `place`,
    /// which is decided. The node then forgets these commands but for the last `kept`, which it
    /// keeps for nodes that are a little behind.
    fn compact<O: Out<Self>>(
        &mut self,
        place: u64,
        state: Vec<Self::Command>,
        kept: u64,
        out: &mut O,
    );
}

/// A command, as a consensus algorithm sees it.
pub trait Opaque: Size {
    /// The command that does nothing. A new leader may fill places with it.
    fn no_op() -> Self;
}

impl Opaque for &str {
    fn no_op() -> Self {
        ""
    }
}

impl Opaque for u64 {
    fn no_op() -> Self {
        0
    }
}

/// A value whose size counts against a limit.
pub trait Size: Data {
    /// The size in bytes, roughly, with all that the value points to.
    fn size(&self) -> usize;
}

macro_rules! size {
    ($($of:ty: $size:expr),* $(,)?) => {
        $(impl Size for $of {
            fn size(&self) -> usize {
                let size: fn(&Self) -> usize = $size;
                size_of::<Self>() + size(self)
            }
        })*
    };
}

size! {
    (): |()| 0,
    u8: |_| 0,
    u32: |_| 0,
    u64: |_| 0,
    usize: |_| 0,
    i32: |_| 0,
    i64: |_| 0,
    &str: |text| text.len(),
    String: String::len,
    Vec<u8>: Vec::len,
    Arc<[u8]>: |bytes| bytes.len(),
}

/// A proposal. A command that is proposed twice may be decided twice.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
pub enum Request<C> {
    /// That a command be decided.
    Propose(C),
    /// That several commands be decided, which share one write and one message to each follower.
    ProposeAll(Vec<C>),
}

impl<C> Request<C> {
    /// The entries of a log for the commands, in the order of the request.
    pub fn entries(self, term: Term) -> Entries<C> {
        let entry = |command| Entry { term, command };
        match self {
            Self::Propose(command) => entry(command).into(),
            Self::ProposeAll(commands) => commands.into_iter().map(entry).collect(),
        }
    }
}
