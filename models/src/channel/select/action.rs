//! The steps of a thread: a critical section, or a change of one call's word.

use serde::{Deserialize, Serialize};

use super::{Case, Cases, Patience};

/// A step of a thread.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[expect(missing_docs, reason = "`thread` takes the step")]
#[non_exhaustive]
pub enum Action {
    /// A call begins that takes at most one of these cases.
    Begin { thread: u8, cases: Cases, patience: Patience },
    /// The call takes a case that is ready, and serves the thread on the other side if one waits.
    Take { thread: u8, case: Case },
    /// The call finds that a case is not ready.
    Pass { thread: u8, case: Case },
    /// The call finds that a case is not ready, and joins its queue.
    Join { thread: u8, case: Case },
    /// The call leaves all its queues.
    Withdraw { thread: u8 },
    /// The call ends without a case: by its deadline, or as Go's `default`.
    GiveUp { thread: u8 },
    /// The thread closes a channel.
    Close { thread: u8, channel: u8 },
    /// The thread that closes a channel ends one wait in it.
    TurnAway { thread: u8 },
    /// The thread drops its sender or its receiver of a channel.
    Drop { thread: u8, handle: Case },
    /// The thread that has dropped the last receiver empties the buffer.
    Discard { thread: u8 },
    /// The thread makes a sender from a weak one, if some thread still has a sender.
    Upgrade { thread: u8, channel: u8 },
    /// The call returns its outcome.
    Return { thread: u8 },
}

impl Action {
    /// The thread that takes the step.
    pub fn thread(&self) -> u8 {
        match *self {
            Self::Begin { thread, .. }
            | Self::Take { thread, .. }
            | Self::Pass { thread, .. }
            | Self::Join { thread, .. }
            | Self::Withdraw { thread }
            | Self::GiveUp { thread }
            | Self::Close { thread, .. }
            | Self::TurnAway { thread }
            | Self::Drop { thread, .. }
            | Self::Discard { thread }
            | Self::Upgrade { thread, .. }
            | Self::Return { thread } => thread,
        }
    }
}
