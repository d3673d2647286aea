//! Published models without an implementation. Their chapters are in `docs/algorithms`.

pub mod abstract_lock;
pub mod dijkstra_mutex;
pub mod bakery;
pub mod lamport_mutex;
pub mod readers_writers;
pub mod peterson;
pub mod two_phase_commit;
pub mod termination_detection;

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
