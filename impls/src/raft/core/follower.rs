//! Log replication at a follower: the receiver of AppendEntries (section 5.3).

use super::Turn;
use crate::consensus::Opaque;
use crate::protocol::{NodeId, Out};
use crate::raft::{
    AppendEntries, AppendEntriesResponse, AppendResult, Comparison, Conflict, Entry, Ignored,
    LogIndex, Message, Node, Record, Role, Term,
};

/// Returns whether the terms in `request` are valid: they are at least 1, never decrease along the
/// log, and do not exceed the leader's term.
fn has_terms_in_order<C>(request: &AppendEntries<C>) -> bool {
    let mut last = request.prev_log_term.max(Term(1));
    let fits = |Entry { term, .. }: &Entry<C>| {
        (core::mem::replace(&mut last, *term)..=request.term).contains(term)
    };
    request.term > Term(0) && request.entries.iter().all(fits)
}

/// The changes of term and role that a leader's request has caused at its receiver.
#[derive(Clone, Copy)]
pub(super) struct RoleChange {
    /// True if the server has adopted a later term from the request.
    pub(super) later_term: bool,
    /// True if the server was a candidate in the same term.
    pub(super) gives_up: bool,
}

impl<C: Opaque, O: Out<Node<C>>> Turn<'_, C, O> {
    /// Handles a [`Message::CommitIndex`]. If it comes from this server's leader and the log
    /// matches, advances the commit index, without a response and without resetting a timer.
    /// Otherwise handles it as an ordinary AppendEntries request.
    pub(super) fn learn_commit_index(&mut self, leader: NodeId, request: AppendEntries<C>) {
        let AppendEntries { term, prev_log_index, prev_log_term, leader_commit, .. } = request;
        let server = &self.server;
        let is_led = server.leader == Some(leader) && server.hard.current_term == term;
        if !is_led || !server.log.contains(prev_log_index, prev_log_term) {
            return self.append_entries(leader, request);
        }
        self.record_without_response(leader, &request);
        self.commit_up_to(leader_commit.min(prev_log_index));
    }

    /// Handles an AppendEntries request. Rules 1 and 2 of Figure 2 reject it if its term is old, or
    /// if the log lacks the entry that it builds on. Otherwise [`accept`](Self::accept) applies the
    /// other rules.
    pub(super) fn append_entries(&mut self, leader: NodeId, request: AppendEntries<C>) {
        let current_term = self.server.hard.current_term;
        let Some(last_new) = request.prev_log_index.forward(request.entries.len()) else {
            return self.out.ignore(Ignored::Malformed);
        };
        if !has_terms_in_order(&request) {
            return self.out.ignore(Ignored::Malformed);
        }
        if request.term < current_term {
            let message = || Message::AppendEntries(request.clone());
            return self.reject(leader, request.prev_log_index, None, message);
        }

        let log = &self.server.log;
        // Check rule 2, and find the entries that rules 3 and 4 will remove and append.
        let log_ok = log.contains(request.prev_log_index, request.prev_log_term);
        let comparison = log.compare(request.prev_log_index, &request.entries);

        // Election Safety and Leader Completeness rule these two cases out (Figure 3).
        let is_second_leader = request.term == current_term && self.server.role == Role::Leader;
        let cuts_committed =
            log_ok && comparison.cut_after.is_some_and(|last| last < self.server.commit_index);
        if is_second_leader || cuts_committed {
            return self.out.ignore(Ignored::Impossible);
        }

        let role_change = self.follow(leader, request.term);
        if log_ok {
            self.accept(leader, &request, last_new, comparison, role_change);
            return self.answer(leader, AppendResult::Success { match_index: last_new });
        }

        // Rule 2 rejects the request, but the server must still store a term that it has adopted.
        if role_change.later_term {
            self.write_hard_state();
        }
        let message = || Message::AppendEntries(request.clone());
        self.record_change(leader, role_change, message);
        let prev_log_index = request.prev_log_index;
        self.reject(leader, prev_log_index, self.conflict(prev_log_index), message);
    }

    /// Makes the server a follower of `leader`, and adopts `term` if it is later. Returns which of
    /// the term and the role have changed.
    #[inline]
    pub(super) fn follow(&mut self, leader: NodeId, term: Term) -> RoleChange {
        let later_term = self.enter_later_term(term);
        let role_change = RoleChange { later_term, gives_up: self.server.role == Role::Candidate };
        self.become_follower(Some(leader));
        role_change
    }

    /// Sends `leader` a failure response for the request with this `prev_log_index`. The log stays
    /// unchanged.
    pub(super) fn reject(
        &mut self,
        leader: NodeId,
        prev_log_index: LogIndex,
        conflict: Option<Conflict>,
        message: impl Fn() -> Message<C>,
    ) {
        self.record_receipt(leader, message);
        self.answer(leader, AppendResult::Failure { prev_log_index, conflict });
    }

    /// Returns the hint for a request that does not match at `prev`: which term this log has there,
    /// and where that term begins (section 5.3). Returns `None` if `Config::fast_backtracking` is
    /// off.
    fn conflict(&self, prev: LogIndex) -> Option<Conflict> {
        let log = &self.server.log;
        let beyond = Conflict { term: None, first_index: log.last_index().next() };
        let within = log.first_of_term_at(prev);
        let within = within.map(|first_index| Conflict { term: log.term_at(prev), first_index });
        self.config.fast_backtracking.then(|| within.unwrap_or(beyond))
    }

    /// Applies an AppendEntries request that matches the log, by rules 3 to 5 of Figure 2. It cuts
    /// the log at the first index where the terms differ, and adds what the log lacks. It then
    /// commits as far as the leader has, but not beyond the end of this request.
    fn accept(
        &mut self,
        leader: NodeId,
        request: &AppendEntries<C>,
        last_new: LogIndex,
        Comparison { known: matched, cut_after }: Comparison,
        role_change: RoleChange,
    ) {
        let old_last_index = self.server.log.last_index();
        let removed = cut_after.map_or(0, |last| old_last_index.0.saturating_sub(last.0));
        let new_entries = request.entries.get(matched..).unwrap_or_default();

        // Only a conflict removes entries (`raft/truncates-match`). S0 leads term 2, and sends a
        // heartbeat and then entry 1, which S1 acknowledges before the heartbeat arrives. If S1 cut
        // its log at the end of each request, S0 would count a copy that no longer exists.
        if let Some(last) = cut_after {
            self.server.log.cut_after(last);
            self.server.synced = self.server.synced.min(last);
        }
        self.server.log.append(new_entries);

        if role_change.later_term || cut_after.is_some() || !new_entries.is_empty() {
            // If all entries are new, the write shares them with the message instead of copying.
            let append = if matched == 0 { request.entries.clone() } else { new_entries.into() };
            let hard = role_change.later_term.then_some(self.server.hard);
            self.write(Record { hard, append, ..Record::default() });
        }
        self.record_acceptance(leader, request, role_change, removed, new_entries.len());

        // Entries after `last_new` may differ from the leader's (`raft/unclamped-commit`). S1 leads
        // term 4, with a committed entry of term 3 at index 1, where S0 has one of term 2. Without
        // the `min`, a heartbeat that matches only at index 0 makes S0 commit the wrong entry.
        self.commit_up_to(request.leader_commit.min(last_new));
    }

    pub(super) fn answer(&mut self, leader: NodeId, result: AppendResult) {
        let term = self.server.hard.current_term;
        let response = AppendEntriesResponse { term, result };
        self.send(leader, Message::AppendEntriesResponse(response));
    }
}
