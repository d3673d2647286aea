//! Records the steps of the model that a server takes, so that a check can compare the two.
//!
//! Nothing here changes the server or sends a message. The model, like raft.tla, handles one
//! message in several `Receive` steps, and the message stays in flight until the last of them. So
//! several functions record the same receipt more than once.

use super::Turn;
use super::follower::RoleChange;
use crate::consensus::Opaque;
use crate::protocol::{NodeId, Out, WriteId};
use crate::raft::{
    AppendEntries, AppendEntriesResponse, AppendResult, Entries, LogIndex, Message, Node, Received,
    RequestVote, RequestVoteResponse, Step,
};

impl<C: Opaque, O: Out<Node<C>>> Turn<'_, C, O> {
    /// Records a step of the model. Like a message, the step takes effect when the server's latest
    /// write is durable.
    pub(super) fn record(&mut self, step: impl FnOnce() -> Step<C>) {
        self.out.step(self.out.latest_write(), step);
    }

    /// Records one `Receive` step of the model for a message that `from` has sent to this server.
    pub(super) fn record_receipt(&mut self, from: NodeId, message: impl FnOnce() -> Message<C>) {
        let to = self.me;
        self.record(|| Step::Receive(Received { from, to, message: message() }));
    }

    /// Records the model's steps for a response with a later term: the server adopts the term, and
    /// the network drops the response.
    pub(super) fn record_later_response(&mut self, from: NodeId, message: impl Fn() -> Message<C>) {
        let to = self.me;
        self.record_receipt(from, &message);
        self.record(|| Step::DropMessage(Received { from, to, message: message() }));
    }

    /// Records the model's steps for a candidate's own vote. In the model, the candidate sends
    /// `request` to itself, grants it, and receives the response.
    pub(super) fn record_own_vote(&mut self, request: RequestVote) {
        let me = self.me;
        let response = RequestVoteResponse { term: request.term, vote_granted: true };
        self.record(|| Step::RequestVote { server: me, peer: me });
        self.record_receipt(me, || Message::RequestVote(request));
        self.record_receipt(me, || Message::RequestVoteResponse(response));
    }

    /// Records the model's steps for a received vote request: one to adopt its term if that is a
    /// `later_term`, and one to respond.
    pub(super) fn record_vote_request(
        &mut self,
        candidate: NodeId,
        request: RequestVote,
        later_term: bool,
    ) {
        for _ in 0..usize::from(later_term) + 1 {
            self.record_receipt(candidate, || Message::RequestVote(request));
        }
    }

    /// Records the model's steps by which a leader's request has made this server a follower: one
    /// if the server adopted a later term, and one if it was a candidate in the same term.
    pub(super) fn record_change(
        &mut self,
        leader: NodeId,
        change: RoleChange,
        message: impl Fn() -> Message<C>,
    ) {
        for _ in 0..usize::from(change.later_term) + usize::from(change.gives_up) {
            self.record_receipt(leader, &message);
        }
    }

    /// Records the model's steps for an AppendEntries request that this server has accepted: the
    /// change of role, one step for each entry that it `removed` or `appended`, and one to respond.
    pub(super) fn record_acceptance(
        &mut self,
        leader: NodeId,
        request: &AppendEntries<C>,
        change: RoleChange,
        removed: u64,
        appended: usize,
    ) {
        let message = || Message::AppendEntries(request.clone());
        self.record_change(leader, change, message);
        for _ in 0..removed + appended as u64 + 1 {
            self.record_receipt(leader, message);
        }
    }

    /// Records the model's steps for a [`Message::CommitIndex`], to which this server sends no
    /// response. The model's follower responds to every request, so the network drops the response.
    pub(super) fn record_without_response(&mut self, leader: NodeId, request: &AppendEntries<C>) {
        let (from, term) = (self.me, request.term);
        let result = AppendResult::Success { match_index: request.prev_log_index };
        let response = || Message::AppendEntriesResponse(AppendEntriesResponse { term, result });
        self.record_receipt(leader, || Message::AppendEntries(request.clone()));
        self.record(|| Step::DropMessage(Received { from, to: leader, message: response() }));
    }

    /// Records the model's steps for a leader's new entries: a `ClientRequest` for each entry now,
    /// and a `Sync` for each when the write `written` is durable.
    pub(super) fn record_entries(&mut self, entries: &Entries<C>, written: Option<WriteId>) {
        let server = self.me;
        for entry in entries.iter() {
            self.record(|| Step::ClientRequest { server, command: entry.command.clone() });
        }
        for _ in entries.iter() {
            self.out.step(written, || Step::Sync { server });
        }
    }

    /// Records the model's steps for the response of the follower `peer`. The receipt sets the
    /// model's `nextIndex` to `model_next_index`. If this leader has chosen another `next` index, a
    /// `SetNextIndex` step follows.
    pub(super) fn record_append_response(
        &mut self,
        peer: NodeId,
        response: AppendEntriesResponse,
        model_next_index: LogIndex,
        next: LogIndex,
    ) {
        let server = self.me;
        self.record_receipt(peer, || Message::AppendEntriesResponse(response));
        if next != model_next_index {
            self.record(|| Step::SetNextIndex { server, peer, next });
        }
    }
}
