//! Reconfiguration at the leader: the new voters catch up, and the leader proposes the stop entry.

use alloc::collections::BTreeSet;
use alloc::sync::Arc;

use serde::{Deserialize, Serialize};

use super::{Member, Server};
use crate::consensus::{Request, Size as _};
use crate::protocol::{Event, NodeId, Out};
use crate::service::settings::PATIENCE_TICKS;
use crate::service::{
    Body, Configuration, Core, Entry, Machine, Membership, Refusal, Reply, RequestId, Role,
};

/// A reconfiguration request that has no reply yet.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(super) struct Change {
    id: RequestId,
    from: u64,
    members: Membership,
    is_proposed: bool,
    /// The ticks since the request first arrived, up to [`PATIENCE_TICKS`]. A retry keeps the
    /// count.
    ticks: u32,
    /// This member, and the nodes whose status has arrived since the request. An earlier status
    /// does not count, because its sender may have crashed since.
    pub(super) heard: BTreeSet<NodeId>,
}

impl<C: Core, M: Machine> Server<C, M> {
    /// Handles a reconfiguration request. Unless it gets a reply at once, it replaces the pending
    /// request, which may be stuck waiting for a slow node.
    pub(super) fn reconfigure(
        &mut self,
        id: RequestId,
        from: u64,
        members: Membership,
        out: &mut impl Out<Member<C, M>>,
    ) {
        if !members.is_valid() {
            return out.reply(None, Reply::Refused(id, Refusal::InvalidMembers));
        }
        let earlier = self.change.take();
        let mut change = match &earlier {
            Some(it) if it.from == from && it.members == members => Change { id, ..it.clone() },
            _ => {
                Change { id, from, members, is_proposed: false, ticks: 0, heard: [self.me].into() }
            }
        };
        if let Some(reply) = self.poll_change(&mut change, out) {
            self.change = earlier.filter(|earlier| earlier.id != id);
            return out.reply(None, reply);
        }
        if let Some(earlier) = earlier.filter(|earlier| earlier.id != id) {
            out.reply(None, Reply::Refused(earlier.id, Refusal::Busy));
        }
        self.change = Some(change);
        self.invite(out);
    }

    #[inline]
    pub(super) fn advance_change(&mut self, out: &mut impl Out<Member<C, M>>) {
        if let Some(mut change) = self.change.take() {
            match self.poll_change(&mut change, out) {
                Some(reply) => out.reply(None, reply),
                None => self.change = Some(change),
            }
        }
    }

    /// Proposes the stop entry of `change` once the next voters are ready. Returns the reply if the
    /// change is done or refused, and `None` while it must wait.
    fn poll_change(
        &mut self,
        change: &mut Change,
        out: &mut impl Out<Member<C, M>>,
    ) -> Option<Reply> {
        // `change.from` is the number of the configuration that the request wants to replace.
        let (current, is_leader) = (self.number(), self.leading().is_some());
        let removed = &self.state.configuration.removed;
        let is_ready = |id| change.heard.contains(&id) && self.has_caught_up(id);

        let refusal = if current <= change.from && !is_leader {
            Refusal::NotLeader(self.leader())
        } else if current >= change.from && *self.members() == change.members {
            // The members are as requested. Reply once a majority has stored the starting state.
            return self.is_established().then_some(Reply::Reconfigured(change.id, current));
        } else if current != change.from {
            Refusal::Conflict(current)
        } else if change.is_proposed || self.transfer.is_some() {
            // Wait for the stop entry to be applied, or for the leadership transfer to end.
            return None;
        } else if let Some((id, _)) = change.members.iter().find(|(id, _)| removed.contains(id)) {
            Refusal::Removed(id)
        } else if self.blocking_voter(&change.members, is_ready).is_none() {
            change.is_proposed = true;
            self.propose_stop(change, out);
            return None;
        } else {
            // A needed voter is not ready. Refuse if one has been silent for too long since the
            // request. Otherwise `?` returns `None`, and the change waits.
            let may_be_alive = |id| {
                let silent_ticks = self.peers.get(&id).map_or(PATIENCE_TICKS, |peer| peer.silence);
                id == self.me || silent_ticks.min(change.ticks) < PATIENCE_TICKS
            };
            Refusal::Unreachable(self.blocking_voter(&change.members, may_be_alive)?)
        };
        Some(Reply::Refused(change.id, refusal))
    }

