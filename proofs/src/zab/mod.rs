//! Zab. The manual's chapter is `docs/algorithms/zab.md`.

pub mod zab;

use crate::shared::entry::Entry;

/// The targets of this family, in reading order.
pub(crate) const ENTRIES: &[Entry] = &[zab::ENTRY];
