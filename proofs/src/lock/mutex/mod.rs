//! The checks of the futex mutex.

pub mod bugs;
mod mapping;
mod scenarios;
mod words;
mod theorem;

use bisim_models::lock::mutex::Mutex;

use crate::evidence::Target;
use crate::lock::timeouts;
use crate::shared::entry::Entry;
use crate::threads::{ShippedConstants, Threads};

pub use mapping::{MutexAlgorithm, MutexMapping};
pub use scenarios::rounds;

pub(crate) const ENTRY: Entry = Entry::new(target)
    .with_theorem(theorem::theorem)
    .with_rewording(words::reword)
    .with_atomics(&["the lock's word"])
    .with_exact_sentences();

/// Returns the target: its model, its conformance checks and its seeded bugs.
pub fn target() -> Target {
    Target {
        title: "the three-state futex mutex",
        papers: &[
            "Drepper, Futexes Are Tricky, 2011, section 6",
            "Bos, Rust Atomics and Locks, 2023, chapter 9",
        ],
        files: &[
            "models/src/lock/mutex.rs",
            "impls/src/lock/raw_mutex.rs",
            "impls/src/lock/mutex.rs",
            "benches/lock.rs",
        ],
        systems: vec![
            Threads::<MutexAlgorithm>::boxed(),
            ShippedConstants::<MutexAlgorithm>::boxed(),
            Box::new(timeouts::MUTEX),
        ],
        bugs: bugs::bugs(),
        ..Target::of::<Mutex>("lock")
    }
}
