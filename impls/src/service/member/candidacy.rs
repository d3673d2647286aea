//! The resignation of a prospective leader whose disk hangs.
//!
//! In a core with links, such as Zab, a follower waits for its leader until their link breaks. The
//! leader has no timeout once a majority has accepted its epoch, and its messages wait for its
//! disk. So one hung disk would stop the cluster, unless the member breaks those links.
//!
//! A timer cannot tell a hung disk from a slow one, so each resignation doubles the member's
//! patience. This module only breaks links and delays timeouts, so it cannot affect safety.

use alloc::vec::Vec;

use serde::{Deserialize, Serialize};

use super::{Member, Server};
use crate::protocol::Out;
use crate::service::settings::PATIENCE_TICKS;
use crate::service::{Core, Machine};

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(super) struct Candidacy {
    /// True while the core's heartbeat timer runs. Zab starts it when it begins to campaign.
    invites: bool,
    /// The ticks for which the campaign has waited since the disk last completed a write.
    stalled_ticks: u32,
    /// The number of campaigns that the member has abandoned since the core last knew a leader.
    resignations: u32,
}

impl Candidacy {
    pub(super) fn note_heartbeat_timer(&mut self, runs: bool) {
        self.invites = runs;
    }

    pub(super) fn note_durable_write(&mut self) {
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
    /// Resigns if the core has no timeout of its own, and has waited too long for this member's
    /// disk. A wait for followers does not count, because a transfer may take any time.
    pub(super) fn tick_candidacy(&mut self, out: &mut impl Out<Member<C, M>>) {
        let Some(core) = self.core.as_ref().filter(|_| C::LINKS) else { return };
        let is_timed = self.election.is_timed();
        let candidacy = &mut self.election.candidacy;
        let waits =
            if is_timed { candidacy.resignations > 0 } else { !self.outbox.of_core.is_empty() };
        if core.leader().is_some() {
            (candidacy.stalled_ticks, candidacy.resignations) = (0, 0);
        } else if candidacy.invites && waits {
            candidacy.stalled_ticks = candidacy.stalled_ticks.saturating_add(1);
        } else {
            candidacy.stalled_ticks = 0;
        }
        if !is_timed && candidacy.expire() {
            let others: Vec<_> = self.members().voters().filter(|id| *id != self.me).collect();
            others.into_iter().for_each(|id| self.break_link(id, out));
        }
    }

    /// Returns whether the campaign goes on although its election timer has fired. After a
    /// resignation all disks may be slow, and no campaign would then fit into one timeout.
    pub(super) fn extend_candidacy(&mut self) -> bool {
        let candidacy = &mut self.election.candidacy;
        candidacy.invites && candidacy.resignations > 0 && !candidacy.expire()
    }
}
