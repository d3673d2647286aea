//! Pre-vote and transfer of leadership (Ongaro's dissertation, sections 9.6 and 3.10).

use alloc::vec::Vec;

use serde::{Deserialize, Serialize};

use super::candidacy::Candidacy;
use super::{Member, Server};
use crate::consensus::{Term, Timeout};
use crate::protocol::{Event, NodeId, Out};
use crate::service::settings::PATIENCE_TICKS;
use crate::service::{
    Body, Core, ELECTION_TICKS, Ignored, Machine, Refusal, Reply, RequestId, Timer,
};

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(super) struct Election {
    /// The ticks since the election timer was armed, up to `ELECTION_TICKS`, or `None` if the timer
    /// is off. A pre-vote rearms the timer, but sets this count to the limit.
    waited: Option<u32>,
    /// The voters that have granted the pre-vote in progress.
    granted: Option<Vec<NodeId>>,
    /// The configuration's first leader, and the ticks that it has left to campaign.
    expected: Option<(NodeId, u32)>,
    /// The patience of this member as a prospective leader. It is not serialized, because stored
    /// traces compare the serde form of a member. A deserialized member starts to wait anew.
    #[serde(skip)]
    pub(super) candidacy: Candidacy,
}

impl Election {
    pub(super) fn expecting(leader: Option<NodeId>) -> Self {
        Self { expected: leader.map(|id| (id, ELECTION_TICKS)), ..Self::default() }
    }

    /// Returns whether the election timer runs.
    pub(super) fn is_timed(&self) -> bool {
        self.waited.is_some()
    }

    /// Records that a timer of the core was armed (`runs`) or cancelled. Either change to the
    /// election timer ends the pre-vote in progress.
    #[inline]
    pub(super) fn note_timer(&mut self, timeout: Timeout, runs: bool) {
        if timeout == Timeout::Election {
            (self.waited, self.granted) = (runs.then_some(0), None);
        } else if timeout == Timeout::Heartbeat && !runs {
            self.candidacy.restart_wait();
        }
    }
}

/// A transfer of leadership. The leader takes no command meanwhile.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(super) struct Transfer {
    id: RequestId,
    successor: NodeId,
    /// The configuration and term in which the leader has resigned, once it has.
    resigned: Option<(u64, Term)>,
    /// The ticks since the transfer last made progress, or since the leader resigned if it has. The
    /// transfer fails when this count reaches a timeout.
    ticks: u32,
    /// The sum of the indices that leader and successor had applied at the last tick.
    #[serde(default)]
    applied: u64,
}

impl Transfer {
    pub(super) fn note_receipt(&mut self, from: NodeId) {
        if from == self.successor && self.resigned.is_none() {
            self.ticks = 0;
        }
    }
}

impl<C: Core, M: Machine> Server<C, M> {
    /// Returns the core, if it leads.
    #[inline]
    pub(super) fn leading(&self) -> Option<&C> {
        self.core.as_ref().filter(|core| core.leads())
    }

    /// Returns the leader that the core knows, unless it has been silent for an election timeout.
    pub(super) fn heard_leader(&self) -> Option<NodeId> {
        let leader = self.core.as_ref()?.leader()?;
        (leader == self.me || self.election.waited != Some(ELECTION_TICKS)).then_some(leader)
    }

    /// Returns a peer whose status says that it leads, in this configuration or a later one.
    fn reported_leader(&self) -> Option<NodeId> {
        let mut leaders = self.peers.iter().filter(|(_, peer)| peer.leads());
        let is_current = |configuration| configuration >= self.number();
        let leader = leaders.find(|(_, it)| it.status.is_some_and(|s| is_current(s.configuration)));
        leader.map(|(id, _)| *id)
    }

    pub(super) fn leader(&self) -> Option<NodeId> {
        self.heard_leader()
            .or(self.transfer.map(|transfer| transfer.successor))
            .or_else(|| self.reported_leader())
            .or(self.election.expected.map(|(id, _)| id))
    }

