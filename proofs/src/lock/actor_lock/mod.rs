//! The checks of the actor lock, which one thread grants in reply to messages.

mod bugs;
mod mapping;
mod scenarios;
mod words;

use bisim_models::lock::actor_lock::ActorLock;

use crate::evidence::Target;
use crate::shared::entry::Entry;
use crate::threads::Threads;

pub use mapping::{ActorLockAlgorithm, ActorLockMapping};
pub use scenarios::{Call, Client, Locked, clients};

pub(crate) const ENTRY: Entry =
    Entry::new(target).with_rewording(words::reword).with_words_of_code(&words::CODE);

/// Returns the target: its model, its conformance checks and its seeded bugs.
pub fn target() -> Target {
    Target {
        title: "a lock that an actor thread grants in reply to messages",
        papers: &["channel-based lock, as introductory texts on Go have it"],
        files: &["models/src/lock/actor_lock.rs", "impls/src/lock/actor_lock.rs"],
        systems: vec![Threads::<ActorLockAlgorithm>::boxed()],
        bugs: bugs::bugs(),
        ..Target::of::<ActorLock>("lock")
    }
}
