//! State transfer at the receiver.
//!
//! The receiver requests one message at a time, so that heartbeats can pass between the responses.

use alloc::sync::Arc;
use alloc::vec::Vec;

use serde::{Deserialize, Serialize};

use super::{Member, Server};
use crate::protocol::{NodeId, Out};
use crate::service::peer::Peer;
use crate::service::snapshot::Snapshot;
use crate::service::state::State;
use crate::service::{
    Body, Chunk, Core, ELECTION_TICKS, Entry, Fault, Ignored, Machine, Manifest, Role, Ticket, Work,
};

/// The number of ticks after which a voter starts a state transfer, if peers are ahead of it and
/// its core receives nothing.
const STALLED_TICKS: u32 = 3;
/// The number of statuses from the donor (the peer that sends the state) after which a member
/// retransmits an unanswered `Fetch`. A timeout in ticks would also expire while a large response
/// is still arriving.
const OVERTAKEN: u32 = 3;
/// A member pauses its state transfer while this many of its journal records are not yet durable.
const UNSYNCED: u64 = 8;

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(super) struct Fetch {
    /// The ticks for which peers were ahead and the consensus core received nothing, up to
    /// [`STALLED_TICKS`]. It jumps to that limit if a peer's core has discarded a needed entry.
    stalled: u32,
    /// The core's decided index plus `state.base`, as `advance_fetch` last saw it. A change resets
    /// `stalled`.
    decided: u64,
    donor: Option<NodeId>,
    /// The request in flight.
    request: Option<Ticket>,
    /// The ticks since `request` was first sent.
    #[serde(default)]
    age: u32,
    /// The number of statuses from the donor since `request` was last sent, up to [`OVERTAKEN`].
    overtaken: u32,
    /// The snapshot being received. A complete one waits here for the machine to restore it.
    pub(super) partial: Option<Snapshot>,
    /// Fetched entries that are not all applied yet: the donor, the preceding index, the entries.
    #[serde(default)]
    entries: Option<(NodeId, u64, Arc<[Entry]>)>,
    /// The ticks for which the member still waits for a disconnected donor after a restore. A slow
    /// restore disconnects all peers, and only the donor has kept the entries after its snapshot.
    #[serde(default)]
    grace_ticks: u32,
}

impl Fetch {
    #[inline]
    pub(super) fn has_backlog(&self) -> bool {
        self.entries.is_some() || self.partial.as_ref().is_some_and(Snapshot::is_complete)
    }

    pub(super) fn awaits(&self, donor: NodeId) -> bool {
        self.request.is_some() && self.donor == Some(donor)
    }

    /// Postpones a voter's state transfer, because data for its consensus core is arriving. On a
    /// slow link, the core's decided index advances only much later.
    #[inline]
    pub(super) fn note_core_progress(&mut self) {
        self.stalled = 0;
    }

    pub(super) fn note_status(&mut self, from: NodeId, is_below_floor: bool) {
        if is_below_floor {
            self.stalled = STALLED_TICKS;
        }
        if self.awaits(from) {
            self.overtaken = OVERTAKEN.min(self.overtaken + 1);
        }
    }

    /// Clears the request in flight if it has this ticket, and returns whether it did.
    fn close(&mut self, ticket: Ticket) -> bool {
        self.request.take_if(|request| *request == ticket).is_some()
    }
}

impl<C: Core, M: Machine> Server<C, M> {
    fn can_donate(&self, peer: &Peer) -> bool {
        peer.is_connected() && peer.index > self.state.index
    }

    pub(super) fn tick_fetch(&mut self) {
        let is_receiving = self.peers.values().any(|peer| peer.is_live() && peer.is_sending);
        if !is_receiving && self.peers.values().any(|peer| self.can_donate(peer)) {
            self.fetch.stalled = STALLED_TICKS.min(self.fetch.stalled + 1);
        }
        self.fetch.age = self.fetch.age.saturating_add(self.fetch.request.is_some().into());
        self.fetch.grace_ticks = self.fetch.grace_ticks.saturating_sub(1);
        self.fetch.partial.take_if(|partial| partial.index() <= self.state.index);
    }

    /// Requests more state from a peer that is ahead. A voter does so only if its consensus core
    /// has stalled. No member does so while it has state left to apply, or while its disk lags.
    #[inline]
    pub(super) fn advance_fetch(&mut self, out: &mut impl Out<Member<C, M>>) {
        if let Some(core) = &self.core {
            let decided = self.state.base + core.decided();
            if core::mem::replace(&mut self.fetch.decided, decided) != decided {
                self.fetch.stalled = 0;
            }
            if self.fetch.stalled < STALLED_TICKS {
                return;
            }
        }
        let has_room = self.outbox.written.saturating_sub(self.outbox.durable) < UNSYNCED;
        let is_idle = !self.has_backlog() && !self.checkpoints.is_installing();
        if has_room && is_idle && self.role() != Role::Removed {
            self.ask_donor(out);
        }
    }

    fn ask_donor(&mut self, out: &mut impl Out<Member<C, M>>) {
        let donor = self.fetch.donor.and_then(|id| self.peers.get(&id));
        if self.fetch.grace_ticks > 0 && donor.is_some_and(|peer| !peer.is_connected()) {
            return;
        }
        if !donor.is_some_and(|peer| self.can_donate(peer)) {
            (self.fetch.donor, self.fetch.request) = (self.choose_donor(), None);
        }
        let fetch = &mut self.fetch;
        if let Some(donor) = fetch.donor
            && (fetch.request.is_none() || fetch.overtaken >= OVERTAKEN)
        {
            (fetch.overtaken, fetch.age) = (0, fetch.request.map_or(0, |_| fetch.age));
            let ticket = *fetch.request.get_or_insert_with(|| self.outbox.ticket());
            let partial = fetch.partial.as_ref();
            let resume = partial.map(|it| (it.manifest.digest, it.chunks.len() as u64));
            self.send(donor, Body::Fetch(ticket, resume), out);
        }
    }

