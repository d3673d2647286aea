//! The resignation of a prospective leader whose disk hangs.
//!
//! In a core with links, such as Zab, a follower waits for its leader until their link breaks. The
//! leader has no timeout once a majority has accepted its epoch, and its messages wait for its
//! disk. So one hung disk would stop the cluster, unless the member breaks those links.
//!
//! A timer cannot tell a hung disk from a slow one, so each resignation doubles the member's
//! patience. This module only breaks links and delays timeouts, so it cannot affect safety.

use alloc::vec::Vec;

use super::{Member, Server};
use crate::protocol::Out;
use crate::service::settings::PATIENCE_TICKS;
use crate::service::{Core, Machine};

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Candidacy {
    /// The ticks for which the campaign has waited since the disk last completed a write.
    stalled_ticks: u32,
    /// The number of campaigns that the member has abandoned since the core last knew a leader.
    resignations: u32,
}

impl Candidacy {
    /// Restarts the wait, because a write has become durable or the campaign has ended.
    pub(super) fn restart_wait(&mut self) {
        self.stalled_ticks = 0;
    }

    /// Returns whether the member's patience has run out, and doubles it if so.
    fn expire(&mut self) -> bool {
        let patience = PATIENCE_TICKS.saturating_mul(2_u32.saturating_pow(self.resignations));
        let has_expired = self.stalled_ticks >= patience;
        if has_expired {
            (self.stalled_ticks, self.resignations) = (0, self.resignations.saturating_add(1));
        }
        has_expired
    }
}

impl<C: Core, M: Machine> Server<C, M> {
    /// Resets the member's patience once the core knows a leader.
    pub(super) fn tick_candidacy(&mut self) {
        if self.core.as_ref().is_some_and(|core| core.leader().is_some()) {
            self.election.candidacy = Candidacy::default();
        }
    }

    /// Handles the core's heartbeat timer, which fires once a tick while Zab campaigns. Resigns if
    /// the core has no timeout of its own, and has waited too long for this member's disk. A wait
    /// for followers does not count then, because a transfer may take any time.
    pub(super) fn review_candidacy(&mut self, out: &mut impl Out<Member<C, M>>) {
        if !C::LINKS || self.core.as_ref().is_none_or(|core| core.leader().is_some()) {
            return;
        }
        let is_timed = self.election.is_timed();
        let candidacy = &mut self.election.candidacy;
        let waits =
            if is_timed { candidacy.resignations > 0 } else { !self.outbox.of_core.is_empty() };
        candidacy.stalled_ticks = if waits { candidacy.stalled_ticks.saturating_add(1) } else { 0 };
        if !is_timed && candidacy.expire() {
            let others: Vec<_> = self.members().voters().filter(|id| *id != self.me).collect();
            others.into_iter().for_each(|id| self.break_link(id, out));
        }
    }

    /// Returns whether the campaign goes on although its election timer has fired. After a
    /// resignation all disks may be slow, and no campaign would then fit into one timeout.
    pub(super) fn extend_candidacy(&mut self) -> bool {
        let candidacy = &mut self.election.candidacy;
        candidacy.resignations > 0 && !candidacy.expire()
    }
}
