//! The limits and timers of a member.

use core::ops::RangeInclusive;

use serde::{Deserialize, Serialize};

use super::Entry;
use crate::consensus::Timeout;
use crate::session::Limits;

/// The limits of a member. Take the default and change fields.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Settings {
    /// The largest command or query, and the most payload in one message: 1 MiB.
    pub message_bytes: usize,
    /// The most that a leader has proposed and not applied: 2 MiB. Unless the driver calls
    /// [`hearing`](super::Member::hearing), a link should carry three times this in one election
    /// timeout.
    pub undecided_bytes: usize,
    /// The size of the entries between two snapshots, unless the last snapshot is larger: 16 MiB.
    pub snapshot_bytes: usize,
    /// The limits of sessions. The founders' value holds for the whole cluster.
    pub sessions: Limits,
    /// The size of the stored answers above which the sessions with the least ids expire: 64 MiB.
    /// Answers reach at most one and a half times this. The founders' value holds.
    pub answer_bytes: usize,
}

impl Default for Settings {
    fn default() -> Self {
        Self {
            message_bytes: 1 << 20,
            undecided_bytes: 2 << 20,
            snapshot_bytes: 16 << 20,
            sessions: Limits::default(),
            answer_bytes: 64 << 20,
        }
    }
}

impl Settings {
    /// Returns the limit in bytes on the commands that a leader has proposed and not yet applied.
    /// The limit always leaves room for one command of the largest size.
    pub(super) fn step_bytes(&self) -> u64 {
        self.undecided_bytes.max(self.message_bytes).saturating_add(Entry::OVERHEAD) as u64
    }

    /// Returns the most bytes of applied entries that the consensus core keeps for a slow voter.
    pub(super) fn tail_bytes(&self) -> u64 {
        self.step_bytes().saturating_mul(2)
    }
}

/// The election timeout, in ticks.
pub const ELECTION_TICKS: u32 = 10;

/// The timeout of a slow request, in ticks. It applies to a stalled read while the leader is
/// reachable, to a leadership transfer while the successor campaigns, to a reconfiguration that
/// waits for a silent voter, and at first to a prospective leader that waits for its disk.
pub(super) const PATIENCE_TICKS: u32 = 5 * ELECTION_TICKS;

/// The timers of a member. The driver chooses the length of a tick, such as 100 ms.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Timer {
    /// The member sends its status, and repeats requests that have no answer.
    Tick,
    /// A timer of the core.
    Core(Timeout),
}

impl Timer {
    /// Returns the bounds of the timer's length, in ticks. Each time, the driver draws a time
    /// between them, which should not be rounded to whole ticks.
    pub fn ticks(self) -> RangeInclusive<u32> {
        match self {
            Self::Tick | Self::Core(Timeout::Heartbeat) => 1..=1,
            Self::Core(Timeout::Election) => ELECTION_TICKS..=2 * ELECTION_TICKS,
            Self::Core(Timeout::Lease) => ELECTION_TICKS..=ELECTION_TICKS,
        }
    }
}
