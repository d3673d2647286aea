//! Phase 3, broadcast: the leader proposes transactions, and commits those that a quorum has.

use super::Turn;
use crate::consensus::{Opaque, quorum};
use crate::protocol::{NodeId, Out};
use crate::zab::{Entries, Ignored, Link, Message, Node, Record, Step, Zxid};

impl<C: Opaque, O: Out<Node<C>>> Turn<'_, C, O> {
    /// l.3.1: the leader proposes transactions while it writes them. It sends them to all followers
    /// that have accepted its epoch, because it has already sent those its history.
    pub(super) fn append(&mut self, entries: Entries<C>) {
        let previous_zxid = self.server.last_zxid();
        let Some(last_index) = previous_zxid.counter.forward(entries.len()) else { return };
        let record = Record { append: entries.clone(), last_index, ..Record::default() };
        let record = self.apply_in_memory(record);
        self.out.write_behind(record);

        for entry in entries.iter() {
            self.record(|| Step::LeaderProcessRequest(entry.command.clone()));
            self.record(|| Step::LeaderBroadcastPROPOSE);
        }
        let proposal = Message::Propose(previous_zxid, entries);
        self.broadcast(Link::Accepted, &proposal);
    }

    /// f.3.2: a follower accepts transactions.
    pub(super) fn propose(&mut self, from: NodeId, after: Zxid, entries: &Entries<C>) {
        let last_index = after.counter.forward(entries.len());
        let fits = after == self.server.last_zxid() && !entries.is_empty();
        let Some(last_index) = last_index.filter(|_| fits) else {
            return self.out.ignore(Ignored::Impossible);
        };
        self.write(Record { append: entries.clone(), last_index, ..Record::default() });
        for _ in entries.iter() {
            self.record(|| Step::FollowerProcessPROPOSE(from));
        }
        self.send(from, Message::Ack(self.server.last_zxid()));
    }

    /// l.3.2: a follower has accepted transactions.
    pub(super) fn ack(&mut self, from: NodeId, position: usize, last: Zxid) {
        if !self.server.history().contains(last.counter, last.epoch) {
            return self.out.ignore(Ignored::Impossible);
        }
        let learner = &mut self.server.learners[position];
        let known = learner.acked;
        learner.acked = known.max(last.counter);
        for _ in known.0..last.counter.0 {
            self.record(|| Step::LeaderProcessACK(from));
        }
        self.commit_what_a_quorum_has();
    }

    /// Commits the transactions that a quorum has on disk. The leader counts itself only for those
    /// on its own disk.
    pub(super) fn commit_what_a_quorum_has(&mut self) {
        let (me, server) = (self.me, &*self.server);
        let members = self.members.ids().iter().zip(&server.learners);
        let stored =
            members.map(|(id, learner)| if *id == me { server.synced } else { learner.acked });
        let stored = quorum::stored_by_majority(stored).unwrap_or_default();
        if stored <= server.committed {
            return;
        }
        self.server.committed = stored;
        let committed = Message::Commit(self.zxid(stored));
        self.broadcast(Link::Synchronized, &committed);
    }

    /// f.3.3: a follower delivers transactions.
    pub(super) fn commit(&mut self, from: NodeId, last: Zxid) {
        if !self.server.history().contains(last.counter, last.epoch) {
            return self.out.ignore(Ignored::Impossible);
        }
        let known = self.server.committed;
        self.server.committed = known.max(last.counter);
        for _ in known.0..last.counter.0 {
            self.record(|| Step::FollowerProcessCOMMIT(from));
        }
    }
}
