//! Hints that speed up a search. They are no part of the specification, and change no count.

use super::{Action, Constants, Message, Next, Raft, ServerId, State, Volatile};

impl Raft {
    /// See [`Spec::sleeps_after`](crate::common::Spec::sleeps_after).
    #[inline]
    pub(super) fn is_in_sleep_set(&self, last: &Action, action: &Action) -> bool {
        // With history, the order of steps is part of the state. What a server has on its disk
        // after a restart may decide its vote.
        let Constants { history, sync, .. } = self.constants;
        action.sleeps_after(last) && !history && !sync
    }

    /// Returns whether the action is enabled and the search does not need its next state.
    #[inline]
    pub(super) fn skips(&self, state: &State, next: Next<'_>, action: &Action) -> bool {
        match action {
            Action::Restart { i } => next.sleeps() || self.is_fresh(state, *i) && next.unchanged(),
            Action::DropMessage { m } => next.sleeps() && state.messages.contains(m),
            Action::DuplicateMessage { m } => {
                state.messages.count(m) >= self.constants.max_dup.max(1) && next.leave_out()
            }
            _ => false,
        }
    }

    /// Leaves out a next state outside the bounds if no property can tell it from the last one.
    /// Properties read votes and leaders: a new candidate or a new request changes neither.
    #[inline]
    pub(super) fn prune(&self, next: Next<'_>, action: &Action) {
        let Some(state) = next.written() else { return };
        let outside = match action {
            Action::Timeout { i } => {
                state.server(*i).durable.current_term > self.constants.max_term
            }
            Action::RequestVote { .. }
            | Action::AppendEntries { .. }
            | Action::InstallSnapshot { .. } => !self.network_is_within(state),
            _ => false,
        };
        if outside {
            next.leave_out();
        }
    }

    /// Returns whether a restart is sure to leave the state as it is.
    fn is_fresh(&self, state: &State, i: ServerId) -> bool {
        let Constants { history, sync, .. } = self.constants;
        let server = state.server(i);
        !history
            && !sync
            && server.durable.snapshot == 0
            && server.volatile == Volatile::started(state.servers.len())
    }
}

impl Action {
    /// Returns whether the action [sleeps](crate::common::Spec::sleeps_after) after another one. A
    /// search takes failures as early as it can: restarts first, then losses of messages.
    #[inline]
    fn sleeps_after(&self, last: &Self) -> bool {
        match self {
            // A restart commutes with the steps of other servers, and undoes what a leader does in
            // memory. It also undoes what a response changes: the search restarts the server, then
            // drops the response. A server answers vote requests, and adopts larger terms, alike
            // before and after a restart.
            Self::Restart { i } => match last {
                Self::Restart { i: other } => i < other,
                Self::BecomeLeader { .. } | Self::AdvanceCommitIndex { .. } => true,
                Self::Receive { m } => m.mdest() != *i || !m.is_from_leader(),
                _ => last.server() != Some(*i),
            },
            // To send a message and to lose it changes nothing. If a server refuses a request, and
            // the answer is lost, the request may as well be lost.
            Self::DropMessage { m } => match last {
                Self::Restart { .. } => false,
                Self::DropMessage { m: other } => m < other,
                Self::Receive { m: handled } => m != handled && !m.may_accept(handled),
                _ => true,
            },
            _ => false,
        }
    }
}

impl Message {
    /// Returns whether the message is a leader's request.
    fn is_from_leader(&self) -> bool {
        matches!(self, Self::AppendEntriesRequest { .. } | Self::InstallSnapshotRequest { .. })
    }

    /// Returns whether the message may be the answer to a request that changed its receiver.
    fn may_accept(&self, request: &Self) -> bool {
        let success = match *self {
            Self::RequestVoteResponse { mvote_granted: success, .. }
            | Self::AppendEntriesResponse { msuccess: success, .. } => success,
            _ => false,
        };
        success && (self.msource(), self.mdest()) == (request.mdest(), request.msource())
    }
}
