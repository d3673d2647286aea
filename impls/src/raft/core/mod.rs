//! The rules of Raft: "Rules for Servers" and the receiver implementations of Figure 2.
//!
//! Comments call the servers S0, S1 and S2. A name such as `raft/stale-vote` is a seeded bug, whose
//! whole counterexample `bisim bugs raft` saves for `bisim replay`.

mod commit;
mod election;
mod follower;
mod leader;
mod snapshot;
mod steps;

use super::{Config, Ignored, LogIndex, Message, Node, Record, Role, Server, Term, Timer};
use crate::consensus::{Opaque, Request};
use crate::protocol::{NodeId, Out, WriteId};

/// The context for handling one event: the server's state, and the destination of its effects.
///
/// An event causes at most one write, which is issued before any message is sent. Every outgoing
/// message waits until the server's latest write is durable. Two kinds of write delay no message: a
/// leader's own entries, and a snapshot that the server takes itself.
pub(super) struct Turn<'t, C, O> {
    pub(super) me: NodeId,
    pub(super) config: &'t Config,
    pub(super) server: &'t mut Server<C>,
    pub(super) out: &'t mut O,
}

impl<'t, C: Opaque, O: Out<Node<C>>> Turn<'t, C, O> {
    /// Passes a message to the handler for its kind. Ignores it unless `from` is another member.
    pub(super) fn message(&mut self, from: NodeId, message: Message<C>) {
        let Some(position) = self.config.members.place(from).filter(|_| from != self.me) else {
            return self.out.ignore(Ignored::NotAPeer);
        };
        match message {
            Message::RequestVote(request) => self.request_vote(from, request),
            Message::RequestVoteResponse(response) => {
                self.request_vote_response(from, position, response);
            }
            Message::AppendEntries(request) => self.append_entries(from, request),
            Message::CommitIndex(request) => self.learn_commit_index(from, request),
            Message::AppendEntriesResponse(response) => {
                self.append_entries_response(from, position, response);
            }
            Message::InstallSnapshot(request) => self.install_snapshot(from, *request),
            Message::PreVote(request) => self.pre_vote(from, request),
            Message::PreVoteResponse { term } => self.pre_vote_response(position, term),
        }
    }

    /// Handles a timer that has fired. Ignores it if it has no purpose in the current role.
    pub(super) fn fired(&mut self, timer: Timer) {
        match (timer, self.server.role) {
            (Timer::Election, Role::Follower | Role::Candidate) => self.election_timeout(),
            (Timer::Heartbeat, Role::Leader) => self.heartbeat(),
            (Timer::Lease, Role::Leader) => self.check_quorum(),
            (Timer::Lease, _) if self.server.leader.is_some() => self.server.leader = None,
            _ => self.out.ignore(Ignored::NotNow),
        }
    }

    /// Proposes a client's commands if this server is the leader, and ignores them otherwise.
    pub(super) fn request(&mut self, request: Request<C>) {
        match self.server.role {
            Role::Leader => self.propose(request),
            Role::Follower | Role::Candidate => self.out.ignore(Ignored::NotLeader),
        }
    }

    /// Makes this server a follower of `term`, if that is later than its own (Figure 2). Returns
    /// whether it was. If so, the caller must write the new term to disk.
    fn enter_later_term(&mut self, term: Term) -> bool {
        let later = term > self.server.hard.current_term;
        if later {
            self.server.enter_term(term, None);
            self.become_follower(None);
        }
        later
    }

    /// Makes the server a follower of `leader`, or of no known leader, and adjusts its timers.
    fn become_follower(&mut self, leader: Option<NodeId>) {
        if self.server.role == Role::Leader {
            self.out.cancel(Timer::Heartbeat);
            self.out.arm(Timer::Election);
        }
        let was_led = self.server.leader.is_some();
        self.server.role = Role::Follower;
        self.server.polling = false;
        self.server.leader = leader;
        if leader.is_some() {
            self.out.arm(Timer::Election);
            if self.config.pre_vote {
                self.out.arm(Timer::Lease);
            }
        } else if was_led && (self.config.pre_vote || self.config.check_quorum) {
            self.out.cancel(Timer::Lease);
        }
    }

    /// Finishes handling a response that made the server adopt a later term: writes that term to
    /// disk, and discards the response.
    fn leave_term(&mut self, from: NodeId, message: impl Fn() -> Message<C>) {
        self.write_hard_state();
        self.record_later_response(from, message);
    }

    /// Returns the ids of all members except this server.
    fn others(&self) -> impl Iterator<Item = NodeId> + use<'t, C, O> {
        let me = self.me;
        self.config.members.ids().iter().copied().filter(move |id| *id != me)
    }

    /// Writes the current term and vote to disk. Later messages wait for this write.
    fn write_hard_state(&mut self) {
        self.write(Record { hard: Some(self.server.hard), ..Record::default() });
    }

    /// Writes `record` to disk. Later messages wait for this write.
    fn write(&mut self, record: Record<C>) -> WriteId {
        self.out.write(Record { last_index: self.server.log.last_index(), ..record })
    }

    /// Writes `record` to disk in the background. Later messages do not wait for this write, so a
    /// leader can send its own entries while it writes them.
    fn write_behind(&mut self, record: Record<C>) -> WriteId {
        self.out.write_behind(Record { last_index: self.server.log.last_index(), ..record })
    }

    /// Handles a completed write: the log is on disk up to `last`. A leader now counts itself for
    /// these entries, which may commit them.
    pub(super) fn durable(&mut self, last: LogIndex) {
        let synced = last.min(self.server.log.last_index());
        if core::mem::replace(&mut self.server.synced, synced) == synced {
            return self.out.ignore(Ignored::NoNews);
        }

        if self.server.role == Role::Leader {
            let has_committed = self.advance_commit_index();
            // With `eager_commit`, the followers learn of a new commit index at once.
            if has_committed && self.config.eager_commit {
                self.replicate_to_all();
            }
        }
    }

    /// Sends a message once the latest write is durable, not counting a [`write_behind`]. So no
    /// response promises what a crash could undo (Figure 2, Persistent state).
    ///
    /// [`write_behind`]: Self::write_behind
    fn send(&mut self, to: NodeId, message: Message<C>) {
        self.out.send(self.out.latest_write(), to, message);
    }
}
