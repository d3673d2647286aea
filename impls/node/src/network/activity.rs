//! The work that occupies a member, which its connections report in answer to a ping.

use std::fmt;

use serde::{Deserialize, Serialize};
use tokio::sync::watch;

use crate::activity::Activity;

/// The reason why a running member is not responding to requests.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Stall {
    Query,
    Step,
    Disk,
}

impl fmt::Display for Stall {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Query => {
                "is busy with a slow query: use smaller queries, or increase the timeout"
            }
            Self::Step => "is blocked in a slow state machine call: see that member's log",
            Self::Disk => "is blocked on a slow disk write: check the disk, or stop that member",
        })
    }
}

/// The activity counters that the watchdog samples, and the stall that it derives from them.
#[derive(Default)]
pub(crate) struct Activities {
    /// Active while the engine's thread handles input, and so does not serve the sockets.
    pub(crate) step: Activity,
    /// Active while the engine runs a query, encodes a backup or sends a queued response.
    pub(crate) query: Activity,
    pub(crate) write: Activity,
    stall: watch::Sender<Option<Stall>>,
}

impl Activities {
    pub(crate) fn stall(&self) -> Option<Stall> {
        *self.stall.borrow()
    }

    pub(crate) fn set_stall(&self, stall: Option<Stall>) {
        self.stall.send_replace(stall);
    }
}
