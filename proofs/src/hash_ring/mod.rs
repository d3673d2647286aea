//! The checks of consistent hashing, with and without bounded loads.

mod hash_ring;
mod bounded_load;

mod truncated;

use crate::shared::entry::Entry;
use truncated::Truncated;

/// The targets of this family, in reading order.
pub(crate) const ENTRIES: &[Entry] = &[hash_ring::ENTRY, bounded_load::ENTRY];
