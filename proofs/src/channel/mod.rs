//! The checks of the channels. Each target's `rules.toml` relates its model to its code.

pub mod channel;
mod rendezvous;
mod channel_futures;
pub mod select;
pub mod fifo;
mod blocking_queue;

mod phrases;
mod timeouts;

use crate::shared::entry::Entry;

/// The targets of this family, in reading order.
pub(crate) const ENTRIES: &[Entry] = &[
    channel::ENTRY,
    rendezvous::ENTRY,
    channel_futures::ENTRY,
    select::ENTRY,
    fifo::ENTRY,
    blocking_queue::ENTRY,
];