    /// Passes a timeout to the consensus core, with two exceptions for an election timeout. It
    /// starts a pre-vote if the core needs the member to run one. Otherwise it only rearms the
    /// timer if the campaign in progress gets more time.
    pub(super) fn timeout(&mut self, timeout: Timeout, out: &mut impl Out<Member<C, M>>) {
        if timeout == Timeout::Election && self.core.as_ref().is_some_and(C::needs_pre_vote) {
            // Start a pre-vote, with no grants yet. Setting `waited` to its limit makes
            // `heard_leader` treat the old leader as silent, although the timer is rearmed.
            (self.election.waited, self.election.granted) =
                (Some(ELECTION_TICKS), Some(Vec::new()));
            out.arm(Timer::Core(timeout));
            self.send_to_voters(&Body::PreVote(self.number()), out);
            self.count_pre_vote(self.me, out);
        } else if timeout == Timeout::Election && self.extend_candidacy() {
            // An earlier campaign ended in a resignation, so this one gets more time.
            out.arm(Timer::Core(timeout));
        } else if let Some((timer, _)) = C::timers().find(|(_, purpose)| *purpose == timeout) {
            self.give_core(Event::Fired(timer), out);
            if timeout == Timeout::Heartbeat {
                // A prospective Zab leader resigns if it has waited too long for its own disk.
                self.review_candidacy(out);
            }
        }
    }

    /// Grants a pre-vote if this voter has no leader either, and the candidate has caught up.
    pub(super) fn answer_pre_vote(&self, candidate: NodeId, out: &mut impl Out<Member<C, M>>) {
        if self.heard_leader().is_none() && self.is_in_step(candidate) {
            self.send(candidate, Body::PreVoteGranted(self.number()), out);
        }
    }

    /// Counts a pre-vote, and campaigns if a majority has granted it.
    pub(super) fn count_pre_vote(&mut self, voter: NodeId, out: &mut impl Out<Member<C, M>>) {
        // A voter that is still catching up could not take part in the campaign.
        let counts = voter == self.me || self.is_in_step(voter);
        let granted = self.election.granted.as_mut();
        let Some(granted) = granted.filter(|granted| counts && !granted.contains(&voter)) else {
            return out.ignore(Ignored::Stale);
        };
        granted.push(voter);
        if self.state.configuration.members.has_majority(|id| granted.contains(&id)) {
            self.campaign(out);
        }
    }

    fn campaign(&mut self, out: &mut impl Out<Member<C, M>>) {
        self.with_core(out, |core, out| core.campaign(out));
    }

    /// Campaigns at once, if the leader of the current term has named this member its successor.
    pub(super) fn timeout_now(&mut self, term: Term, out: &mut impl Out<Member<C, M>>) {
        if self.core.as_ref().is_some_and(|core| core.promised() == term) {
            self.campaign(out);
        } else {
            out.ignore(Ignored::Stale);
        }
    }

    pub(super) fn begin_transfer(
        &mut self,
        id: RequestId,
        successor: NodeId,
        out: &mut impl Out<Member<C, M>>,
    ) {
        let refusal = match self.transfer {
            Some(transfer) if transfer.id == id => return,
            Some(_) => Refusal::Busy,
            None if self.leading().is_none() => Refusal::NotLeader(self.leader()),
            None if !self.members().is_voter(successor) => Refusal::NotAVoter(successor),
            None if !self.has_caught_up(successor) => Refusal::Unreachable(successor),
            None => {
                let (resigned, applied) = (None, self.applied_with(successor));
                return self.transfer =
                    Some(Transfer { id, successor, resigned, ticks: 0, applied });
            }
        };
        out.reply(None, Reply::Refused(id, refusal));
    }