    /// Chooses the peer to fetch from, among those at least halfway (rounded down) from this
    /// member's index to the greatest index on offer. The leader needs its bandwidth for commits,
    /// so it is the last choice. The leader is chosen only once it has been live for two ticks,
    /// which gives the other peers time to send their status.
    fn choose_donor(&self) -> Option<NodeId> {
        let donors = self.peers.iter().filter(|(_, peer)| self.can_donate(peer));
        let half = donors.clone().map(|(_, peer)| peer.index).max()?.midpoint(self.state.index);
        let (id, peer) = donors
            .filter(|(_, peer)| peer.index >= half)
            .max_by_key(|(_, peer)| (!peer.leads(), peer.index))?;
        (!peer.leads() || peer.presence >= 2).then_some(*id)
    }

    /// Queues fetched entries if some of them continue the applied log and no others are queued.
    /// The response may belong to an earlier request.
    pub(super) fn take_entries(
        &mut self,
        from: NodeId,
        ticket: Ticket,
        after: u64,
        entries: Arc<[Entry]>,
        out: &mut impl Out<Member<C, M>>,
    ) {
        self.fetch.close(ticket);
        if self.fetch.entries.is_some() || self.unapplied(after, &entries).is_empty() {
            return out.ignore(Ignored::Stale);
        }
        self.fetch.entries = Some((from, after, entries));
        // If this response was slow, a voter pauses fetching: the leader's core may now send the
        // next entries. On a slow link, a short wait costs less than receiving them twice.
        if self.fetch.age >= ELECTION_TICKS {
            self.fetch.stalled = 0;
        }
    }

    /// Returns the unapplied suffix of `entries`, which follow index `after`. Returns an empty
    /// slice if there is a gap between the applied log and `entries`.
    fn unapplied<'a>(&self, after: u64, entries: &'a [Entry]) -> &'a [Entry] {
        let known = self.state.index.checked_sub(after).and_then(|it| usize::try_from(it).ok());
        known.and_then(|known| entries.get(known..)).unwrap_or_default()
    }

    #[inline]
    pub(super) fn apply_fetched(
        &mut self,
        out: &mut impl Out<Member<C, M>>,
        may: &mut impl FnMut(Work) -> bool,
    ) {
        let Some((donor, after, entries)) = self.fetch.entries.take() else { return };
        self.append(self.unapplied(after, &entries), donor, out, may);
        if !self.unapplied(after, &entries).is_empty() {
            self.fetch.entries = Some((donor, after, entries));
            return;
        }
        // If the member has caught up with the peer that sent the entries, it sends its status to
        // the leader at once. Under load, the member would be far behind again by the next tick.
        let is_level = self.peers.get(&donor).is_some_and(|peer| peer.index <= self.state.index);
        if let Some(leader) = self.leader().filter(|leader| is_level && *leader != self.me) {
            self.send_status(leader, true, out);
        }
    }

    /// Adds a chunk to the partial snapshot, and checks the digest after the last chunk. Only the
    /// response to the request in flight may replace that snapshot with a different one.
    pub(super) fn take_chunk(
        &mut self,
        ticket: Ticket,
        manifest: Arc<Manifest>,
        chunk: Chunk,
        out: &mut impl Out<Member<C, M>>,
    ) {
        if !chunk.is_intact() {
            return out.ignore(Ignored::Damaged);
        }

        let is_awaited = self.fetch.close(ticket);
        let expected_number = match &self.fetch.partial {
            // The chunk belongs to the snapshot in progress, and must be its next one.
            Some(partial) if partial.manifest == manifest => Some(partial.chunks.len() as u64),
            // It belongs to another snapshot, which may not replace this one, so no number fits.
            Some(partial) if !is_awaited || partial.is_complete() => None,
            // It starts a new snapshot.
            _ => Some(0),
        };
        let is_needed = manifest.index > self.state.index && !self.checkpoints.is_installing();
        if !is_needed || expected_number != Some(chunk.number) {
            return out.ignore(Ignored::Stale);
        }

        let partial = self.fetch.partial.take().filter(|partial| partial.manifest == manifest);
        let mut snapshot = partial.unwrap_or(Snapshot { manifest, chunks: Vec::new() });
        snapshot.chunks.push(chunk);
        if snapshot.is_complete() && !snapshot.matches_digest() {
            return out.ignore(Ignored::Damaged);
        }
        self.fetch.partial = Some(snapshot);
    }

    /// Restores a complete snapshot, and begins to write it to disk.
    #[inline]
    pub(super) fn restore_fetched(
        &mut self,
        may: &mut impl FnMut(Work) -> bool,
    ) -> Result<(), Fault> {
        // While the driver deferred the restore, the member may have overtaken the snapshot, and
        // discarded entries after it. A checkpoint of that snapshot would then have a gap.
        self.fetch.partial.take_if(|it| it.is_complete() && it.index() <= self.state.index);
        let whole = self.fetch.partial.take_if(|it| it.is_complete() && may(Work::Restore));
        if let Some(snapshot) = whole {
            let state = State::restore(&snapshot).ok_or(Fault::UnreadableSnapshot)?;
            self.checkpoints.write(Arc::new(snapshot), Some(state));
            self.fetch.grace_ticks = ELECTION_TICKS;
        }
        Ok(())
    }
}
