//! Exceptions for messages that the model may send at any time, but a server only on certain
//! events. The predicates run those events to confirm that the server does send the messages.

use bisim::consensus::Opaque as _;
use bisim::protocol::NodeId;
use bisim::raft::{HardState, Message, Step, Term, Timer};
use bisim::state_machine::Logged;
use bisim_models::raft::{Action, ServerId};

use super::compaction::{first_follower, needs_snapshot};
use super::{Add, RaftScope, RaftState};
use crate::cluster::{ClusterAction, Envelope, Move, Network, NodeRefinement as _, Shared, Site};
use crate::raft::raft::Implementation;

impl Implementation {
    /// Returns whether the candidate already sent this `RequestVote` when it began its term.
    pub(super) fn has_asked(&self, state: &RaftState, action: &Action) -> bool {
        let Action::RequestVote { i, .. } = *action else { return false };
        let asked = || self.begins_again(state, i).unwrap_or_default();
        !self.is_busy(state, action)
            && asked().iter().any(|step| self.action(state, step).as_ref() == Some(action))
    }

    /// Replays the start of server `i`'s term, and returns the steps that wait for its write. The
    /// replay restarts the server in the previous term, fires its election timer, and grants its
    /// pre-votes. Returns `None` if one of these events cannot happen.
    fn begins_again(&self, state: &RaftState, i: ServerId) -> Option<Vec<Step<Add>>> {
        let node = NodeId(i.into());
        let server = self.running(state, i)?;
        let mut disk = self.site(state, i).disk.clone();
        disk.log = server.log().clone();
        disk.hard = HardState {
            current_term: Term(server.current_term().0.checked_sub(1)?),
            voted_for: None,
        };
        let down = Site { node: None, disk, pending: Vec::new(), armed: Vec::new() };
        let mut state = state.clone();
        state.sites[usize::from(i)] = Shared::new(down);
        let run = |state: &RaftState, action| Some(self.cluster().run(state, &action)?.state);
        let mut state = run(&state, ClusterAction::Restart { node })?;
        state = run(&state, ClusterAction::Fire { node, timer: Timer::Election })?;
        for promise in promises(self.scope(), node, server.current_term()) {
            state.network.send(promise.clone());
            // The server ignores the pre-votes that arrive after it has a majority.
            state = run(&state, ClusterAction::Network(Move::Deliver(promise)))?;
        }
        let pending = &self.site(&state, i).pending;
        Some(pending.iter().flat_map(|pending| &pending.steps).cloned().collect())
    }

    /// Returns whether `action` is an `AppendEntries` that the leader would send on its next
    /// heartbeat, but only after sending to a different follower.
    pub(super) fn another_follower_first(&self, state: &RaftState, action: &Action) -> bool {
        let Action::AppendEntries { i, j, .. } = *action else { return false };
        if j == first_follower(i) || self.is_busy(state, action) {
            return false;
        }
        let fires = ClusterAction::Fire { node: NodeId(i.into()), timer: Timer::Heartbeat };
        let steps = self.cluster().run(state, &fires).map(|heartbeat| heartbeat.steps);
        let mut steps = steps.iter().flatten();
        steps.any(|step| self.action(state, step).as_ref() == Some(action))
    }

    /// Returns whether `action` sends a different number of entries than a heartbeat would.
    pub(super) fn holds_other_entries(&self, state: &RaftState, action: &Action) -> bool {
        let Action::AppendEntries { i, j, entries } = *action else { return false };
        let held = self.running(state, i).and_then(|leader| {
            let peer = leader.peers().get(usize::from(j))?;
            let lacks = leader.log().last_index().0.saturating_sub(peer.next_index().previous().0);
            let idle = peer.in_flight() == 0;
            let held = if idle { lacks.min(self.scope().max_entries.into()) } else { 0 };
            (!needs_snapshot(leader, peer)).then_some(held)
        });
        held.is_some_and(|held| held != u64::from(entries)) && !self.is_busy(state, action)
    }

    /// Returns whether `action` appends a no-op, which a real leader does only as its term begins.
    pub(super) fn is_a_no_op(&self, state: &RaftState, action: &Action) -> bool {
        let no_op = self.value(&Add::no_op());
        matches!(action, Action::ClientRequest { v, .. } if *v == no_op)
            && !self.is_busy(state, action)
    }

    /// Returns whether `action` requests a command that the leader has already proposed or applied.
    pub(super) fn is_known(&self, state: &RaftState, action: &Action) -> bool {
        let Action::ClientRequest { i, v } = *action else { return false };
        let Some(leader) = &self.site(state, i).node else { return false };
        let is_known = self.scope().all_commands().any(|command| {
            let known = leader.knows(command.client, command.sequence);
            self.value(&Logged::Command(command)) == v && known
        });
        is_known && !self.is_busy(state, action)
    }
}

/// Returns a pre-vote for `term` from each server other than `to`, or none if pre-vote is off.
fn promises(
    scope: &RaftScope,
    to: NodeId,
    term: Term,
) -> impl Iterator<Item = Envelope<Message<Add>>> + use<> {
    let servers = if scope.pre_vote { scope.nodes } else { 0 };
    let others = (0..servers).map(NodeId).filter(move |from| *from != to);
    others.map(move |from| Envelope { from, to, message: Message::PreVoteResponse { term } })
}
