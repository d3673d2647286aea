//! Leader election (section 5.2), with the election restriction (section 5.4.1) and pre-vote.

use super::Turn;
use crate::consensus::Opaque;
use crate::protocol::{NodeId, Out, WriteId};
use crate::raft::quorum::{self, VoteResult};
use crate::raft::{
    Entries, Entry, Ignored, LogIndex, Message, Node, Record, RequestVote, RequestVoteResponse,
    Role, Step, Term, Timer,
};

impl<C: Opaque, O: Out<Node<C>>> Turn<'_, C, O> {
    /// Starts an election when the timer of a follower or candidate expires (Figure 2). With
    /// `Config::pre_vote`, starts a pre-vote instead.
    pub(super) fn election_timeout(&mut self) {
        match self.server.hard.current_term.next() {
            None => self.out.ignore(Ignored::OutOfTerms),
            Some(term) if self.config.pre_vote => self.poll(term),
            Some(term) => self.start_election(term),
        }
    }

    /// Makes this server a candidate of `term` (Figure 2). It stores its own vote, arms its timer
    /// again, and asks the others for theirs.
    pub(in crate::raft) fn start_election(&mut self, term: Term) {
        let me = self.me;
        self.become_follower(None);
        self.server.role = Role::Candidate;
        self.server.enter_term(term, Some(me));
        for (peer, id) in self.server.peers.iter_mut().zip(self.config.members.ids()) {
            peer.vote = (*id == me).then_some(true);
        }

        // The only server of a cluster wins at once. One write then stores its vote and its no-op.
        let has_won = self.has_majority_of_votes();
        let no_op = if has_won { self.append_no_op() } else { Entries::default() };
        let hard = Some(self.server.hard);
        let record = Record { hard, append: no_op.clone(), ..Record::default() };
        // Every vote must survive a restart (`raft/forgotten-vote`). Otherwise S0 votes for itself
        // in term 2, restarts, and votes for S1 in the same term.
        let written = self.write(record);
        self.out.arm(Timer::Election);

        self.record(|| Step::Timeout { server: me });
        let request = self.vote_request(term);
        self.record_own_vote(request);

        if has_won {
            return self.become_leader(&no_op, Some(written));
        }
        for peer in self.others() {
            self.record(|| Step::RequestVote { server: me, peer });
            self.send(peer, Message::RequestVote(request));
        }
    }

    /// Builds this server's vote request for `term`, with the index and term of its last entry.
    fn vote_request(&self, term: Term) -> RequestVote {
        let log = &self.server.log;
        RequestVote { term, last_log_index: log.last_index(), last_log_term: log.last_term() }
    }

    /// Handles a vote request, by rules 1 and 2 of Figure 2. The candidate gets the vote if its
    /// term is not old, no other candidate has this term's vote, and its log is not behind.
    pub(super) fn request_vote(&mut self, candidate: NodeId, request: RequestVote) {
        if request.term == Term(0) {
            return self.out.ignore(Ignored::Malformed);
        }

        let is_later_term = self.enter_later_term(request.term);
        let hard = &mut self.server.hard;
        let term = hard.current_term;
        let is_vote_available = hard.voted_for.is_none_or(|voted_for| voted_for == candidate);
        // Rule 1: an earlier term gets no vote.
        let vote_granted =
            request.term == term && is_vote_available && self.is_up_to_date(&request);
        let is_new_vote = vote_granted && self.server.hard.voted_for.is_none();
        if vote_granted {
            self.server.hard.voted_for = Some(candidate);
            self.server.polling = false;
            self.out.arm(Timer::Election);
        }

        // A repeated request gets the same vote again, which needs no second write.
        if is_later_term || is_new_vote {
            self.write_hard_state();
        }
        self.record_vote_request(candidate, request, is_later_term);
        let response = RequestVoteResponse { term, vote_granted };
        self.send(candidate, Message::RequestVoteResponse(response));
    }

    /// Returns whether the candidate's log is not behind this server's (section 5.4.1). The terms
    /// of the last entries decide, and the lengths break a tie.
    fn is_up_to_date(&self, request: &RequestVote) -> bool {
        let log = &self.server.log;
        // If only the lengths counted (`raft/longest-log`): S2 leads term 3, and commits index 1
        // with S1. S0 has an entry of term 2 there, so its log is as long. It gets S1's vote, and
        // leads term 4 without the committed entry.
        (request.last_log_term, request.last_log_index) >= (log.last_term(), log.last_index())
    }

    /// Counts the vote response of the member at `position`. The vote that completes a
    /// majority makes the candidate the leader (Figure 2).
    pub(super) fn request_vote_response(
        &mut self,
        from: NodeId,
        position: usize,
        response: RequestVoteResponse,
    ) {
        let message = || Message::RequestVoteResponse(response);
        if self.enter_later_term(response.term) {
            // The server is now a follower. Persist the later term, and discard the response.
            return self.leave_term(from, message);
        }
        // Without this check (`raft/stale-vote`): S1 votes for S0 in term 2, and the response is
        // delayed until both are candidates in term 3. S0 counts it and becomes leader. But that
        // vote does not bind S1 in term 3, which can get a second leader.
        if response.term < self.server.hard.current_term {
            return self.out.ignore(Ignored::OldTerm);
        }
        if self.server.role != Role::Candidate {
            return self.out.ignore(Ignored::OldRole);
        }

        // Ignore a duplicated response. A grant may replace a refusal, but not the reverse.
        let vote = &mut self.server.peers[position].vote;
        if *vote == Some(true) || *vote == Some(response.vote_granted) {
            return self.out.ignore(Ignored::VoteCounted);
        }
        *vote = Some(response.vote_granted);
        if !self.has_majority_of_votes() {
            return self.record_receipt(from, message);
        }

        // The candidate has won. If `Config::no_op` is off, `no_op` is empty and needs no write.
        let no_op = self.append_no_op();
        let record = Record { append: no_op.clone(), ..Record::default() };
        let written = if no_op.is_empty() { None } else { Some(self.write_behind(record)) };
        self.record_receipt(from, message);
        self.become_leader(&no_op, written);
    }

    fn has_majority_of_votes(&self) -> bool {
        let votes = self.server.peers.iter().map(|peer| peer.vote);
        quorum::vote_result(votes) == VoteResult::Won
    }

    /// Appends a new leader's no-op entry to the log, and returns it. Returns no entries if
    /// `Config::no_op` is off.
    fn append_no_op(&mut self) -> Entries<C> {
        if !self.config.no_op {
            return Entries::default();
        }
        let term = self.server.hard.current_term;
        let no_op = Entries::from(Entry { term, command: C::no_op() });
        self.server.log.append(&no_op);
        no_op
    }

    /// Makes this server the leader, and tells the others at once with a first heartbeat
    /// (Figure 2).
    ///
    /// If the term begins with a no-op entry, these requests carry it: `no_op` holds the entry,
    /// and `written` is the write that stores it.
    fn become_leader(&mut self, no_op: &Entries<C>, written: Option<WriteId>) {
        let server = self.me;
        // The no-op is already in the log, and is the first entry to send.
        let no_op_count = u64::try_from(no_op.len()).unwrap_or_default();
        let last_before_no_op =
            LogIndex(self.server.log.last_index().0.saturating_sub(no_op_count));

        self.server.role = Role::Leader;
        self.server.leader = Some(server);
        // A candidate may win this term after it has started a pre-vote for the next one.
        self.server.polling = false;

        // Probe each follower, with one request in flight, until its log is known to match.
        for progress in &mut self.server.peers {
            progress.next_index = last_before_no_op.next();
            progress.match_index = LogIndex(0);
            (progress.in_flight, progress.allowed) = (0, 1);
            (progress.told_commit, progress.active) = (LogIndex(0), false);
        }

        self.out.cancel(Timer::Election);
        if self.config.check_quorum {
            self.out.arm(Timer::Lease);
        }
        self.record(|| Step::BecomeLeader { server });
        self.record_entries(no_op, written);

        self.out.arm(Timer::Heartbeat);
        for position in self.followers() {
            self.send_entries(position, Some(no_op));
        }
    }

    /// Starts a pre-vote: the server asks the others whether they would vote for it in `term`. Its
    /// own term and role do not change yet.
    fn poll(&mut self, term: Term) {
        if self.server.leader.take().is_some() {
            self.out.cancel(Timer::Lease);
        }
        self.server.polling = true;
        for (peer, id) in self.server.peers.iter_mut().zip(self.config.members.ids()) {
            peer.pre_vote = *id == self.me;
        }
        if self.has_majority_of_pre_votes() {
            return self.start_election(term);
        }
        self.out.arm(Timer::Election);
        let request = self.vote_request(term);
        for peer in self.others() {
            self.send(peer, Message::PreVote(request));
        }
    }

    /// Grants a pre-vote if the candidate's log is up to date and this server knows no live leader.
    /// The server's own term does not matter: a candidate with an old term learns the later one
    /// when it asks for real votes.
    pub(super) fn pre_vote(&mut self, candidate: NodeId, request: RequestVote) {
        if self.server.leader.is_some() || !self.is_up_to_date(&request) {
            return self.out.ignore(Ignored::WouldNotVote);
        }
        self.send(candidate, Message::PreVoteResponse { term: request.term });
    }

    /// Counts a pre-vote that the member at `position` has granted for `term`. Starts the
    /// election once a majority has granted one.
    pub(super) fn pre_vote_response(&mut self, position: usize, term: Term) {
        if !self.server.polling || self.server.hard.current_term.next() != Some(term) {
            return self.out.ignore(Ignored::OldTerm);
        }
        let pre_vote = &mut self.server.peers[position].pre_vote;
        if core::mem::replace(pre_vote, true) {
            return self.out.ignore(Ignored::VoteCounted);
        }
        if self.has_majority_of_pre_votes() {
            self.start_election(term);
        }
    }

    fn has_majority_of_pre_votes(&self) -> bool {
        let votes = self.server.peers.iter().map(|peer| peer.pre_vote.then_some(true));
        quorum::vote_result(votes) == VoteResult::Won
    }
}