    #[inline]
    pub(super) fn advance_leadership(&mut self, out: &mut impl Out<Member<C, M>>) {
        if let Some((first_leader, _)) = self.election.expected {
            self.open_configuration(first_leader, out);
        }
        if let Some(transfer) = self.transfer {
            self.advance_transfer(transfer, out);
        }
    }

    /// Starts a campaign if this member is the new configuration's designated first leader, once it
    /// has stored the starting state and a majority of the voters has reached that configuration.
    fn open_configuration(&mut self, first_leader: NodeId, out: &mut impl Out<Member<C, M>>) {
        if self.state.index > self.state.base || self.reported_leader().is_some() {
            self.election.expected = None;
        } else if first_leader == self.me
            && self.outbox.stored >= self.state.base
            && self.core.as_ref().is_some_and(|core| core.promised() == Term(0))
            && self.members().has_majority(|id| id == self.me || self.is_in_step(id))
        {
            self.election.expected = None;
            self.campaign(out);
        }
    }

    fn applied_with(&self, peer: NodeId) -> u64 {
        self.state.index.wrapping_add(self.peers.get(&peer).map_or(0, |peer| peer.index))
    }

    /// Advances a leadership transfer. The leader resigns once it has applied its whole log and the
    /// successor has that log. It replies when the successor leads, or when the transfer fails.
    fn advance_transfer(&mut self, transfer: Transfer, out: &mut impl Out<Member<C, M>>) {
        let Transfer { id, successor, resigned, ticks, .. } = transfer;
        // Allow more time while the successor campaigns. An election takes several round trips, and
        // waiting blocks no command, because there is no leader anyway.
        let is_campaigning = self.heard_leader().is_none() && self.is_connected(successor);
        let limit_ticks =
            if resigned.is_some() && is_campaigning { PATIENCE_TICKS } else { ELECTION_TICKS };

        // The successor's first large proposal may delay the message from which the core learns of
        // the new leader. In that case, trust the successor's status.
        let is_proposing = self.peers.get(&successor).is_some_and(|it| it.is_sending && it.leads());

        // A branch with a reply ends the transfer. A branch that returns leaves it pending.
        let reply = if self.heard_leader() == Some(successor) || resigned.is_some() && is_proposing
        {
            Reply::Transferred(id)
        } else if ticks >= limit_ticks {
            Reply::Refused(id, Refusal::Unreachable(successor))
        } else if resigned.is_some() {
            // Wait for the successor to win its election.
            return;
        } else if let Some(core) = self.leading() {
            // Hand over once no entry is left to apply, or to replicate to the successor.
            if self.calls.undecided == 0 && core.has_replicated_to(successor) {
                let (configuration, term) = (self.number(), core.promised());
                self.transfer =
                    Some(Transfer { resigned: Some((configuration, term)), ticks: 0, ..transfer });
                self.with_core(out, |core, out| core.resign(out));
                self.broadcast_status(out);
                self.send(successor, Body::TimeoutNow(configuration, term), out);
            }
            return;
        } else {
            Reply::Refused(id, Refusal::NotLeader(self.heard_leader()))
        };

        self.transfer = None;
        out.reply(None, reply);
    }

    pub(super) fn tick_leadership(&mut self, out: &mut impl Out<Member<C, M>>) {
        let Election { waited, expected, .. } = &mut self.election;
        *waited = waited.map(|ticks| ELECTION_TICKS.min(ticks + 1));
        *expected = expected.and_then(|(id, ticks)| Some((id, ticks.checked_sub(1)?)));
        let Some(mut transfer) = self.transfer else { return };
        transfer.ticks += 1;
        let applied = self.applied_with(transfer.successor);
        if let Some((configuration, term)) = transfer.resigned {
            self.send(transfer.successor, Body::TimeoutNow(configuration, term), out);
        } else if applied != transfer.applied {
            (transfer.ticks, transfer.applied) = (0, applied);
        }
        self.transfer = Some(transfer);
    }
}
