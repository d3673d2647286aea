//! The checks of membership changes, linearizable reads and the journal, on top of consensus.

mod reconfiguration;
mod read_index;
mod journal;

mod sampled;

use crate::shared::entry::Entry;

/// The targets of this family, in reading order.
pub(crate) const ENTRIES: &[Entry] = &[reconfiguration::ENTRY, read_index::ENTRY, journal::ENTRY];
