//! Flow control, which the papers leave open: the leader decides what each acceptor gets, and when.
//!
//! An acceptor that is in step gets each proposal at once. Any other gets one batch per answer.
//! Silence never causes a retransmission, because a large message may still be in flight. An answer
//! that shows a gap does: on an ordered link, a heartbeat arrives after all that was sent before.

use alloc::boxed::Box;

use super::node::Turn;
use super::{Accept, Entries, Entry, LogIndex, Message, Node, Peer, Step, Suffix, Timer};
use crate::consensus::Opaque;
use crate::protocol::Out;

/// The bytes of commands in one batch, by default.
pub(super) const BATCH_BYTES: usize = 1 << 20;

/// A retransmission up to this size costs no more than a heartbeat: one packet.
const PACKET_BYTES: usize = 1 << 10;

/// The most slots that a leader sends ahead of an acceptor's votes.
const WINDOW: u64 = 65_536;

/// Answers do not name their request. For so many heartbeats after it has sent proposals, the
/// leader assumes that a gap is reported in answer to an earlier message.
const PATIENCE: u64 = 2;

/// The same after a snapshot that is larger than a batch.
pub(super) const SNAPSHOT_PATIENCE: u64 = 8;

impl<C> Peer<C> {
    /// Notes new votes, up to the slot `last`.
    pub(super) fn advance(&mut self, last: LogIndex) {
        self.accepted = last;
        self.next = self.next.max(last.next());
        self.patience = if self.next == last.next() { 0 } else { PATIENCE };
    }

    /// Returns whether the acceptor was sent all slots up to `last`, and keeps voting for them.
    fn is_in_step(&self, last: LogIndex) -> bool {
        let keeps_voting = self.accepted > LogIndex(0) && self.patience > 0;
        let in_flight = last.0.saturating_sub(self.accepted.0);
        self.next == last.next() && (in_flight == 0 || (keeps_voting && in_flight < WINDOW))
    }
}

impl<C: Opaque, O: Out<Node<C>>> Turn<'_, C, O> {
    /// Sends the first proposals of a ballot to all acceptors.
    pub(super) fn send_opening(&mut self, after: LogIndex, entries: &Entries<C>) {
        let next = self.server.opened.next();
        self.server.peers.fill(Peer { next, active: true, ..Peer::default() });
        self.out.arm(Timer::Heartbeat);
        for place in 0..self.server.peers.len() {
            self.send_accept(place, after, entries.clone(), None);
        }
    }

    /// Sends the latest proposals to the acceptors that are in step.
    pub(super) fn send_proposals(&mut self, after: LogIndex, entries: &Entries<C>) {
        let next = self.server.log().last_index().next();
        for place in 0..self.server.peers.len() {
            let peer = &mut self.server.peers[place];
            if peer.is_in_step(after) {
                if peer.accepted == after {
                    peer.patience = PATIENCE;
                }
                peer.next = next;
                self.send_accept(place, after, entries.clone(), None);
            }
        }
    }

    /// Asks each acceptor how far it has voted.
    pub(super) fn heartbeat(&mut self) {
        self.out.arm(Timer::Heartbeat);
        let last = self.server.log().last_index();
        for place in 0..self.server.peers.len() {
            let peer = &mut self.server.peers[place];
            peer.patience = peer.patience.min(SNAPSHOT_PATIENCE).saturating_sub(1);
            self.send_accept(place, last, Entries::default(), None);
        }
    }

    /// An acceptor has answered that it holds the slots up to `held`. Sends it the next batch,
    /// unless proposals may still be in flight.
    pub(super) fn catch_up(&mut self, place: usize, held: LogIndex) {
        let (log, opened) = (&self.server.durable.log, self.server.opened);
        let peer = &mut self.server.peers[place];
        if held >= log.discarded() {
            peer.patience = peer.patience.min(PATIENCE);
        }
        let sent = peer.next.previous();
        if held >= log.last_index() || (held < sent && peer.patience > 0) {
            return;
        }
        // The first batch of a ballot must reach the acceptor's last vote, which the leader does
        // not know, or `opened`. After a failure it tries twice as many slots, or all if each try
        // costs a snapshot.
        let least = match peer.accepted == LogIndex(0) && held < sent && sent < opened {
            false => held,
            true if held < log.discarded() => opened,
            true => LogIndex(sent.0.saturating_add(sent.0 - held.0)).min(opened),
        };
        self.send_batch(place, held, least);
    }

    /// Sends the slots after `held`, at least up to `least`. The snapshot stands for those that the
    /// leader has discarded.
    fn send_batch(&mut self, place: usize, held: LogIndex, least: LogIndex) {
        let (ballot, log) = (self.server.promised(), self.server.log());
        let snapshot = log.snapshot().filter(|_| held < log.discarded()).cloned();
        let after = snapshot.as_ref().map_or(held, |snapshot| snapshot.last_included_index);
        let rest = log.entries_from(after.next());
        let fit = Entries::count_within(self.batch_bytes, rest.iter().map(|entry| &entry.command));
        let needed = usize::try_from(least.0.saturating_sub(after.0)).unwrap_or(usize::MAX);
        let proposal = |entry: &Entry<C>| Entry { term: ballot, command: entry.command.clone() };
        let entries: Entries<C> = rest.iter().take(fit.max(needed).max(1)).map(proposal).collect();
        let is_repeated = held.next() < self.server.peers[place].next;
        let commands = rest.iter().map(|entry| &entry.command);
        let patience = match &snapshot {
            Some(of) if !Entries::fit(self.batch_bytes, of.state.iter()) => SNAPSHOT_PATIENCE,
            None if is_repeated && Entries::fit(PACKET_BYTES.min(self.batch_bytes), commands) => 0,
            _ => PATIENCE,
        };
        // The slots that were decided before this ballot get their proposal only now.
        let first_proposed = log.first_of_term_at(log.last_index()).unwrap_or_default();
        for (slot, entry) in (after.next().0..first_proposed.0).zip(entries.iter()) {
            self.record(|| Step::Phase2a(ballot, LogIndex(slot), entry.command.clone()));
        }
        let peer = &mut self.server.peers[place];
        peer.next = after.forward(entries.len()).unwrap_or(after).next();
        peer.patience = patience;
        let prefix =
            snapshot.is_some().then(|| Suffix { after, snapshot, entries: Entries::default() });
        self.send_accept(place, after, entries, prefix.map(Box::new));
    }

    /// Sends an accept request to a member other than the leader.
    fn send_accept(
        &mut self,
        place: usize,
        after: LogIndex,
        entries: Entries<C>,
        snapshot: Option<Box<Suffix<C>>>,
    ) {
        let (to, server) = (self.members.ids()[place], &*self.server);
        let (ballot, opened, decided) = (server.promised(), server.opened, server.decided);
        if to != self.me {
            let accept = Accept { ballot, opened, decided, after, entries, snapshot };
            self.send(to, Message::Accept(accept));
        }
    }
}
