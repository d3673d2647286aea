//! The checks of consistent hashing, with and without bounded loads.

pub mod hash_ring;
pub mod bounded_load;

mod truncated;

use crate::shared::entry::Entry;
pub use truncated::Truncated;

/// The targets of this family, in reading order.
pub(crate) const ENTRIES: &[Entry] = &[hash_ring::ENTRY, bounded_load::ENTRY];
