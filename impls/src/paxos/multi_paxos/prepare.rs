//! Phase 1: a majority of acceptors promise a candidate's ballot, and report their votes to it.

use alloc::boxed::Box;
use alloc::vec::Vec;

use super::node::Turn;
use super::{
    Ballot, Entries, Entry, Ignored, LogIndex, Message, Node, Record, Role, Step, Suffix, Timer,
};
use crate::consensus::{Compaction, Opaque};
use crate::paxos::Ballot as Number;
use crate::protocol::{NodeId, Out};

/// The maximum number of batches of decided commands that one promise carries.
const PROMISE_BATCHES: usize = 8;

impl<C: Opaque, O: Out<Node<C>>> Turn<'_, C, O> {
    /// Phase 1 (a): starts a ballot above all that this node has seen, promises it, and sends a
    /// prepare request to the other members. No two nodes use the same ballot.
    pub(super) fn begin_ballot(&mut self) {
        let (ids, highest) = (self.members.ids(), self.server.highest);
        let rank = self.members.place(self.me).unwrap_or_default();
        let ballot = Number::next_of(rank as u64, ids.len() as u64, Some(Number(highest.0)));
        let Some(ballot) = ballot.map(|number| Ballot(number.0)) else {
            return self.out.ignore(Ignored::OutOfBallots);
        };
        self.server.role = Role::Candidate;
        self.write_promise(ballot);
        self.out.arm(Timer::Election);
        self.record(|| Step::Phase1a(ballot));
        self.record_promise(ballot);
        let decided = self.server.decided;
        let votes = self.server.log().since(decided);
        for (peer, &id) in self.server.peers.iter_mut().zip(self.members.ids()) {
            peer.promise = (id == self.me).then(|| Box::new(votes.clone()));
        }
        for &id in self.members.ids() {
            if id != self.me {
                self.send(id, Message::Prepare(ballot, decided));
            }
        }
        self.lead_with_promises();
    }

    /// Phase 1 (b): handles a prepare request. If `ballot` is higher than the promised one,
    /// promises it and reports the votes after the slot `decided`. Refuses a lower ballot, and does
    /// not respond to a candidate that is too far behind.
    pub(super) fn prepare(&mut self, from: NodeId, ballot: Ballot, decided: LogIndex) {
        let promised = self.server.promised();
        if ballot < promised {
            return self.send(from, Message::Refused(promised));
        }
        if ballot == promised {
            return self.out.ignore(Ignored::NoNews);
        }
        if self.is_far_ahead_of(decided) {
            self.server.highest = self.server.highest.max(ballot);
            return;
        }
        self.follow(None);
        self.write_promise(ballot);
        self.record_promise(ballot);
        let votes = self.server.log().since(decided);
        self.send(from, Message::Promise(ballot, Box::new(votes)));
    }

    /// Returns whether a candidate that knows the decisions up to the slot `decided` lacks more
    /// decided commands than one promise may carry.
    ///
    /// This acceptor then does not respond, and starts a ballot of its own at its next timeout.
    /// That is as safe as a lost message. No acceptor ignores the node that knows the most
    /// decisions.
    fn is_far_ahead_of(&self, decided: LogIndex) -> bool {
        let log = self.server.log();
        let (after, state) = match log.snapshot().filter(|_| decided < log.discarded()) {
            Some(snapshot) => (snapshot.last_included_index, &snapshot.state[..]),
            None => (decided, &[][..]),
        };
        let entries = (after.0..self.server.decided.0).zip(log.entries_from(after.next()));
        let lacking = state.iter().chain(entries.map(|(_, entry)| &entry.command));
        !Entries::fit(self.batch_bytes.saturating_mul(PROMISE_BATCHES), lacking)
    }

    /// Records the model's step for a promise of `ballot`, which reports all votes in the log.
    pub(super) fn record_promise(&mut self, ballot: Ballot) {
        let (me, after) = (self.me, self.out.latest_write());
        let log = self.server.log();
        self.out.step(after, || Step::Phase1b(me, ballot, log.clone()));
    }

    /// Makes the node a follower of `leader`, or of no known leader, and restarts its election
    /// timer.
    pub(super) fn follow(&mut self, leader: Option<NodeId>) {
        if self.server.role == Role::Leader {
            self.out.cancel(Timer::Heartbeat);
        }
        self.server.role = Role::Follower(leader);
        self.out.arm(Timer::Election);
    }

    /// Handles a refusal: an acceptor has promised `ballot`. A lower ballot is preempted.
    pub(super) fn refused(&mut self, ballot: Ballot) {
        let follows = matches!(self.server.role, Role::Follower(_));
        let is_preempted = !follows && ballot > self.server.promised();
        if ballot <= self.server.highest && !is_preempted {
            return self.out.ignore(Ignored::NoNews);
        }
        self.server.highest = self.server.highest.max(ballot);
        if is_preempted {
            self.follow(None);
        }
    }

    pub(super) fn promise(&mut self, position: usize, ballot: Ballot, votes: Box<Suffix<C>>) {
        let asks = self.server.role == Role::Candidate && ballot == self.server.promised();
        if !asks || self.server.peers[position].promise.is_some() {
            return self.out.ignore(Ignored::OldBallot);
        }
        if !votes.is_possible() {
            return self.out.ignore(Ignored::Impossible);
        }
        self.server.peers[position].promise = Some(votes);
        self.lead_with_promises();
    }

    /// Becomes the leader if a majority has promised. In each undecided slot it proposes the
    /// reported vote with the highest ballot, and then appends a no-op. Once the no-op is decided,
    /// so are all those slots.
    fn lead_with_promises(&mut self) {
        let promises: Vec<_> =
            self.server.peers.iter().filter_map(|peer| peer.promise.clone()).collect();
        if !self.members.is_majority(promises.len()) {
            return;
        }

        // Adopt the latest reported snapshot, if it holds decisions that this node lacks.
        let snapshots = promises.iter().filter_map(|votes| votes.snapshot.as_ref());
        let snapshot = snapshots.max_by_key(|snapshot| snapshot.last_included_index).cloned();
        let snapshot =
            snapshot.filter(|snapshot| snapshot.last_included_index > self.server.decided);
        if let Some(snapshot) = &snapshot {
            self.server.decided = snapshot.last_included_index;
        }

        let (ballot, after) = (self.server.promised(), self.server.decided);
        // A slot with a reported vote is not free (`paxos/new-slots-without-phase-1`). A1 and A2
        // choose x for slot 1 in ballot 0, and A1 reports its vote to the leader of ballot 1. If
        // that leader proposed a new command y there, A0 and A1 would choose y too.
        let highest_vote = |slot: LogIndex| {
            let votes = promises.iter().filter_map(|votes| votes.get(slot));
            votes.max_by_key(|entry| entry.term)
        };
        // Logs have no gaps, so the first slot without a vote is the end of all reported votes.
        let mut entries = Vec::new();
        let mut slot = after.next();
        while let Some(vote) = highest_vote(slot) {
            entries.push(Entry { term: ballot, command: vote.command.clone() });
            slot = slot.next();
        }
        entries.push(Entry { term: ballot, command: C::no_op() });
        let Some(last_index) = after.forward(entries.len()) else { return };

        // The leader votes for its proposals, and sends them while it writes these votes.
        self.server.role = Role::Leader;
        self.server.opened = last_index;
        let compaction = snapshot.map(Compaction::installing);
        let record = Record { append: entries.into(), last_index, compaction, hard: None };
        let record = self.apply_in_memory(record);
        self.out.arm(Timer::Election);
        let entries = record.append.clone();
        let written = self.out.write_behind(record);
        self.record_proposals(after, &entries, written);
        self.send_opening(after, &entries);
    }
}
