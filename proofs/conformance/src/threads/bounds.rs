//! The limits of an exploration with loom.

use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use crate::report::counted;

/// The limits of an exploration of thread interleavings with loom.
#[derive(Clone, Debug)]
pub struct Bounds {
    /// The maximum number of executions (interleavings) to run, in both searches of
    /// [`explore`](super::explore()) together.
    pub executions: u64,
    /// The maximum number of preemptions in an execution, or `None` for all interleavings.
    /// Under such a bound, loom also skips some of the interleavings within it.
    pub preemptions: Option<usize>,
    /// A flag that another thread sets to stop the run early.
    pub interrupt: Arc<AtomicBool>,
}

impl Default for Bounds {
    fn default() -> Self {
        Self { executions: 1_000_000, preemptions: None, interrupt: Arc::default() }
    }
}

impl Bounds {
    /// Describes the preemption bound for a report.
    pub(super) fn extent(&self) -> String {
        match self.preemptions {
            None => "all interleavings".to_owned(),
            Some(most) => {
                format!("at most {}: bounded, not exhaustive", counted(most, "preemption"))
            }
        }
    }
}
