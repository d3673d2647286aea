//! The decided commands: each replica applies them in order.

use super::compaction::Room;
use super::{Replica, proposals};
use crate::consensus::{Consensus, Size as _};
use crate::protocol::Out;
use crate::state_machine::{Logged, LoggedOf, Replicated, Snapshot};

impl<C, M> Replica<C, M>
where
    M: Snapshot,
    C: Consensus<Command = LoggedOf<M>>,
{
    /// The most commands that one event applies, so that a node with a backlog still answers. The
    /// next heartbeats apply the rest. Without heartbeats there may be no next event.
    const AT_ONCE: u64 = if C::HEARTBEATS { 10_000 } else { u64::MAX };

    /// Applies the committed entries in order, each once (Raft, Figure 2), whatever the algorithm.
    /// The replica answers the clients whose commands this node has proposed. A node that leads no
    /// more refuses the rest of them.
    pub(super) fn apply_decided<O: Out<Self>>(&mut self, out: &mut O) {
        let (snapshot_index, state) = self.core.snapshot();
        if self.last_applied < snapshot_index {
            self.replicated = Replicated::restore(self.replicated.sessions().limits(), state);
            self.last_applied = snapshot_index;
            self.next_snapshot = snapshot_index.saturating_add(self.interval(state));
            self.room = Room::default();
        }
        let is_leader = self.core.leads();
        let last = self.core.decided().min(self.last_applied.saturating_add(Self::AT_ONCE));
        while self.last_applied < last {
            self.last_applied += 1;
            self.apply_command(is_leader, out);
            if self.count_applied() {
                self.take_snapshot(out);
            }
        }
        if !is_leader && (self.undecided > 0 || !self.proposed.is_empty()) {
            self.refuse_the_rest(out);
        }
    }

    /// Answers the clients whose commands this node has proposed, and has not applied while it led.
    fn refuse_the_rest<O: Out<Self>>(&mut self, out: &mut O) {
        self.undecided = 0;
        let reply = |reply| out.reply(out.latest_write(), reply);
        self.proposed.refuse(self.replicated.sessions(), self.core.leader(), reply);
    }

    /// Applies the command at `last_applied`, unless its session has recorded it. The client may
    /// wait here for the reply if the node leads, or has led until this event.
    fn apply_command<O: Out<Self>>(&mut self, is_leader: bool, out: &mut O) {
        let Some(Logged::Command(command)) = self.core.command(self.last_applied) else { return };
        let command_id = (command.client, command.sequence);
        let is_own_proposal = is_leader && self.core.is_own(self.last_applied);
        if is_own_proposal {
            // `undecided` counts the bytes of this leader's pending proposals, for backpressure.
            self.undecided = self.undecided.saturating_sub(command.size());
        }
        let output = self.replicated.apply(command);

        // Reply only if the client waits at this node. It may do so for an earlier leader's entry
        // too, if it has retried the command here.
        if !is_own_proposal && !self.proposed.contains(command_id) {
            return;
        }
        if let Some(reply) =
            proposals::answer(command_id, output.cloned(), self.replicated.sessions())
        {
            out.reply(out.latest_write(), reply);
        }
    }
}
