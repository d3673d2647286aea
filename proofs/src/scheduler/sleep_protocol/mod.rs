//! The checks of the protocol that lets idle workers sleep without missing a task.

mod bugs;
mod mapping;
mod scenarios;
mod words;

use bisim_models::scheduler::sleep_protocol::SleepProtocol;

use crate::evidence::Target;
use crate::shared::entry::Entry;
use crate::threads::Threads;

pub use mapping::{Call, SleepAlgorithm, SleepMapping};
pub use scenarios::SleepOnThreads;

pub(crate) const ENTRY: Entry =
    Entry::new(target).with_rewording(words::reword).with_exact_sentences();

/// Returns the target: its model, its conformance checks and its seeded bugs.
pub fn target() -> Target {
    Target {
        title: "an eventcount protocol that lets idle workers sleep without missing a task",
        papers: &[
            "Reed & Kanodia, Synchronization with Eventcounts and Sequencers, CACM 22(2), 1979",
        ],
        files: &["models/src/scheduler/sleep_protocol.rs", "impls/src/scheduler/executor/sleep.rs"],
        systems: vec![Threads::<SleepAlgorithm>::boxed()],
        bugs: bugs::bugs(),
        ..Target::of::<SleepProtocol>("scheduler")
    }
}
