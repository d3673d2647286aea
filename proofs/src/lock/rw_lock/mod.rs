//! The checks of the readers-writer lock.

pub mod bugs;
mod mapping;
mod scenarios;
mod theorem;
mod words;

use bisim_models::lock::rw_lock::RwLock;

use crate::evidence::Target;
use crate::lock::timeouts;
use crate::shared::entry::Entry;
use crate::threads::{ShippedConstants, Threads};

pub use mapping::{Call, RwLockAlgorithm, RwLockMapping};

pub(crate) const ENTRY: Entry = Entry::new(target)
    .with_theorem(theorem::theorem)
    .with_rewording(words::reword)
    .with_atomics(&["the state", "the readers' eventcount", "the writers' eventcount"])
    .with_packed(words::packed)
    .with_exact_sentences();

/// Returns the target: its model, its conformance checks and its seeded bugs.
pub fn target() -> Target {
    Target {
        title: "a readers-writer lock that prefers writers",
        papers: &[
            "Courtois, Heymans & Parnas, Concurrent Control with Readers and Writers, 1971",
            "Reed & Kanodia, Synchronization with Eventcounts and Sequencers, 1979",
            "Bos, Rust Atomics and Locks, 2023, chapter 9",
        ],
        files: &["models/src/lock/rw_lock/mod.rs", "impls/src/lock/rw_lock.rs", "benches/lock.rs"],
        systems: vec![
            Threads::<RwLockAlgorithm>::boxed(),
            ShippedConstants::<RwLockAlgorithm>::boxed(),
            Box::new(timeouts::RW_LOCK),
        ],
        bugs: bugs::bugs(),
        ..Target::of::<RwLock>("lock")
    }
}
