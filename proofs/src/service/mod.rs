//! The checks of membership changes and linearizable reads, on top of Raft, Zab and Multi-Paxos.

pub mod reconfiguration;
pub mod read_index;

mod sampled;

use crate::shared::entry::Entry;

/// The targets of this family, in reading order.
pub(crate) const ENTRIES: &[Entry] = &[reconfiguration::ENTRY, read_index::ENTRY];
