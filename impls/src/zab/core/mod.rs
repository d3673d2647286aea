//! The rules for servers: the phases of the paper.

mod broadcast;
mod discovery;
mod election;
mod synchronization;

use alloc::vec::Vec;

use super::{
    Ignored, Learner, Link, LogIndex, Members, Message, Node, Phase, Record, Role, Server, Step,
    Timer,
};
use crate::consensus::{Opaque, Request};
use crate::protocol::{NodeId, Out, WriteId};

/// One event at a server, and its effects. Whatever leaves the server waits for its latest write,
/// unless a leader has written its own transactions.
pub(super) struct Turn<'t, C, O> {
    pub(super) me: NodeId,
    pub(super) members: &'t Members,
    pub(super) server: &'t mut Server<C>,
    pub(super) out: &'t mut O,
}

impl<C: Opaque, O: Out<Node<C>>> Turn<'_, C, O> {
    /// A message has arrived.
    pub(super) fn message(&mut self, from: NodeId, message: Message<C>) {
        let Some(position) = self.members.place(from).filter(|_| from != self.me) else {
            return self.out.ignore(Ignored::NotAPeer);
        };
        let (role, phase) = (self.server.role, self.server.phase);
        let follows = role == Role::Following(from);
        let leads = role == Role::Leading && self.server.learners[position].link > Link::Broken;
        match message {
            Message::Invite(epoch, last) => self.invite(from, (epoch, last)),
            Message::CEpoch(epoch) if role == Role::Leading => self.c_epoch(from, position, epoch),
            Message::CEpoch(_) => self.refuse(from),
            Message::NewEpoch(epoch) if follows && phase == Phase::Discovery => {
                self.new_epoch(from, epoch);
            }
            Message::AckEpoch(epoch, last) if leads => {
                self.ack_epoch(from, position, (epoch, last));
            }
            Message::NewLeader(new) if follows && phase == Phase::Synchronization => {
                self.new_leader(from, *new);
            }
            Message::AckLeader(last) if leads => self.ack_leader(from, position, last),
            Message::CommitLeader(last) if follows => self.commit_leader(from, last),
            Message::Propose(after, entries) if follows => self.propose(from, after, &entries),
            Message::Ack(last) if leads => self.ack(from, position, last),
            Message::Commit(last) if follows => self.commit(from, last),
            _ => self.out.ignore(Ignored::Impossible),
        }
    }

    /// A timer has fired.
    pub(super) fn fired(&mut self, timer: Timer) {
        match (timer, self.server.role) {
            (Timer::Election, Role::Looking) => self.lead(),
            (Timer::Election, Role::Leading) if self.server.phase == Phase::Discovery => {
                self.give_up();
            }
            (Timer::Invite, Role::Leading) => self.invite_others(),
            _ => self.out.ignore(Ignored::NotNow),
        }
    }

    /// A client asks for something.
    pub(super) fn request(&mut self, request: Request<C>) {
        if !self.server.is_established() {
            return self.out.ignore(Ignored::NotLeader);
        }
        let entries = request.entries(self.server.epochs().current);
        if entries.is_empty() {
            return self.out.ignore(Ignored::NoCommand);
        }
        self.append(entries);
    }

    /// Applies `record` to the state in memory, and returns it for the caller to write to disk.
    fn apply_in_memory(&mut self, record: Record<C>) -> Record<C> {
        record.apply_ahead(&mut self.server.durable, &mut self.server.synced);
        record
    }

    /// Asks for a change of the durable state, for which everything waits that leaves later.
    fn write(&mut self, record: Record<C>) -> WriteId {
        let record = self.apply_in_memory(record);
        self.out.write(record)
    }

    /// Stores `epochs`, in memory and on disk. Later messages wait for this write.
    fn write_epochs(&mut self, epochs: super::Epochs) {
        let last_index = self.server.history().last_index();
        self.write(Record { hard: Some(epochs), last_index, ..Record::default() });
    }

    /// Sends a message as soon as all that was written is durable.
    fn send(&mut self, to: NodeId, message: Message<C>) {
        self.out.send(self.out.latest_write(), to, message);
    }

    /// The followers that have got so far, each with its position among the members.
    fn followers(&self, link: Link) -> Vec<(usize, NodeId)> {
        let positions = self.members.ids().iter().copied().enumerate();
        positions.filter(|&(position, id)| self.follows(position, id, link)).collect()
    }

    fn follows(&self, position: usize, id: NodeId, link: Link) -> bool {
        id != self.me && self.server.learners[position].link >= link
    }

    /// Sends a message to these followers.
    fn broadcast(&mut self, link: Link, message: &Message<C>) {
        for (position, &id) in self.members.ids().iter().enumerate() {
            if self.follows(position, id, link) {
                self.send(id, message.clone());
            }
        }
    }

    /// Returns whether a quorum has given an answer. Followers that are gone count.
    fn has_quorum(&self, answered: fn(&Learner) -> bool) -> bool {
        let answers = self.server.learners.iter().filter(|learner| answered(learner));
        self.members.is_majority(answers.count())
    }

    /// Records a step, which happens when all that was written is durable.
    fn record(&mut self, step: impl FnOnce() -> Step<C>) {
        self.out.step(self.out.latest_write(), step);
    }

    /// The history is on the disk up to a place. A leader may now count itself that far.
    pub(super) fn durable(&mut self, last: LogIndex) {
        let synced = last.min(self.server.history().last_index());
        if core::mem::replace(&mut self.server.synced, synced) == synced {
            return self.out.ignore(Ignored::NoNews);
        }
        if self.server.is_established() {
            self.commit_what_a_quorum_has();
        }
    }
}
