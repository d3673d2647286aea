//! The model steps that a member reports, and its reasons to ignore an event.

use serde::{Deserialize, Serialize};

use super::{Entry, RequestId, Ticket};
use crate::consensus::Term;
use crate::protocol::NodeId;

/// A step of a member whose core takes steps `S`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Step<S> {
    /// The core of this configuration takes a step.
    Core(u64, S),
    /// The member applies a decided entry.
    Apply {
        /// The configuration that decided it.
        configuration: u64,
        /// Its index.
        index: u64,
        /// The entry.
        entry: Entry,
        /// The member that sent it, or `None` if the member's own core reports it.
        donor: Option<NodeId>,
    },
    /// The member takes over another's snapshot of the entries up to this index.
    Install(u64),
    /// The member has replayed its journal up to this index.
    Recover(u64),
    /// The member has stored the starting state of this configuration, and may vote in it.
    Start(u64),
    /// A read begins. The answer to this ticket or a later one gives its index.
    Read(RequestId, Ticket),
    /// The member asks this leader for a read index.
    Ask(NodeId, Ticket),
    /// A leader notes its index, and asks the voters to confirm its term.
    BeginRound {
        /// The round.
        round: Ticket,
        /// The leader's configuration.
        configuration: u64,
        /// Its term.
        term: Term,
        /// The read index.
        index: u64,
    },
    /// A voter confirms this round of this leader.
    Confirm(NodeId, Ticket),
    /// A majority has confirmed this round.
    EndRound(Ticket),
    /// The member answers a read from its state at this index.
    Answer(RequestId, u64),
}

/// The reason why a member ignored an event.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Ignored<I> {
    /// The reason of the core.
    Core(I),
    /// The member has not recovered yet, or has stopped with a [`Fault`](super::Fault).
    NotRunning,
    /// The message belongs to another configuration, term, round or request.
    Stale,
    /// The message is for the core, but sender or receiver must catch up first.
    OutOfStep,
    /// A chunk or a snapshot fails its checksum. The member fetches it again.
    Damaged,
}
