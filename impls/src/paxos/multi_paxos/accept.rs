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

    /// Returns the proposals for the slots after `slot`. Returns `None` if there would be a gap:
    /// the request starts after the next slot, or ends before `slot`.
    fn proposals_after(&self, slot: LogIndex) -> Option<Entries<C>> {
        match usize::try_from(slot.0.checked_sub(self.after.0)?).ok()? {
            0 => Some(self.entries.clone()),
            skipped => self.entries.get(skipped..).map(Entries::from),
        }
    }

    /// Returns the request's snapshot, if it has one that ends after `slot`.
    fn snapshot_beyond(&self, slot: LogIndex) -> Option<&Arc<Snapshot<C>>> {
        let snapshot = self.snapshot.as_ref()?.snapshot.as_ref();
        snapshot.filter(|snapshot| snapshot.last_included_index > slot)
    }
}

impl<C: Opaque, O: Out<Node<C>>> Turn<'_, C, O> {
    /// Phase 2 (b): handles an accept request. An acceptor votes if it has promised no higher
    /// ballot (Lamport 2001, section 2.2). If it lacks earlier slots, it asks the leader for them
    /// instead.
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

        // After its first votes in a ballot, an acceptor only appends. Those first votes, or a
        // snapshot that ends beyond its log, replace its undecided votes instead.
        let has_voted_in_ballot = ballot == promised && self.server.has_voted();
        if has_voted_in_ballot && accept.snapshot_beyond(self.server.log().last_index()).is_none() {
            self.extend_votes(accept);
        } else {
            let could_vote = self.replace_votes(accept);
            if !could_vote {
                self.learn_equal_values(accept);
                // Respond only to a heartbeat or to the ballot's first proposals, which end at
                // the slot `opened`. Responses to later proposals would all say the same.
                if accept.entries.is_empty() || accept.after < accept.opened {
                    self.send(from, Message::Behind(ballot, self.server.decided));
                }
                return;
            }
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

    /// Casts the acceptor's first votes in a ballot, or installs the request's snapshot: replaces
    /// all votes after the decided slots by votes for the proposals.
    ///
    /// Returns false, and changes nothing, if the request has no undecided slot, would leave a gap,
    /// or would erase a vote that a later leader may need.
    fn replace_votes(&mut self, accept: &Accept<C>) -> bool {
        // The write erases all votes after the last proposal. That is safe only beyond `opened`,
        // the slot of the leader's no-op: phase 1 showed that no lower ballot chose a value there.
        let (last_vote, last_proposal) = (self.server.log().last_index(), accept.last());
        if last_proposal < last_vote.min(accept.opened) || last_proposal <= self.server.decided {
            return false;
        }

        // The slots of a snapshot are decided, so the votes start after it.
        let snapshot = accept.snapshot_beyond(self.server.decided);
        let decided = snapshot.map_or(self.server.decided, |snapshot| snapshot.last_included_index);
        let Some(append) = accept.proposals_after(decided) else { return false };

        self.server.decided = decided;
        // A vote in a higher ballot also promises that ballot.
        let new_promise = (accept.ballot > self.server.promised()).then_some(accept.ballot);
        let compaction = snapshot.cloned().map(Compaction::installing);
        self.vote(Record { hard: new_promise, append, last_index: last_proposal, compaction });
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

    /// Marks slots as decided, without voting, where the leader reports them decided and the
    /// acceptor already holds the leader's value. This lets a restarted acceptor catch up through a
    /// log that is longer than one batch.
    ///
    /// The acceptor first promises the leader's ballot, because that ballot may have chosen the
    /// values. An acknowledgment covers the decided slots, so the leader of a lower ballot would
    /// otherwise count it for the values that it has proposed there.
    fn learn_equal_values(&mut self, accept: &Accept<C>) {
        let decided = self.server.decided;
        let Some(proposals) = accept.proposals_after(decided) else { return };
        let pairs = self.server.log().entries_from(decided.next()).iter().zip(proposals.iter());
        let equal = pairs.take_while(|(vote, proposal)| vote.command == proposal.command).count();
        let learned = decided.forward(equal).unwrap_or(decided).min(accept.decided);
        if learned > decided && accept.ballot > self.server.promised() {
            self.write_promise(accept.ballot);
            self.record_promise(accept.ballot);
        }
        self.learn_up_to(learned);
    }

    /// Installs the snapshot from a preempted leader's request, if it covers all of this acceptor's
    /// votes. Its slots are decided whatever the ballot. Discarding it could prevent progress,
    /// because sending a snapshot may take longer than an election timeout.
    fn learn_snapshot(&mut self, accept: &Accept<C>) {
        let snapshot = accept.snapshot_beyond(self.server.log().last_index());
        // A node that has voted in its promised ballot gets the slots from that ballot's leader.
        if let Some(snapshot) = snapshot.filter(|_| !self.server.has_voted()) {
            let last_index = snapshot.last_included_index;
            let compaction = Some(Compaction::installing(Arc::clone(snapshot)));
            self.server.decided = last_index;
            self.write(Record { last_index, compaction, ..Record::default() });
        }
    }

    /// Marks the slots up to `decided` as decided, but none beyond the end of the log. The caller
    /// must know that the log holds the leader's values in these slots.
    fn learn_up_to(&mut self, decided: LogIndex) {
        let decided = decided.min(self.server.log().last_index());
        self.server.decided = self.server.decided.max(decided);
    }

    /// Handles the leader's announcement that the slots up to `decided` are decided. Ignores it
    /// unless this node is a follower that has voted in `ballot`. The leader is the distinguished
    /// learner of Lamport 2001, section 2.3.
    pub(super) fn learn(&mut self, ballot: Ballot, decided: LogIndex) {
        let follows = matches!(self.server.role, Role::Follower(_));
        if !follows || ballot != self.server.promised() || !self.server.has_voted() {
            return self.out.ignore(Ignored::OldBallot);
        }
        self.learn_up_to(decided);
    }
}
