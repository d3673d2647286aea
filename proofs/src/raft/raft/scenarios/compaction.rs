//! Log compaction: the steps that the model allows and the implementation leaves out.

use bisim::raft::{LogIndex, Peer, Server};
use bisim_models::raft::{Action, ServerId};

use super::{Add, RaftState};
use crate::raft::raft::Implementation;

impl Implementation {
    /// Returns whether `action` takes or sends a snapshot that is not due, or sends entries that
    /// the leader has discarded.
    pub(super) fn is_no_snapshot_due(&self, state: &RaftState, action: &Action) -> bool {
        let not_due = match *action {
            Action::TakeSnapshot { i, last } => {
                let taken = self.running(state, i).and_then(|server| server.log().snapshot());
                taken == self.site(state, i).disk.log.snapshot()
                    || taken.is_none_or(|taken| taken.last_included_index.0 != u64::from(last))
            }
            // A heartbeat only asks how much the follower has. Only a response triggers a chunk.
            Action::InstallSnapshot { i, j, last } => {
                let asks =
                    |leader: &Server<Add>| needs_snapshot(leader, &leader.peers()[usize::from(j)]);
                last > 0 || j != first_follower(i) || !self.running(state, i).is_some_and(asks)
            }
            Action::AppendEntries { i, j, .. } => self.running(state, i).is_some_and(|leader| {
                leader.peers().get(usize::from(j)).is_some_and(|peer| needs_snapshot(leader, peer))
            }),
            _ => false,
        };
        not_due && !self.is_busy(state, action)
    }
}

/// Returns whether a leader has discarded the next entry of a follower.
pub(super) fn needs_snapshot(leader: &Server<Add>, follower: &Peer) -> bool {
    follower.next_index() <= leader.log().discarded()
}

/// Returns whether a follower with `received` parts of a snapshot needs a chunk that the leader has
/// not sent it since the last heartbeat.
pub(super) fn needs_chunk(
    leader: &Server<Add>,
    follower: &Peer,
    last_included_index: LogIndex,
    received: usize,
) -> bool {
    let snapshot = leader.log().snapshot();
    let same = snapshot.filter(|snapshot| snapshot.last_included_index == last_included_index);
    let next = same.map_or(0, |snapshot| received.min(snapshot.state.len()));
    needs_snapshot(leader, follower) && follower.chunk() != Some(next)
}

/// Returns the follower to which leader `i` sends its heartbeat first.
pub(super) fn first_follower(i: ServerId) -> ServerId {
    u8::from(i == 0)
}
