//! The limits of an exploration with loom.

use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use crate::report::counted;

/// The bounds of an exploration.
#[derive(Clone, Debug)]
pub struct Bounds {
    /// The most executions.
    pub executions: u64,
    /// The most switches away from a thread that could go on; none for all interleavings.
    pub preemptions: Option<usize>,
    /// Set from outside to end the run.
    pub interrupt: Arc<AtomicBool>,
}

impl Default for Bounds {
    fn default() -> Self {
        Self { executions: 1_000_000, preemptions: None, interrupt: Arc::default() }
    }
}

impl Bounds {
    /// These bounds in words.
    pub(super) fn extent(&self) -> String {
        match self.preemptions {
            None => "all interleavings".to_owned(),
            Some(most) => {
                format!("at most {}: bounded, not exhaustive", counted(most, "preemption"))
            }
        }
    }
}
