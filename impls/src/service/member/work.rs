//! The steps of the machine. A member has no clock, so its driver decides when they must pause.

use serde::{Deserialize, Serialize};

use super::Member;
use crate::protocol::{NodeId, Out};
use crate::service::{Core, Footprint, Machine, Work};

/// The driver's controls over a member's steps and snapshots. The default restricts nothing.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(super) struct Pace {
    /// The maximum number of state machine steps in one event, or `None` for no limit. Replaying
    /// the journal does not count.
    steps: Option<u32>,
    /// True if only [`Member::take_snapshot`] takes snapshots.
    pub(super) has_manual_snapshots: bool,
    /// True if the member sends its snapshots to no peer.
    #[serde(default)]
    pub(super) withholds_snapshots: bool,
    /// True if the core sends nothing to a peer that lacks an entry from before the history.
    #[serde(default)]
    pub(super) has_history_floor: bool,
}

impl Pace {
    /// Returns a closure that permits `steps` state machine steps, and then returns false.
    #[inline]
    pub(super) fn budget(self) -> impl FnMut(Work) -> bool {
        let mut left = self.steps.map_or(u64::MAX, u64::from);
        move |_| left.checked_sub(1).inspect(|rest| left = *rest).is_some()
    }
}

impl<C: Core, M: Machine> Member<C, M> {
    /// Limits each event, except recovery, to `steps` applies, queries and restores. The rest waits
    /// for later events and for [`work`](Self::work). By default there is no limit.
    #[must_use]
    pub fn with_steps_per_event(mut self, steps: u32) -> Self {
        self.0.pace.steps = Some(steps);
        self
    }

    /// Leaves it to the driver to call [`take_snapshot`](Self::take_snapshot). Until it does,
    /// journal and memory grow.
    #[must_use]
    pub fn with_manual_snapshots(mut self) -> Self {
        self.0.pace.has_manual_snapshots = true;
        self
    }

    /// Makes the member send no entry from behind a snapshot that it has recovered or fetched, to a
    /// peer that has yet to apply it. That peer fetches a snapshot instead.
    ///
    /// By default the core keeps some of those entries for a voter that lags, and may send them.
    /// Call this method if a restart may change what the machine does with a command.
    #[must_use]
    pub fn with_history_floor(mut self) -> Self {
        self.0.pace.has_history_floor = true;
        self
    }

    /// Returns whether a step of the machine waits for [`work`](Self::work).
    pub fn has_work(&self) -> bool {
        self.0.is_running() && (self.0.has_backlog() || self.0.has_ready_read())
    }

    /// Runs the machine's pending steps. Calls `may` before each, and defers the step on `false`.
    pub fn work(&mut self, out: &mut impl Out<Self>, mut may: impl FnMut(Work) -> bool) {
        if self.0.is_running() {
            self.0.advance(out, &mut may);
        }
    }

    /// Returns the sizes that tell when a snapshot is due, unless one is being written.
    pub fn footprint(&self) -> Option<Footprint> {
        self.0.footprint()
    }

    /// Takes a snapshot and begins to write it, unless one is being written or would be the same.
    pub fn take_snapshot(&mut self, out: &mut impl Out<Self>) {
        if self.0.is_running() && self.0.footprint().is_some_and(|it| it.entries > 0) {
            self.0.take_snapshot();
            self.0.advance_checkpoint(out);
        }
    }

    /// Returns whether a peer is live, and so close that it needs no state transfer.
    pub fn is_level_with(&self, peer: NodeId) -> bool {
        self.0.has_caught_up(peer) && self.0.is_in_step(peer)
    }
}
