//! Single-decree Paxos: the chain `consensus <- voting <- paxos`.

pub mod consensus;
pub mod voting;
pub mod paxos;
pub mod multi_paxos;

use crate::shared::entry::Entry;

/// The targets of this family, in reading order.
pub(crate) const ENTRIES: &[Entry] =
    &[consensus::ENTRY, voting::ENTRY, paxos::ENTRY, multi_paxos::ENTRY];
