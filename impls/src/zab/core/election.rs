//! Phase 0. The paper leaves the election open. Here a server that finds no leader leads, and
//! invites the others; they follow it if their history is not later than its own.

use super::Turn;
use crate::consensus::Opaque;
use crate::protocol::{NodeId, Out};
use crate::zab::{Epoch, Ignored, Learner, Link, Message, Node, Phase, Role, Step, Timer, Zxid};

impl<C: Opaque, O: Out<Node<C>>> Turn<'_, C, O> {
    /// Returns the server's current epoch and last zxid. Of two servers, the one with the greater
    /// pair has the later history.
    pub(super) fn epoch_and_last_zxid(&self) -> (Epoch, Zxid) {
        (self.server.epochs().current, self.server.last_zxid())
    }

    /// Becomes a prospective leader, counts itself as its first follower, and invites the others.
    pub(super) fn lead(&mut self) {
        let (current_epoch, last_zxid) = self.epoch_and_last_zxid();
        (self.server.role, self.server.phase) = (Role::Leading, Phase::Discovery);
        self.server.learners.fill(Learner::default());

        // The leader counts itself in the quorums for CEPOCH, ACKEPOCH and ACKLD. The field
        // `last_epoch` holds its CEPOCH, which reports the accepted epoch (f.p). The field
        // `accepted` holds its ACKEPOCH, which reports the current epoch (f.a) and the last zxid.
        if let Some(position) = self.members.place(self.me) {
            self.server.learners[position] = Learner {
                link: Link::Synchronized,
                last_epoch: Some(self.server.epochs().accepted),
                accepted: Some((current_epoch, last_zxid)),
                synchronized: true,
                acked: last_zxid.counter,
            };
        }

        self.record(|| Step::UpdateLeader);
        self.out.arm(Timer::Election);
        self.invite_others();
        if self.members.is_majority(1) {
            self.lead_alone();
        }
    }

    /// The only server of a cluster goes through the phases at once.
    fn lead_alone(&mut self) {
        self.begin_epoch();
        self.begin_synchronization();
        self.establish();
    }

    /// Invites the servers that do not follow.
    pub(super) fn invite_others(&mut self) {
        let (epoch, last) = self.epoch_and_last_zxid();
        self.out.arm(Timer::Invite);
        for (position, &id) in self.members.ids().iter().enumerate() {
            if self.server.learners[position].link == Link::Broken {
                self.send(id, Message::Invite(epoch, last));
            }
        }
    }

    /// Handles an invitation. The server follows the sender if it has no leader, and its own
    /// history is not later than the sender's.
    pub(super) fn invite(&mut self, from: NodeId, theirs: (Epoch, Zxid)) {
        let ours = self.epoch_and_last_zxid();
        let yields = match self.server.role {
            Role::Looking => theirs >= ours,
            // Of two leaders without a quorum, one gives up.
            Role::Leading if self.server.phase == Phase::Discovery => {
                (theirs, from) > (ours, self.me)
            }
            _ => false,
        };
        if !yields {
            return self.out.ignore(Ignored::NotInvited);
        }
        if self.server.role == Role::Leading {
            self.give_up();
        }
        (self.server.role, self.server.phase) = (Role::Following(from), Phase::Discovery);
        self.out.cancel(Timer::Election);
        self.record(|| Step::ConnectAndFollowerSendCEPOCH(from));
        self.send(from, Message::CEpoch(self.server.epochs().accepted));
    }

    /// The server looks for a leader again.
    fn look(&mut self) {
        if self.server.role == Role::Leading {
            self.out.cancel(Timer::Invite);
        }
        self.server.role = Role::Looking;
        self.server.phase = Phase::Discovery;
        self.server.learners.fill(Learner::default());
        self.out.arm(Timer::Election);
    }

    /// A leader gives up, and leaves its followers.
    pub(in crate::zab) fn give_up(&mut self) {
        self.record(|| Step::GiveUp);
        self.leave_followers();
    }

    /// Breaks the links to all followers, and looks for a leader again.
    fn leave_followers(&mut self) {
        for (_, id) in self.followers(Link::Connected) {
            self.out.disconnect(id);
        }
        self.look();
    }

    /// A follower leaves its leader.
    pub(super) fn abandon(&mut self, leader: NodeId) {
        self.out.disconnect(leader);
        self.look();
    }

    /// Turns a follower away: this server does not lead. If the two follow each other, it looks for
    /// a leader again.
    pub(super) fn refuse(&mut self, from: NodeId) {
        self.record(|| Step::Refuse(from));
        match self.server.role == Role::Following(from) {
            true => self.abandon(from),
            false => self.out.disconnect(from),
        }
    }

    /// The link to a server is broken. A follower looks for a leader again, and so does a leader
    /// without a quorum.
    pub(in crate::zab) fn disconnected(&mut self, peer: NodeId) {
        let Some(position) = self.members.place(peer) else {
            return self.out.ignore(Ignored::NotAPeer);
        };
        self.record(|| Step::Disconnected(peer));
        match self.server.role {
            Role::Following(leader) if leader == peer => self.look(),
            Role::Leading if self.server.learners[position].link > Link::Broken => {
                self.server.learners[position].link = Link::Broken;
                if !self.has_quorum(|learner| learner.link > Link::Broken) {
                    self.leave_followers();
                }
            }
            _ => {}
        }
    }
}
