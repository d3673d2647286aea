//! Log replication at the leader (section 5.3), with batching, pipelining and fast backtracking.

use super::Turn;
use crate::consensus::{Opaque, Request};
use crate::protocol::{NodeId, Out};
use crate::raft::{
    AppendEntries, AppendEntriesResponse, AppendResult, Conflict, Entries, Entry, Ignored,
    LogIndex, Message, Node, Peer, Record, Role, Step, Timer,
};

impl<C: Opaque, O: Out<Node<C>>> Turn<'_, C, O> {
    /// Turns a client's request into entries at the end of the leader's log (Figure 2).
    pub(super) fn propose(&mut self, request: Request<C>) {
        let entries = request.entries(self.server.hard.current_term);
        if entries.is_empty() {
            return self.out.ignore(Ignored::NoCommand);
        }
        self.append(entries);
    }

    /// Adds `entries` to the log, and sends them to the followers while they are being written to
    /// disk.
    fn append(&mut self, entries: Entries<C>) {
        self.server.log.append(&entries);
        let record = Record { append: entries.clone(), ..Record::default() };
        let written = self.write_behind(record);
        self.record_entries(&entries, Some(written));
        match self.count_that_fit(&entries) == entries.len() {
            true => self.replicate_to_all(&entries),
            false => self.replicate_to_all(&Entries::default()),
        }
    }

    /// Sends a heartbeat to each follower, so that none starts an election (section 5.2).
    ///
    /// While entries are in flight to a follower, its heartbeats are empty, so a silent follower
    /// gets at most one window of entries. The response to the heartbeat shows whether they were
    /// lost.
    pub(super) fn heartbeat(&mut self) {
        self.out.arm(Timer::Heartbeat);
        for position in 0..self.server.peers.len() {
            let idle = self.server.peers[position].in_flight == 0;
            self.send_entries(position, idle.then_some(&Entries::default()));
        }
    }

    /// Sends each follower the entries from its `nextIndex` on, if there are any (Figure 2).
    /// `cached_tail` is empty, or holds the last entries of the log so that the requests can share them.
    pub(super) fn replicate_to_all(&mut self, cached_tail: &Entries<C>) {
        for position in 0..self.server.peers.len() {
            self.replicate(position, cached_tail);
        }
    }

    /// Sends the member at `position` the entries that it lacks, until its window of
    /// unacknowledged messages is full. With `eager_commit`, also sends it a new commit index.
    fn replicate(&mut self, position: usize, cached_tail: &Entries<C>) {
        loop {
            let (server, config) = (&*self.server, self.config);
            let progress = &server.peers[position];
            let lacks = progress.next_index <= server.log.last_index();
            let uninformed = config.eager_commit && progress.told_commit < server.commit_index;
            if progress.in_flight >= progress.allowed || !(lacks || uninformed) {
                return;
            }
            if !lacks {
                return self.send_commit_index(position);
            }
            if !self.send_entries(position, Some(cached_tail)) {
                return;
            }
        }
    }

    /// Sends one request to the member at `position`: its next batch of entries, or no
    /// entries if `cached_tail` is `None`. If the leader has discarded those entries, asks how much of
    /// the snapshot the member has instead.
    ///
    /// `cached_tail` may hold the last entries of the log, so that the request can share them. Returns
    /// false, and sends nothing, if the member is the leader itself.
    pub(super) fn send_entries(
        &mut self,
        position: usize,
        cached_tail: Option<&Entries<C>>,
    ) -> bool {
        let (server, peer) = (self.me, self.config.members.ids()[position]);
        if peer == server {
            return false;
        }
        let next = self.server.peers[position].next_index;
        let prev_log_index = next.previous();
        if prev_log_index < self.server.log.discarded() {
            self.send_chunk(position, None);
            return true;
        }
        let entries =
            cached_tail.map(|cached_tail| self.batch_from(next, cached_tail)).unwrap_or_default();
        let count = entries.len();
        let last = prev_log_index.forward(count).unwrap_or(prev_log_index);
        let commit_index = self.server.commit_index;
        let request = self.request_after(prev_log_index, entries);
        self.record(|| Step::AppendEntries { server, peer, entries: count });
        self.send(peer, Message::AppendEntries(request));
        let progress = &mut self.server.peers[position];
        progress.in_flight = progress.in_flight.saturating_add(usize::from(count > 0));
        if self.config.eager_commit {
            progress.told_commit = progress.told_commit.max(commit_index.min(last));
        }
        if !progress.is_probing() && count > 0 {
            progress.next_index = last.next();
            self.record(|| Step::SetNextIndex { server, peer, next: last.next() });
        }
        true
    }

    /// Builds an AppendEntries request for `entries`, which follow the entry at `prev_log_index`.
    fn request_after(&self, prev_log_index: LogIndex, entries: Entries<C>) -> AppendEntries<C> {
        AppendEntries {
            term: self.server.hard.current_term,
            prev_log_index,
            prev_log_term: self.server.log.term_at(prev_log_index).unwrap_or_default(),
            entries,
            leader_commit: self.server.commit_index,
        }
    }

    /// Sends the commit index to the follower at `position`. The leader must already have
    /// sent that follower its whole log.
    fn send_commit_index(&mut self, position: usize) {
        let (server, peer) = (self.me, self.config.members.ids()[position]);
        let progress = &mut self.server.peers[position];
        progress.told_commit = self.server.commit_index;
        let last = progress.next_index.previous();
        if peer != server {
            let request = self.request_after(last, Entries::default());
            self.record(|| Step::AppendEntries { server, peer, entries: 0 });
            self.send(peer, Message::CommitIndex(request));
        }
    }

    /// Returns one batch of entries, starting at `next`. Reuses `cached_tail` without copying if it is
    /// exactly that batch.
    fn batch_from(&self, next: LogIndex, cached_tail: &Entries<C>) -> Entries<C> {
        let log = &self.server.log;
        if next.previous().forward(cached_tail.len()) == Some(log.last_index()) {
            return cached_tail.clone();
        }
        let rest = log.entries_from(next);
        rest[..self.count_that_fit(rest)].into()
    }

    /// Returns how many leading `entries` fit into one message.
    fn count_that_fit(&self, entries: &[Entry<C>]) -> usize {
        let sizes = entries.iter().map(|entry| entry.command.size());
        self.config.count_that_fit(self.config.max_entries.max(1), sizes)
    }

    /// Handles a follower's response (Figure 2). An acknowledgement raises its `matchIndex`. After
    /// a mismatch, the leader tries again from an earlier index.
    pub(super) fn append_entries_response(
        &mut self,
        from: NodeId,
        position: usize,
        response: AppendEntriesResponse,
    ) {
        let message = || Message::AppendEntriesResponse(response);
        if self.enter_later_term(response.term) {
            return self.leave_term(from, message);
        }
        // Without this check (`raft/stale-acknowledgement`): S2 leads term 2, and S1 acknowledges
        // index 2. S2 restarts before those entries are on its own disk, and wins term 3. The
        // delayed response could then count as a copy of the new entries that S2 puts there.
        if response.term < self.server.hard.current_term {
            return self.out.ignore(Ignored::OldTerm);
        }
        if self.server.role != Role::Leader {
            return self.out.ignore(Ignored::OldRole);
        }

        let progress = &self.server.peers[position];
        let old_match_index = progress.match_index;
        let is_rejection = matches!(response.result, AppendResult::Failure { .. });
        let model_next_index = match response.result {
            AppendResult::Partial { last_included_index, received } => {
                let part = (last_included_index, received);
                return self.continue_snapshot(from, position, response, part);
            }
            AppendResult::Success { match_index } => {
                if match_index > self.server.log.last_index() {
                    return self.out.ignore(Ignored::Malformed);
                }
                self.handle_success(position, match_index)
            }
            AppendResult::Failure { prev_log_index, conflict } => {
                if !self.may_be_in_flight(progress, prev_log_index) {
                    return self.out.ignore(Ignored::OldAnswer);
                }
                self.handle_rejection(position, prev_log_index, conflict)
            }
        };
        self.server.peers[position].active = true;
        self.record_append_response(
            from,
            response,
            model_next_index,
            self.server.peers[position].next_index,
        );

        if self.advance_commit_index() && self.config.eager_commit {
            self.replicate_to_all(&Entries::default());
        } else if is_rejection || self.server.peers[position].match_index > old_match_index {
            // Send more only if the response changed something. Otherwise each duplicated response
            // would duplicate all later requests.
            self.replicate(position, &Entries::default());
        }
    }

    /// Returns whether a rejection with this `prev_log_index` is for a request that may still be in
    /// flight: the latest one or, when pipelining, any one after `match_index`. A delayed
    /// rejection, or one for a request of an earlier term, must not lower `next_index`.
    fn may_be_in_flight(&self, progress: &Peer, prev_log_index: LogIndex) -> bool {
        if !progress.is_probing() {
            return progress.match_index < prev_log_index && prev_log_index < progress.next_index;
        }
        prev_log_index == progress.next_index.previous() && prev_log_index > progress.match_index
    }

    /// Handles a successful response: the follower's log matches up to `match_index`. Advances the
    /// follower's indices and frees room in its window.
    ///
    /// Returns the value that raft.tla would give `next_index`.
    fn handle_success(&mut self, position: usize, match_index: LogIndex) -> LogIndex {
        let (progress, window) = (&mut self.server.peers[position], self.config.window);
        // Only progress frees a slot of the window. Otherwise each duplicated response would cause
        // another request, and the duplicates would multiply.
        let has_advanced = match_index > progress.match_index;
        progress.in_flight = progress.in_flight.saturating_sub(usize::from(has_advanced));
        // Nothing is in flight: the follower has all entries, or a heartbeat shows their loss.
        if match_index.next() >= progress.next_index {
            progress.in_flight = 0;
        }
        if progress.allowed < window && (has_advanced || progress.is_probing()) {
            progress.allowed += 1;
        }
        if match_index < progress.match_index {
            return progress.next_index;
        }
        progress.match_index = match_index;
        progress.next_index = progress.next_index.max(match_index.next());
        match_index.next()
    }

    /// Handles a rejection: lowers `next_index`, to the follower's hint if there is one. Without a
    /// hint it goes back by one entry. A leader that was pipelining goes back to `match_index`
    /// instead, because the requests may only have been reordered.
    ///
    /// Returns the value that raft.tla would give `next_index`: one less than before.
    fn handle_rejection(
        &mut self,
        position: usize,
        prev_log_index: LogIndex,
        conflict: Option<Conflict>,
    ) -> LogIndex {
        let hint = conflict.map(|conflict| self.next_after(conflict));
        let progress = &mut self.server.peers[position];
        let model_next_index = progress.next_index.previous().max(LogIndex(1));
        let was_pipelining = !progress.is_probing();
        let first_unmatched = progress.match_index.next();
        let retry_from = if was_pipelining { first_unmatched } else { prev_log_index };
        progress.next_index =
            hint.map_or(retry_from, |hint| hint.min(prev_log_index)).max(first_unmatched);
        // The other messages in flight will be rejected as well.
        (progress.in_flight, progress.allowed) = (0, 1);
        model_next_index
    }

    /// Returns the next index after a conflict: the index after the leader's last entry of the
    /// conflicting term, or the follower's first index of that term if the leader has none.
    fn next_after(&self, conflict: Conflict) -> LogIndex {
        let ours = conflict.term.and_then(|term| self.server.log.last_of_term(term));
        ours.map_or(conflict.first_index, LogIndex::next)
    }

    /// Steps down if no majority has responded for an election timeout. Another server may lead by
    /// now, and clients should go there (dissertation, section 6.2).
    pub(super) fn check_quorum(&mut self) {
        let (me, ids) = (self.me, self.config.members.ids());
        let heard = ids
            .iter()
            .zip(&self.server.peers)
            .filter(|(id, progress)| progress.active || **id == me);
        if self.config.members.is_majority(heard.count()) {
            self.server.peers.iter_mut().for_each(|progress| progress.active = false);
            return self.out.arm(Timer::Lease);
        }
        self.step_down();
    }

    /// Makes the leader a follower without a change of term.
    pub(in crate::raft) fn step_down(&mut self) {
        let server = self.me;
        self.become_follower(None);
        self.record(|| Step::StepDown { server });
    }
}
