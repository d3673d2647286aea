//! Remote procedure calls. The chapter `docs/algorithms/rpc.md` explains them.

pub mod rpc;
mod alternating_bit;

use crate::shared::entry::Entry;

/// The targets of this family, in reading order.
pub(crate) const ENTRIES: &[Entry] = &[rpc::ENTRY, alternating_bit::ENTRY];