    /// Returns a voter of `next` that blocks the change because it fails `condition`. Every new
    /// voter must meet the condition, and so must a majority of `next`. Without that majority, the
    /// next configuration could not even undo the change.
    fn blocking_voter(
        &self,
        next: &Membership,
        condition: impl Fn(NodeId) -> bool,
    ) -> Option<NodeId> {
        let failing = || next.voters().filter(|id| !condition(*id));
        let new = failing().find(|id| !self.members().is_voter(*id));
        new.or_else(|| failing().next().filter(|_| !next.has_majority(&condition)))
    }

    pub(super) fn has_caught_up(&self, id: NodeId) -> bool {
        id == self.me
            || self.peers.get(&id).is_some_and(|peer| {
                let lacks = self.history.bytes_after(peer.index);
                peer.is_live() && peer.stored > 0 && lacks <= self.settings.tail_bytes()
            })
    }

    fn propose_stop(&mut self, change: &Change, out: &mut impl Out<Member<C, M>>) {
        let Change { members, heard, .. } = change;
        let progress = |id: &NodeId| (*id == self.me, self.peers.get(id).map(|peer| peer.index));
        let leader = members.voters().filter(|id| heard.contains(id)).max_by_key(progress);
        let stop = Entry::Stop(Arc::new(self.state.configuration.next(members, leader)));
        self.calls.undecided += stop.size();
        self.give_core(Event::Request(Request::Propose(stop)), out);
    }

    /// Returns whether a majority of the voters has stored the configuration's starting state.
    pub(super) fn is_established(&self) -> bool {
        let stored = |id| self.peers.get(&id).map_or(0, |peer| peer.stored);
        let stored = |id| if id == self.me { self.outbox.stored } else { stored(id) };
        self.members().has_majority(|id| stored(id) >= self.state.base)
    }

    /// Returns the nodes that the pending change adds.
    pub(super) fn guests(&self) -> impl Iterator<Item = (NodeId, &str)> {
        let next = self.change.iter().flat_map(|change| change.members.iter());
        next.filter(|(id, _)| !self.members().contains(*id))
    }

    /// Sends `Invite` to the nodes that the pending change adds, and to the other members of the
    /// next configuration whose status has not arrived yet.
    fn invite(&self, out: &mut impl Out<Member<C, M>>) {
        let Some(change) = self.change.as_ref().filter(|it| it.from == self.number()) else {
            return;
        };
        let is_known = |id: &NodeId| self.members().contains(*id) && change.heard.contains(id);
        for (id, _) in change.members.iter().filter(|(id, _)| !is_known(id)) {
            self.send(id, Body::Invite(Arc::clone(&self.state.configuration)), out);
        }
    }

    pub(super) fn tick_change(&mut self, out: &mut impl Out<Member<C, M>>) {
        if let Some(change) = &mut self.change {
            change.ticks = PATIENCE_TICKS.min(change.ticks + 1);
        }
        self.invite(out);
    }

    /// Handles an `Invite`. If a joining member learns of a newer configuration, it sends its
    /// status to all of that configuration's members, so that it can fetch from any of them.
    /// Otherwise only the sender gets a status.
    pub(super) fn accept_invitation(
        &mut self,
        leader: NodeId,
        hosts: Arc<Configuration>,
        out: &mut impl Out<Member<C, M>>,
    ) {
        let is_news = self.hosts.as_ref().is_none_or(|known| known.number < hosts.number);
        if self.role() == Role::Joining && is_news {
            self.hosts = Some(hosts);
            self.broadcast_status(out);
        } else {
            self.send_status(leader, true, out);
        }
    }
}
