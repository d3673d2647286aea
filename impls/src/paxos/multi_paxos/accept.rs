//! Phase 2: the leader proposes, and a majority decides.

use alloc::boxed::Box;
use alloc::sync::Arc;

use super::node::Turn;
use super::{
    Accept, Ballot, Entries, Entry, Ignored, LogIndex, Message, Node, Record, Role, Step, Timer,
};
use crate::consensus::{Compaction, Opaque, quorum};
use crate::protocol::{NodeId, Out, WriteId};

impl<C: Opaque, O: Out<Node<C>>> Turn<'_, C, O> {
    /// The most slots that a leader sends ahead of a member's votes.
    const WINDOW: u64 = 65_536;

    /// Phase 2 (a): the leader proposes commands in the next slots, and votes for them itself.
    pub(super) fn propose(&mut self, entries: Entries<C>) {
        let after = self.server.log().last_index();
        let Some(last_index) = after.forward(entries.len()) else { return };
        let record = Record { append: entries.clone(), last_index, ..Record::default() };
        let record = self.change(record);
        let written = self.out.write_behind(record);
        self.record_proposals(after, &entries, written);
        for (place, &id) in self.members.ids().iter().enumerate() {
            let accepted = self.server.peers[place].accepted.max(self.server.opened);
            if id != self.me && after.0.saturating_sub(accepted.0) < Self::WINDOW {
                self.send_accept(place, after, entries.clone());
            }
        }
    }

    /// Records that the leader proposes, and that it votes for its proposals with a write.
    pub(super) fn record_proposals(
        &mut self,
        after: LogIndex,
        entries: &Entries<C>,
        written: WriteId,
    ) {
        let (me, ballot) = (self.me, self.server.promised());
        let slots = || (after.0 + 1..).map(LogIndex).zip(entries.iter());
        for (slot, entry) in slots() {
            self.record(|| Step::Phase2a(ballot, slot, entry.command.clone()));
        }
        for (slot, entry) in slots() {
            self.out.step(written, || Step::Phase2b(me, ballot, slot, entry.command.clone()));
        }
    }

    fn send_accept(&mut self, place: usize, after: LogIndex, entries: Entries<C>) {
        let server = &mut *self.server;
        let last = after.forward(entries.len()).unwrap_or(after);
        server.peers[place].next = last.next();
        let accept = Accept {
            ballot: server.promised(),
            opened: server.opened,
            decided: server.decided,
            after,
            entries,
            snapshot: None,
        };
        self.send(self.members.ids()[place], Message::Accept(accept));
    }

    /// Sends a member all that it lacks.
    fn catch_up(&mut self, place: usize) {
        let (ballot, after) = (self.server.promised(), self.server.peers[place].next.previous());
        let mut rest = self.server.log().since(after);
        // Whoever votes in a ballot votes in all slots again.
        let vote = |entry: &Entry<C>| Entry { term: ballot, command: entry.command.clone() };
        let entries: Entries<C> = rest.entries.iter().map(vote).collect();
        rest.entries = Entries::default();
        let snapshot = rest.snapshot.is_some().then(|| Box::new(rest.clone()));
        // It has proposed all others when it came to them.
        let log = self.server.log();
        let first = log.first_of_term_at(log.last_index()).unwrap_or_default();
        let mut slot = rest.after;
        for entry in entries.iter() {
            slot = slot.next();
            if slot < first {
                self.record(|| Step::Phase2a(ballot, slot, entry.command.clone()));
            }
        }
        let server = &mut *self.server;
        server.peers[place].next = server.log().last_index().next();
        let accept = Accept {
            ballot,
            opened: server.opened,
            decided: server.decided,
            after: rest.after,
            entries,
            snapshot,
        };
        self.send(self.members.ids()[place], Message::Accept(accept));
    }

    /// Members that have not voted for anything since the last heartbeat are sent what they lack
    /// once more.
    pub(super) fn heartbeat(&mut self) {
        self.out.arm(Timer::Heartbeat);
        let last = self.server.log().last_index();
        for (place, &id) in self.members.ids().iter().enumerate() {
            if id == self.me {
                continue;
            }
            let peer = &mut self.server.peers[place];
            let waits = peer.accepted == peer.accepted_before && peer.accepted < last;
            peer.accepted_before = peer.accepted;
            if waits && peer.accepted > LogIndex(0) {
                peer.next = peer.accepted.next();
            }
            // One that does not answer is asked first: it may be down.
            if peer.next <= last && peer.active {
                self.catch_up(place);
            } else {
                self.send_accept(place, last, Entries::default());
            }
        }
    }

    /// Phase 2 (b): an acceptor votes, unless it has promised a higher ballot.
    pub(super) fn accept(&mut self, from: NodeId, accept: Accept<C>) {
        let Accept { ballot, opened, decided, after, entries, snapshot } = accept;
        let promised = self.server.promised();
        if ballot < promised {
            return self.send(from, Message::Refused(promised));
        }
        if ballot == promised && self.server.role == Role::Leader {
            return self.out.ignore(Ignored::Impossible);
        }
        let last = after.forward(entries.len());
        let Some(last) = last.filter(|_| snapshot.as_ref().is_none_or(|of| of.is_possible()))
        else {
            return self.out.ignore(Ignored::Impossible);
        };
        self.follow(Some(from));
        let known = self.server.log().last_index();
        let has_voted = ballot == promised && self.server.has_voted();
        let hard = (ballot > promised).then_some(ballot);
        self.server.highest = self.server.highest.max(ballot);
        let needs_snapshot = snapshot.is_some() && after > known;
        if has_voted && !needs_snapshot {
            let new = known.0.saturating_sub(after.0);
            let new = entries.get(usize::try_from(new).unwrap_or(usize::MAX)..);
            let new = new.filter(|new| !new.is_empty() && after <= known);
            if let Some(new) = new {
                let record = Record { append: new.into(), last_index: last, ..Record::default() };
                self.vote(record);
            }
        } else {
            let snapshot = snapshot.and_then(|of| of.snapshot);
            let snapshot = snapshot.filter(|of| of.last_included_index > self.server.decided);
            let known = snapshot.as_ref().map_or(self.server.decided, |of| of.last_included_index);
            // The slots that it knows to be decided have the same values.
            let rest = known.0.checked_sub(after.0).and_then(|known| usize::try_from(known).ok());
            let rest = rest.and_then(|known| entries.get(known..));
            let Some(rest) = rest.filter(|_| last >= opened && last > self.server.decided) else {
                // It says so when the leader begins and at each heartbeat, not at each proposal:
                // the leader then sends all that it lacks.
                if entries.is_empty() || after < opened {
                    self.send(from, Message::Behind(ballot, self.server.decided));
                }
                return;
            };
            self.server.decided = known;
            let append = if known == after { entries.clone() } else { rest.into() };
            let compaction = snapshot.map(|snapshot| {
                Arc::new(Compaction { discard_to: snapshot.last_included_index, snapshot })
            });
            self.vote(Record { hard, append, last_index: last, compaction });
        }
        self.learn_up_to(decided);
        self.send(from, Message::Accepted(ballot, self.server.log().last_index()));
    }

    fn vote(&mut self, record: Record<C>) {
        let (entries, last) = (record.append.clone(), record.last_index);
        let before = self.server.log().last_index();
        self.write(record);
        let (me, ballot) = (self.me, self.server.promised());
        let mut slot = LogIndex(last.0 - entries.len() as u64);
        for entry in entries.iter() {
            slot = slot.next();
            self.record(|| Step::Phase2b(me, ballot, slot, entry.command.clone()));
        }
        while slot < before {
            slot = slot.next();
            self.record(|| Step::Forget(me, slot));
        }
    }

    /// The values of the node are those of the leader, as far as it has voted.
    fn learn_up_to(&mut self, decided: LogIndex) {
        let decided = decided.min(self.server.log().last_index());
        self.server.decided = self.server.decided.max(decided);
    }

    pub(super) fn learn(&mut self, ballot: Ballot, decided: LogIndex) {
        let follows = matches!(self.server.role, Role::Follower(_));
        if !follows || ballot != self.server.promised() || !self.server.has_voted() {
            return self.out.ignore(Ignored::OldBallot);
        }
        self.learn_up_to(decided);
    }

    /// Returns whether the node leads in a ballot, and notes that a member follows it.
    fn leads(&mut self, place: usize, ballot: Ballot) -> bool {
        let leads = self.server.role == Role::Leader && ballot == self.server.promised();
        if leads {
            self.server.peers[place].active = true;
        } else {
            self.out.ignore(Ignored::OldBallot);
        }
        leads
    }

    pub(super) fn accepted(&mut self, place: usize, ballot: Ballot, last: LogIndex) {
        // A vote of an earlier ballot may be for a slot that the node has lost since.
        let is_current = self.server.role == Role::Leader && ballot == self.server.promised();
        if is_current && last > self.server.log().last_index() {
            return self.out.ignore(Ignored::Impossible);
        }
        if self.leads(place, ballot) {
            let peer = &mut self.server.peers[place];
            peer.accepted = peer.accepted.max(last);
            peer.next = peer.next.max(last.next());
            self.decide();
        }
    }

    pub(super) fn behind(&mut self, place: usize, ballot: Ballot, decided: LogIndex) {
        if self.leads(place, ballot) && self.server.peers[place].accepted == LogIndex(0) {
            self.server.peers[place].next = decided.next();
            self.catch_up(place);
        }
    }

    /// A slot is decided when a majority has voted for its value. The leader counts itself for what
    /// is on its disk.
    fn decide(&mut self) {
        let (me, server) = (self.me, &*self.server);
        let members = self.members.ids().iter().zip(&server.peers);
        let votes = members.map(|(id, peer)| if *id == me { server.synced } else { peer.accepted });
        let decided = quorum::stored_by_majority(votes).unwrap_or_default();
        // Phase 1 has found what was decided before.
        if decided <= server.decided || decided < server.opened {
            return;
        }
        self.server.decided = decided;
        let ballot = self.server.promised();
        for &id in self.members.ids() {
            if id != self.me {
                self.send(id, Message::Decided(ballot, decided));
            }
        }
    }

    /// The log is on the disk up to a place.
    pub(super) fn durable(&mut self, last: LogIndex) {
        let synced = last.min(self.server.log().last_index());
        if core::mem::replace(&mut self.server.synced, synced) == synced {
            return self.out.ignore(Ignored::NoNews);
        }
        if self.server.role == Role::Leader {
            self.decide();
        }
    }

    /// A leader that a majority does not answer gives up: there may be another one by now.
    pub(super) fn check_quorum(&mut self) {
        let peers = self.members.ids().iter().zip(&mut self.server.peers);
        let heard = peers.filter_map(|(id, peer)| {
            let active = core::mem::replace(&mut peer.active, false);
            (active || *id == self.me).then_some(())
        });
        if self.members.is_majority(heard.count()) {
            self.out.arm(Timer::Election);
        } else {
            self.follow(None);
        }
    }
}
