//! Failure detection on slow links. Heartbeats and responses queue behind a large message, so each
//! piece of that message counts as a heartbeat.
//!
//! The receiver acknowledges the pieces with receipts, so both ends see progress. This module only
//! delays timeouts and drops messages, so it cannot affect safety.

use alloc::collections::VecDeque;

use serde::{Deserialize, Serialize};

use super::{Member, Server};
use crate::consensus::{self, Timeout};
use crate::protocol::{NodeId, Out};
use crate::replica::proposals::Name;
use crate::service::{Body, Core, ELECTION_TICKS, Entry, Machine, Ticket, Timer};

/// The payload size in bytes from which `Recent` tracks a message. A needless retransmission of
/// such a message costs more than a late retransmission after a loss.
pub(super) const LARGE_BYTES: usize = 16 << 10;
/// The maximum number of messages in `Recent`.
const REMEMBERED: usize = 256;

/// The core's large messages that are probably still in flight. Each item holds the receiver, the
/// id of the first command, and the ticks since the send or since the receiver's last receipt.
///
/// If the core [guesses loss](consensus::Managed::GUESSES_LOSS), the member drops its
/// retransmissions of these messages.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(super) struct Recent(VecDeque<(NodeId, Name, u32)>);

impl Recent {
    /// Returns whether `entries` begins with the same command as a recent message to `to`. If not,
    /// records the message. Ignores a message whose first entry is not a client's command.
    pub(super) fn repeats(&mut self, to: NodeId, entries: &[consensus::Entry<Entry>]) -> bool {
        let Some(Entry::Call(first)) = entries.first().map(|entry| &entry.command) else {
            return false;
        };
        let name = (first.client, first.sequence);
        if self.0.iter().any(|sent| (sent.0, sent.1) == (to, name)) {
            return true;
        }
        if self.0.len() == REMEMBERED {
            self.0.pop_front();
        }
        self.0.push_back((to, name, 0));
        false
    }

    pub(super) fn tick(&mut self) {
        self.0.iter_mut().for_each(|(.., ticks)| *ticks += 1);
        self.0.retain(|(.., ticks)| *ticks < ELECTION_TICKS);
    }

    pub(super) fn forget(&mut self, peer: NodeId) {
        self.0.retain(|(to, ..)| *to != peer);
    }
}

impl<C: Core, M: Machine> Member<C, M> {
    /// Notes that a piece of a large message has arrived, but not yet all of it. While pieces come
    /// within an election timeout of each other, neither end takes the other for dead.
    pub fn hearing(&mut self, from: NodeId, out: &mut impl Out<Self>) {
        if self.0.is_running() {
            self.0.take_piece(from, out);
        }
    }
}

impl<C: Core, M: Machine> Server<C, M> {
    fn take_piece(&mut self, from: NodeId, out: &mut impl Out<Member<C, M>>) {
        let Some(peer) = self.peers.get_mut(&from) else { return };
        (peer.silence, peer.is_sending) = (0, true);
        self.reads.has_progressed = true;
        if !self.fetch.awaits(from) {
            self.fetch.note_core_progress();
        } else if !peer.leads() {
            // The piece probably belongs to a state transfer from a peer that is not the leader.
            // Such a transfer must not delay an election, so do not restart any timer.
            return;
        }
        if !core::mem::replace(&mut peer.has_receipt, true) {
            self.send(from, Body::Confirmed(Ticket::RECEIPT), out);
        }
        self.restart_timeouts(from, out);
    }

    /// Handles a receipt, which says that a large message from this member is arriving at `from`.
    pub(super) fn take_receipt(&mut self, from: NodeId, out: &mut impl Out<Member<C, M>>) {
        self.reads.has_progressed = true;
        self.outbox.recent.0.iter_mut().filter(|it| it.0 == from).for_each(|it| it.2 = 0);
        if let Some(transfer) = &mut self.transfer {
            transfer.note_receipt(from);
        }
        self.restart_timeouts(from, out);
    }

    /// Restarts the core's election and lease timers while a large message travels to or from
    /// `peer`, if the message that they wait for may be queued behind it. That can be a heartbeat
    /// from the leader, the responses of a majority, or a message of an election.
    fn restart_timeouts(&mut self, peer: NodeId, out: &mut impl Out<Member<C, M>>) {
        let is_connected = |id| id == self.me || self.is_connected(id);
        let waits = match self.heard_leader() {
            Some(leader) if leader == self.me => self.members().has_majority(is_connected),
            leader => leader.is_none_or(|leader| leader == peer),
        };
        let Some(core) = self.core.as_ref().filter(|_| waits && self.members().is_voter(peer))
        else {
            return;
        };
        if core.leader().is_some() && C::timers().any(|(_, it)| it == Timeout::Lease) {
            out.arm(Timer::Core(Timeout::Lease));
        }
        if self.election.is_timed() {
            self.election.note_timer(Timeout::Election, true);
            out.arm(Timer::Core(Timeout::Election));
        }
    }
}
