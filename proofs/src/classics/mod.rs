//! Published models without an implementation. Their chapters are in `docs/algorithms`.

mod abstract_lock;
mod dijkstra_mutex;
mod bakery;
mod lamport_mutex;
mod readers_writers;
pub mod peterson;
mod two_phase_commit;
mod termination_detection;

use crate::shared::entry::Entry;

/// The targets of this family, in reading order.
pub(crate) const ENTRIES: &[Entry] = &[
    abstract_lock::ENTRY,
    dijkstra_mutex::ENTRY,
    bakery::ENTRY,
    lamport_mutex::ENTRY,
    readers_writers::ENTRY,
    peterson::ENTRY,
    two_phase_commit::ENTRY,
    termination_detection::ENTRY,
];
