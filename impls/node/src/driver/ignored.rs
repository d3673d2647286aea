//! The reasons for which a consensus core ignores a message, and which of them deserve a warning.

use bisim::paxos::multi_paxos;
use bisim::{raft, zab};

/// The reason for which a core has ignored an event.
pub(crate) trait Reason {
    /// Returns whether the event was a message that no correct member sends. Late and duplicated
    /// messages are valid.
    fn is_invalid_message(&self) -> bool;
}

impl Reason for raft::Ignored {
    fn is_invalid_message(&self) -> bool {
        matches!(self, Self::Impossible | Self::Malformed)
    }
}

impl Reason for zab::Ignored {
    fn is_invalid_message(&self) -> bool {
        matches!(self, Self::Impossible)
    }
}

impl Reason for multi_paxos::Ignored {
    fn is_invalid_message(&self) -> bool {
        matches!(self, Self::Impossible)
    }
}
