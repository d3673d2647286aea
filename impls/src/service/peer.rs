//! A member's knowledge of another node.

use alloc::collections::BTreeMap;
use alloc::sync::Arc;

use serde::{Deserialize, Serialize};

use super::snapshot::Snapshot;
use super::{Core, ELECTION_TICKS, Entry, Part, Status, Ticket};
use crate::consensus::Entries;

/// A node that the member has heard from since it started. No decision depends on this knowledge.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(super) struct Peer {
    pub(super) incarnation: u64,
    /// The last index that it has applied in that incarnation.
    pub(super) index: u64,
    /// The last index that it has stored.
    pub(super) stored: u64,
    pub(super) status: Option<Status>,
    /// The ticks since its last message.
    pub(super) silence: u32,
    /// The ticks since it became live, up to an election timeout.
    pub(super) presence: u32,
    /// True if it has fallen below the floor, and has not come close again.
    pub(super) lags: bool,
    /// The snapshot that it fetches from this member.
    pub(super) pinned: Option<Arc<Snapshot>>,
    /// Its latest large message, and the parts that have arrived.
    assembly: (Ticket, BTreeMap<u64, Entries<Entry>>),
}

impl Peer {
    pub(super) fn is_live(&self) -> bool {
        self.silence < ELECTION_TICKS
    }

    /// Returns whether messages pass in both directions.
    pub(super) fn is_connected(&self) -> bool {
        self.is_live() && self.status.is_some_and(|status| status.hears)
    }

    pub(super) fn leads(&self) -> bool {
        self.is_live() && self.status.is_some_and(|status| status.leads)
    }

    /// Returns whether a core that has discarded the entries up to `floor` may talk to the peer.
    /// The peer's status must come first: it may reveal that this member has lost its disk.
    #[inline]
    pub(super) fn is_in_step(&self, floor: u64) -> bool {
        self.status.is_some() && !self.lags && self.index >= floor
    }

    /// Takes a part of a large message, and returns the message once it is whole. A part of a later
    /// message discards an incomplete one.
    pub(super) fn assemble<C: Core>(&mut self, mut part: Part<C::Message>) -> Option<C::Message> {
        let (ticket, parts) = &mut self.assembly;
        if part.ticket < *ticket || part.number >= part.count {
            return None;
        }
        if core::mem::replace(ticket, part.ticket) < part.ticket {
            parts.clear();
        }
        let entries = C::entries_in(&mut part.message)?;
        parts.insert(part.number, core::mem::take(entries));
        if (parts.len() as u64) < part.count {
            return None;
        }
        *entries = parts.values().flat_map(|entries| entries.iter().cloned()).collect();
        parts.clear();
        Some(part.message)
    }
}
