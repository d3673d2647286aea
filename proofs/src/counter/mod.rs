//! The checks of the counters. `impls/src/counter/README.md` describes the implementations.

pub mod counter;
pub(crate) mod shared_counter;
pub mod striped_counter;
mod g_counter;
mod pn_counter;
mod escrow_counter;
pub mod replicated_counter;

pub mod gossip;
pub mod simulation;

mod edges;
mod gossip_amounts;
mod gossip_payloads;
mod gossip_words;

use crate::shared::entry::Entry;

/// The targets of this family, in reading order.
pub(crate) const ENTRIES: &[Entry] = &[
    counter::ENTRY,
    shared_counter::ENTRY,
    striped_counter::ENTRY,
    g_counter::ENTRY,
    pn_counter::ENTRY,
    escrow_counter::ENTRY,
    replicated_counter::ENTRY,
];
