//! Log replication at the leader (section 5.3), with batching, pipelining and fast backtracking.
//!
//! A follower has a `position` among the members, an id (`peer`), and a replication `progress`.

use super::Turn;
use crate::consensus::{Opaque, Request};
use crate::protocol::{NodeId, Out};
use crate::raft::{
    AppendEntries, AppendEntriesResponse, AppendResult, Conflict, Entries, Entry, Ignored,
    LogIndex, Message, Node, Peer, Record, Role, Step, Timer,
};

impl<'t, C: Opaque, O: Out<Node<C>>> Turn<'t, C, O> {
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

        // If the entries fit into one message, the requests share them instead of copying the log.
        let is_one_batch = self.count_that_fit(&entries) == entries.len();
        let cached_tail = is_one_batch.then_some(&entries);
        for position in self.followers() {
            self.replicate(position, cached_tail);
        }
    }

    /// Sends a heartbeat to each follower, so that none starts an election (section 5.2).
    ///
    /// While entries are in flight to a follower, its heartbeats are empty, so a silent follower
    /// gets at most one window of entries. The response to the heartbeat shows whether they were
    /// lost.
    pub(super) fn heartbeat(&mut self) {
        self.out.arm(Timer::Heartbeat);
        for position in self.followers() {
            if self.server.peers[position].in_flight == 0 {
                let cached_tail = None;
                self.send_entries(position, cached_tail);
            } else if self.needs_snapshot(position) {
                self.probe_snapshot(position);
            } else {
                self.send_append_entries(position, Entries::default());
            }
        }
    }

    /// Returns the positions of all members except the leader.
    pub(super) fn followers(&self) -> impl Iterator<Item = usize> + use<'t, C, O> {
        let me = self.me;
        let ids = self.config.members.ids();
        (0..ids.len()).filter(move |&position| ids[position] != me)
    }

    /// Sends each follower the entries from its `nextIndex` on (Figure 2), as far as its window
    /// allows. With `eager_commit`, also sends it a new commit index.
    pub(super) fn replicate_to_all(&mut self) {
        for position in self.followers() {
            self.replicate(position, None);
        }
    }

    /// Sends a follower the entries that it lacks, until its window of unacknowledged messages is
    /// full. With `eager_commit`, also sends it a new commit index.
    fn replicate(&mut self, position: usize, cached_tail: Option<&Entries<C>>) {
        loop {
            let progress = &self.server.peers[position];
            if progress.in_flight >= progress.allowed {
                return;
            }
            if progress.next_index > self.server.log.last_index() {
                break;
            }
            self.send_entries(position, cached_tail);
        }

        let has_old_commit = self.server.peers[position].told_commit < self.server.commit_index;
        if self.config.eager_commit && has_old_commit {
            self.send_commit_index(position);
        }
    }

    /// Sends a follower its next batch of entries, which may be empty. If the leader has discarded
    /// those entries, asks how much of the snapshot the follower has instead.
    ///
    /// `cached_tail` is a batch that ends the log. It saves a copy, and never changes what is sent.
    pub(super) fn send_entries(&mut self, position: usize, cached_tail: Option<&Entries<C>>) {
        if self.needs_snapshot(position) {
            self.probe_snapshot(position);
        } else {
            let entries = self.batch_from(self.server.peers[position].next_index, cached_tail);
            self.send_append_entries(position, entries);
        }
    }

    /// Returns whether the leader has discarded the next entry that a follower needs.
    pub(super) fn needs_snapshot(&self, position: usize) -> bool {
        self.server.peers[position].next_index.previous() < self.server.log.discarded()
    }

    /// Sends a follower an AppendEntries request with `entries`, which start at its `nextIndex`.
    fn send_append_entries(&mut self, position: usize, entries: Entries<C>) {
        let server = self.me;
        let peer = self.config.members.ids()[position];
        let count = entries.len();
        let prev_log_index = self.server.peers[position].next_index.previous();
        let last_sent = prev_log_index.forward(count).unwrap_or(prev_log_index);

        let request = self.request_after(prev_log_index, entries);
        self.record(|| Step::AppendEntries { server, peer, entries: count });
        self.send(peer, Message::AppendEntries(request));

        let progress = &mut self.server.peers[position];
        if self.config.eager_commit {
            // The follower commits nothing beyond the end of the request.
            let commit_index = self.server.commit_index.min(last_sent);
            progress.told_commit = progress.told_commit.max(commit_index);
        }
        if count > 0 {
            progress.in_flight = progress.in_flight.saturating_add(1);
            // When pipelining, the leader assumes that the follower will accept the entries.
            if !progress.is_probing() {
                progress.next_index = last_sent.next();
                self.record(|| Step::SetNextIndex { server, peer, next: last_sent.next() });
            }
        }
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

    /// Sends the commit index to a follower. The leader must already have sent it the whole log.
    fn send_commit_index(&mut self, position: usize) {
        let server = self.me;
        let peer = self.config.members.ids()[position];
        let progress = &mut self.server.peers[position];
        progress.told_commit = self.server.commit_index;

        let prev_log_index = progress.next_index.previous();
        let request = self.request_after(prev_log_index, Entries::default());
        self.record(|| Step::AppendEntries { server, peer, entries: 0 });
        self.send(peer, Message::CommitIndex(request));
    }

    /// Returns one batch of entries, starting at `next_index`. Reuses `cached_tail` without copying
    /// if it is exactly that batch.
    fn batch_from(&self, next_index: LogIndex, cached_tail: Option<&Entries<C>>) -> Entries<C> {
        let log = &self.server.log;
        if let Some(tail) = cached_tail
            && next_index.previous().forward(tail.len()) == Some(log.last_index())
        {
            return tail.clone();
        }
        let rest = log.entries_from(next_index);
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
        // Update the follower's progress. `model_next_index` serves only to record the steps.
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
        let Peer { next_index, match_index, .. } = self.server.peers[position];
        self.record_append_response(from, response, model_next_index, next_index);

        let has_committed = self.advance_commit_index();
        if has_committed && self.config.eager_commit {
            self.replicate_to_all();
        } else if is_rejection || match_index > old_match_index {
            // Send more only if the response changed something. Otherwise each duplicated response
            // would duplicate all later requests.
            self.replicate(position, None);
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
        let progress = &mut self.server.peers[position];
        let has_advanced = match_index > progress.match_index;

        if match_index.next() >= progress.next_index {
            // Nothing is in flight: all sent entries have arrived, or a heartbeat shows their loss.
            progress.in_flight = 0;
        } else if has_advanced {
            // Only an advance frees a slot of the window. Otherwise each duplicated response would
            // cause another request, and the duplicates would multiply.
            progress.in_flight = progress.in_flight.saturating_sub(1);
        }

        // Widen the window. A window above 1 ends probing.
        if progress.allowed < self.config.window && (has_advanced || progress.is_probing()) {
            progress.allowed += 1;
        }

        // A delayed response must not lower the indices.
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

        let first_unmatched = progress.match_index.next();
        let retry_from = match hint {
            Some(hint) => hint.min(prev_log_index),
            None if progress.is_probing() => prev_log_index,
            None => first_unmatched,
        };
        progress.next_index = retry_from.max(first_unmatched);

        // Go back to probing, and stop counting the other messages in flight.
        progress.in_flight = 0;
        progress.allowed = 1;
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
        let members = self.config.members.ids().iter().zip(&self.server.peers);
        let heard = members.filter(|(id, progress)| progress.active || **id == self.me);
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
