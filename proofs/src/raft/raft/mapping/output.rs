//! The output of a Raft replica, checked against the log of the model.

use bisim::consensus::{Consensus as _, Opaque};
use bisim::protocol::NodeId;
use bisim::raft::{AppendResult, Durable, Ignored, Log, LogIndex, Message, Node, Term, Timer};
use bisim::replica::{self, Reply};
use bisim::session::Limits;
use bisim::state_machine::{Applied, Counter, Logged, Replicated};

use super::archive::entries_up_to;
use super::{Add, RaftNode, RaftState};
use crate::cluster::Output;
use crate::refinement::Mismatch;
use crate::shared::consensus::{Core, trusts_peer};

/// Applies the node's committed log, which the model keeps whole, and compares the node's state
/// machine, snapshot and replies with the result.
pub(super) fn observe(output: &Output<RaftNode>, after: &RaftState) -> Result<(), Mismatch> {
    for why in &output.ignored {
        if let replica::Ignored::Core(why) = why {
            trusts_peer::<Node<Add>>(why)?;
        }
    }
    let Some(node) = &after.sites[output.node.0 as usize].node else { return Ok(()) };
    let Some(server) = node.core().server() else { return Ok(()) };
    let log = server.log();
    let term = log.term_at(log.discarded()).unwrap_or_default();
    let discarded = entries_up_to(after.network.sent(), log.discarded(), term);
    let (mut state, mut answers) = (Replicated::<Counter>::new(Limits::default()), Vec::new());
    for (index, entry) in (1..=server.commit_index().0).zip(discarded.iter().chain(log.entries())) {
        if let Logged::Command(command) = &entry.command {
            let (client, sequence) = (command.client, command.sequence);
            answers.extend(state.apply(command).map(|&output| Applied {
                client,
                sequence,
                output,
            }));
        }
        if let Some(snapshot) = log.snapshot().filter(|of| of.last_included_index.0 == index) {
            let restored = Replicated::restore(Limits::default(), &snapshot.state);
            Mismatch::unless(restored == state, "a snapshot restores the committed state", || {
                format!("the snapshot holds {restored:?}; the log leads to {state:?}")
            })?;
        }
    }
    Mismatch::unless(node.machine() == state.machine(), "the committed log is applied", || {
        format!("the node has {:?}; its log leads to {:?}", node.machine(), state.machine())
    })?;
    output.replies.iter().try_for_each(|reply| {
        let is_true = !matches!(reply, Reply::Applied(answer) if !answers.contains(answer));
        Mismatch::unless(is_true, "a reply follows from the committed log", || {
            format!("the node replies {reply:?}; its log leads to {answers:?}")
        })
    })
}

impl<C: Opaque + 'static> Core for Node<C> {
    fn memory(&self) -> Option<(Term, &Log<C>)> {
        self.server().map(|server| (server.current_term(), server.log()))
    }

    fn stored(disk: &Durable<C>) -> (Term, &Log<C>) {
        (disk.hard.current_term, &disk.log)
    }

    fn written_snapshot(record: &Self::Record) -> Option<LogIndex> {
        Some(record.compaction.as_ref()?.snapshot.last_included_index)
    }

    fn acknowledged(&self, peer: NodeId) -> LogIndex {
        self.server().map_or(LogIndex(0), |server| server.peers()[peer.0 as usize].match_index())
    }

    fn backs(&self, disk: &Durable<C>, message: &Message<C>) -> bool {
        let (term, is_stored) = match message {
            Message::RequestVote(request) => (request.term, disk.hard.voted_for == Some(self.id())),
            Message::RequestVoteResponse(response) => {
                (response.term, !response.vote_granted || disk.hard.voted_for.is_some())
            }
            Message::AppendEntriesResponse(response) => match response.result {
                AppendResult::Success { match_index } => {
                    (response.term, match_index <= disk.log.last_index())
                }
                _ => (response.term, true),
            },
            _ => return true,
        };
        term < disk.hard.current_term || (term == disk.hard.current_term && is_stored)
    }

    fn blames_peer(why: &Ignored) -> bool {
        matches!(why, Ignored::Impossible | Ignored::Malformed | Ignored::NotAPeer)
    }

    fn steps_down(&self) -> bool {
        self.config().check_quorum
    }

    fn needed_timers(&self) -> Vec<Timer> {
        let (timer, has_lease) = match self.leads() {
            true => (Timer::Heartbeat, self.config().check_quorum),
            false => (Timer::Election, self.config().pre_vote && self.leader().is_some()),
        };
        [timer].into_iter().chain(has_lease.then_some(Timer::Lease)).collect()
    }

    /// Only the current leader, a granted vote or a won pre-vote may reset the election timer.
    fn may_arm(&self, timer: &Timer, from: NodeId, message: &Message<C>) -> bool {
        let Some(server) = self.server().filter(|_| *timer == Timer::Election) else { return true };
        let (term, is_due) = match message {
            Message::AppendEntries(request) | Message::CommitIndex(request) => (request.term, true),
            Message::InstallSnapshot(request) => (request.term, true),
            Message::RequestVote(request) => (request.term, server.voted_for() == Some(from)),
            Message::PreVoteResponse { term } => (*term, server.voted_for() == Some(self.id())),
            _ => return false,
        };
        is_due && term == server.current_term()
    }

    fn is_answer(message: &Message<C>) -> bool {
        matches!(message, Message::AppendEntriesResponse(_))
    }

    /// A server must not grant a pre-vote while it knows a leader, or to an outdated candidate.
    fn disrupts(&self, message: &Message<C>, answer: &Message<C>) -> bool {
        matches!((self.memory(), message, answer),
            (Some((_, log)), Message::PreVote(request), Message::PreVoteResponse { .. })
                if self.leader().is_some()
                    || (request.last_log_term, request.last_log_index)
                        < (log.last_term(), log.last_index()))
    }
}
