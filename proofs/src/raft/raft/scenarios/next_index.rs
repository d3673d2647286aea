//! The states in which a leader must take the step `SetNextIndex`.

use bisim::protocol::NodeId;
use bisim::raft::{AppendResult, LogIndex, Message, Peer, Server};
use bisim_models::raft::Action;

use super::{Add, RaftState};
use crate::cluster::{ClusterAction, Move, NodeRefinement as _};
use crate::raft::raft::Implementation;

impl Implementation {
    /// Returns whether the leader takes this `SetNextIndex` on each response in flight that calls
    /// for it. Such an event begins with `Receive`, so the search would report the step as missing.
    pub(super) fn sets_next_index_when_due(&self, state: &RaftState, action: &Action) -> bool {
        let Action::SetNextIndex { i, j, next } = *action else { return false };
        let leader = self.running(state, i).filter(|_| !self.is_busy(state, action));
        let Some(leader) = leader else { return false };
        let (peer, next) = (&leader.peers()[usize::from(j)], LogIndex(next.into()));
        let mut answers = state.network.under_way().iter().filter(|envelope| {
            matches!(envelope.message, Message::AppendEntriesResponse(answer)
                if (envelope.from, envelope.to) == (NodeId(j.into()), NodeId(i.into()))
                    && answer.term == leader.current_term()
                    && self.next_index_after(leader, peer, answer.result) == Some(next))
        });
        answers.all(|envelope| {
            let arrives = ClusterAction::Network(Move::Deliver(envelope.clone()));
            let steps = self.cluster().run(state, &arrives).map(|event| event.steps);
            steps.iter().flatten().any(|step| self.action(state, step).as_ref() == Some(action))
        })
    }

    /// Returns the `nextIndex` that `answer` calls for, if the model's `Receive` does not set it.
    fn next_index_after(
        &self,
        leader: &Server<Add>,
        peer: &Peer,
        answer: AppendResult,
    ) -> Option<LogIndex> {
        let (log, sent) = (leader.log(), peer.next_index().previous());
        match answer {
            // A pipelining leader keeps `nextIndex` while later entries are in flight.
            AppendResult::Success { match_index } if match_index < sent => {
                (match_index >= peer.match_index()).then_some(sent.next())
            }
            // A pipelining leader moves `nextIndex` past the entries that it sends next.
            AppendResult::Success { match_index } => {
                let unsent = log.entries_from(match_index.next()).len();
                let count = unsent.min(self.scope().max_entries as usize);
                let sends = self.scope().window > 1 && match_index > peer.match_index();
                match_index.next().forward(count).filter(|_| sends && count > 0)
            }
            // With fast backtracking, the leader skips the whole conflicting term.
            AppendResult::Failure { prev_log_index, conflict } => {
                let conflict = conflict.filter(|_| prev_log_index == sent)?;
                let own = conflict.term.and_then(|term| log.last_of_term(term));
                let hint = own.map_or(conflict.first_index, LogIndex::next);
                Some(hint.max(peer.match_index().next())).filter(|next| *next < sent)
            }
            AppendResult::Partial { .. } => None,
        }
    }
}
