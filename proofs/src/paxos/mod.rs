//! The checks of Paxos. Each slot of `multi_paxos` refines `paxos`, which refines `voting`, which
//! refines `consensus`.

mod consensus;
mod voting;
pub mod paxos;
pub mod multi_paxos;

use crate::shared::entry::Entry;

/// The targets of this family, in reading order.
pub(crate) const ENTRIES: &[Entry] =
    &[consensus::ENTRY, voting::ENTRY, paxos::ENTRY, multi_paxos::ENTRY];
