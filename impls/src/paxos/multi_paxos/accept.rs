//! Phase 2 at an acceptor: it votes for proposals, and learns which are decided.

use alloc::sync::Arc;

use super::node::Turn;
use super::{Accept, Ballot, Entries, Ignored, LogIndex, Message, Node, Record, Role, Step};
use crate::consensus::{Compaction, Opaque, Snapshot};
use crate::protocol::{NodeId, Out};

impl<C: Clone> Accept<C> {
    /// Returns whether a correct leader can send this request.
    fn is_possible(&self) -> bool {
        self.after.forward(self.entries.len()).is_some()
            && self.snapshot.as_ref().is_none_or(|prefix| prefix.is_possible())
    }

    /// Returns the slot of the last proposal.
    fn last(&self) -> LogIndex {
        self.after.forward(self.entries.len()).unwrap_or(self.after)
    }

    /// Returns the proposals that follow a slot, unless they begin later or end earlier.
    fn proposals_after(&self, slot: LogIndex) -> Option<Entries<C>> {
        match usize::try_from(slot.0.checked_sub(self.after.0)?).ok()? {
            0 => Some(self.entries.clone()),
            skipped => self.entries.get(skipped..).map(Entries::from),
        }
    }

    /// Returns the snapshot, if it reaches beyond a slot.
    fn snapshot_beyond(&self, slot: LogIndex) -> Option<&Arc<Snapshot<C>>> {
        self.snapshot.as_ref()?.snapshot.as_ref().filter(|of| of.last_included_index > slot)
    }
}

impl<C: Opaque, O: Out<Node<C>>> Turn<'_, C, O> {
    /// Phase 2 (b): an acceptor "accepts the proposal unless it has already responded to a prepare
    /// request having a number greater than n".
    pub(super) fn accept(&mut self, from: NodeId, accept: &Accept<C>) {
        let (ballot, promised) = (accept.ballot, self.server.promised());
        if !accept.is_possible() || (ballot == promised && self.server.role == Role::Leader) {
            return self.out.ignore(Ignored::Impossible);
        }
        if ballot < promised {
            self.learn_snapshot(accept);
            return self.send(from, Message::Refused(promised));
        }
        self.follow(Some(from));
        self.server.highest = self.server.highest.max(ballot);
        let has_voted = ballot == promised && self.server.has_voted();
        if has_voted && accept.snapshot_beyond(self.server.log().last_index()).is_none() {
            self.extend_votes(accept);
        } else if !self.replace_votes(accept) {
            self.learn_equal_values(accept);
            // Each later proposal would only repeat the answer to the first, or to a heartbeat.
            if accept.entries.is_empty() || accept.after < accept.opened {
                self.send(from, Message::Behind(ballot, self.server.decided));
            }
            return;
        }
        self.learn_up_to(accept.decided);
        self.send(from, Message::Accepted(ballot, self.server.log().last_index()));
    }

    /// Votes for the proposals that directly follow the acceptor's last vote in the same ballot.
    fn extend_votes(&mut self, accept: &Accept<C>) {
        let last_vote = self.server.log().last_index();
        if let Some(append) = accept.proposals_after(last_vote).filter(|new| !new.is_empty()) {
            self.vote(Record { append, last_index: accept.last(), ..Record::default() });
        }
    }

    /// Replaces all votes after the decided slots by votes for the proposals. Returns false if that
    /// would leave a gap, or forget a vote that a later leader may need: one up to `opened`.
    fn replace_votes(&mut self, accept: &Accept<C>) -> bool {
        let (last_vote, last_index) = (self.server.log().last_index(), accept.last());
        if last_index < last_vote.min(accept.opened) || last_index <= self.server.decided {
            return false;
        }
        let snapshot = accept.snapshot_beyond(self.server.decided);
        let decided = snapshot.map_or(self.server.decided, |of| of.last_included_index);
        let Some(append) = accept.proposals_after(decided) else { return false };
        self.server.decided = decided;
        let hard = (accept.ballot > self.server.promised()).then_some(accept.ballot);
        let compaction = snapshot.cloned().map(Compaction::installing);
        self.vote(Record { hard, append, last_index, compaction });
        true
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

    /// Learns, without a vote, the decided slots in which the acceptor holds the leader's value.
    /// After a restart it so passes through a log that is longer than one batch.
    fn learn_equal_values(&mut self, accept: &Accept<C>) {
        let decided = self.server.decided;
        let Some(proposals) = accept.proposals_after(decided) else { return };
        let pairs = self.server.log().entries_from(decided.next()).iter().zip(proposals.iter());
        let equal = pairs.take_while(|(vote, proposal)| vote.command == proposal.command).count();
        self.learn_up_to(decided.forward(equal).unwrap_or(decided).min(accept.decided));
    }

    /// Takes the snapshot of a preempted leader, if it covers all the acceptor's votes. Its slots
    /// are decided in any ballot, and its transfer may well outlast an election timeout.
    fn learn_snapshot(&mut self, accept: &Accept<C>) {
        let snapshot = accept.snapshot_beyond(self.server.log().last_index());
        // A node that has voted in its own ballot gets the slots from that ballot's leader.
        if let Some(snapshot) = snapshot.filter(|_| !self.server.has_voted()) {
            let last_index = snapshot.last_included_index;
            let compaction = Some(Compaction::installing(Arc::clone(snapshot)));
            self.server.decided = last_index;
            self.write(Record { last_index, compaction, ..Record::default() });
        }
    }

    /// The values of the node are those of the leader, as far as it has voted.
    fn learn_up_to(&mut self, decided: LogIndex) {
        let decided = decided.min(self.server.log().last_index());
        self.server.decided = self.server.decided.max(decided);
    }

    /// Section 2.3: the leader is the distinguished learner, and informs the others.
    pub(super) fn learn(&mut self, ballot: Ballot, decided: LogIndex) {
        let follows = matches!(self.server.role, Role::Follower(_));
        if !follows || ballot != self.server.promised() || !self.server.has_voted() {
            return self.out.ignore(Ignored::OldBallot);
        }
        self.learn_up_to(decided);
    }
}
