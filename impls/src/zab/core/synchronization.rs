//! Phase 2, synchronization: the followers take over the history of the leader.

use alloc::boxed::Box;
use alloc::vec::Vec;

use super::Turn;
use crate::consensus::Opaque;
use crate::protocol::{NodeId, Out};
use crate::zab::{
    Compaction, Epochs, Ignored, Link, LogIndex, Message, NewLeader, Node, Phase, Record, Step,
    Timer, Zxid,
};

impl<C: Opaque, O: Out<Node<C>>> Turn<'_, C, O> {
    /// The leader is the first to take over its history. From now on it needs no timeout, however
    /// long a transfer takes: a quorum is connected, and each follower answers or loses its link.
    /// If this write hangs, the driver must break the links, as `service::Member` does.
    pub(super) fn begin_synchronization(&mut self) {
        let accepted = self.server.epochs().accepted;
        self.write_epochs(Epochs { accepted, current: accepted });
        self.server.phase = Phase::Synchronization;
        self.out.cancel(Timer::Election);
    }

    /// l.2.1: the leader sends a follower the transactions that it lacks. Their histories agree up
    /// to the leader's last zxid that is not later than the follower's. That is because a server
    /// with a transaction has all earlier ones of that epoch, and the history with which the epoch
    /// began.
    pub(super) fn send_history(&mut self, to: NodeId, follower_last: Zxid) {
        let history = self.server.history();
        let last_common = history.last_up_to_term(follower_last.epoch).min(follower_last.counter);

        // The follower needs the snapshot if the histories diverge before the last discarded
        // transaction. `last_up_to_term` cannot go back beyond that one, so check its epoch too.
        let needs_snapshot = last_common < history.discarded()
            || history.term_at(last_common).is_some_and(|epoch| epoch > follower_last.epoch);
        let snapshot = if needs_snapshot { history.snapshot().cloned() } else { None };
        let after = match &snapshot {
            Some(snapshot) => {
                Zxid { epoch: snapshot.last_included_term, counter: snapshot.last_included_index }
            }
            None => self.zxid(last_common),
        };

        let new_leader = NewLeader {
            epoch: self.server.epochs().current,
            after,
            snapshot,
            entries: history.entries_from(after.counter.next()).into(),
        };
        self.send(to, Message::NewLeader(Box::new(new_leader)));
    }

    /// f.2.1: a follower adopts its leader's history. One write stores the history and the epoch.
    pub(super) fn new_leader(&mut self, from: NodeId, new: NewLeader<C>) {
        let NewLeader { epoch, after, snapshot, entries } = new;
        if epoch != self.server.epochs().accepted {
            self.record(|| Step::FollowerProcessNEWLEADER(from));
            return self.abandon(from);
        }

        // The entries follow the zxid `after`. The snapshot or the follower's own history must
        // supply the transactions up to there.
        let history = self.server.history();
        let has_prefix = match &snapshot {
            Some(snapshot) => {
                after.counter <= LogIndex::LIMIT && after.counter == snapshot.last_included_index
            }
            None => history.contains(after.counter, after.epoch),
        };
        let cuts_committed = after.counter < self.server.committed;
        if !has_prefix || cuts_committed {
            return self.out.ignore(Ignored::Impossible);
        }
        let Some(last_index) = after.counter.forward(entries.len()) else {
            return self.out.ignore(Ignored::Impossible);
        };

        let compaction = snapshot.map(Compaction::installing);
        if compaction.is_some() {
            self.server.committed = self.server.committed.max(after.counter);
        }
        let hard = Some(Epochs { accepted: epoch, current: epoch });
        self.write(Record { hard, append: entries, last_index, compaction });
        self.record(|| Step::FollowerProcessNEWLEADER(from));
        self.send(from, Message::AckLeader(self.server.last_zxid()));
    }

    /// l.2.2: with a quorum that has its history, the leader commits it, and is established.
    pub(super) fn ack_leader(&mut self, from: NodeId, position: usize, last: Zxid) {
        if !self.server.history().contains(last.counter, last.epoch) {
            return self.out.ignore(Ignored::Impossible);
        }
        let is_established = self.server.is_established();
        let learner = &mut self.server.learners[position];
        (learner.link, learner.synchronized) = (Link::Synchronized, true);
        learner.acked = learner.acked.max(last.counter);
        self.record(|| Step::LeaderProcessACKLD(from));
        if is_established {
            let committed = self.zxid(self.server.committed);
            self.send(from, Message::CommitLeader(committed));
            // This follower may complete a quorum for transactions in flight. It got them with the
            // history, so it sends no ACK for them.
            self.commit_what_a_quorum_has();
        } else if self.has_quorum(|learner| learner.synchronized) {
            self.establish();
            let committed = Message::CommitLeader(self.server.last_zxid());
            self.broadcast(Link::Synchronized, &committed);
        }
    }

    /// The whole history of the new epoch is committed.
    pub(super) fn establish(&mut self) {
        self.server.phase = Phase::Broadcast;
        self.server.committed = self.server.history().last_index();
    }

    /// f.2.2: a follower delivers the history.
    pub(super) fn commit_leader(&mut self, from: NodeId, last: Zxid) {
        if !self.server.history().contains(last.counter, last.epoch) {
            return self.out.ignore(Ignored::Impossible);
        }
        self.server.phase = Phase::Broadcast;
        self.server.committed = self.server.committed.max(last.counter);
        self.record(|| Step::FollowerProcessCOMMITLD(from));
    }

    /// The name of the transaction at a place that was not discarded.
    pub(super) fn zxid(&self, counter: LogIndex) -> Zxid {
        Zxid { epoch: self.server.history().term_at(counter).unwrap_or_default(), counter }
    }

    /// Takes a snapshot of delivered transactions. No message waits for the write.
    pub(in crate::zab) fn take_snapshot(&mut self, last: LogIndex, state: Vec<C>, kept: u64) {
        if let Some(record) = Record::compacting(self.server.history(), last, state, kept) {
            let record = self.apply_in_memory(record);
            self.out.write_behind(record);
        }
    }
}
