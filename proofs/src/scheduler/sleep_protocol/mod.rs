//! The protocol by which workers sleep.

mod bugs;
mod mapping;
mod scenarios;

use bisim_models::scheduler::sleep_protocol::SleepProtocol;

use crate::evidence::Target;
use crate::shared::entry::Entry;
use crate::threads::Threads;

pub use mapping::SleepMapping;
pub use scenarios::{Call, SleepAlgorithm, SleepOnThreads};

pub(crate) const ENTRY: Entry = Entry::new(target);

/// The target.
pub fn target() -> Target {
    Target {
        title: "workers sleep when there is no task, and miss none",
        papers: &[
            "Reed & Kanodia, Synchronization with Eventcounts and Sequencers, CACM 22(2), 1979",
        ],
        files: &["models/src/scheduler/sleep_protocol.rs", "impls/src/scheduler/executor/sleep.rs"],
        systems: vec![Threads::<SleepAlgorithm>::boxed()],
        bugs: bugs::bugs(),
        ..Target::of::<SleepProtocol>("scheduler")
    }
}
