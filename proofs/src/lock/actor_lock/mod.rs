//! The lock that belongs to an owner.

mod bugs;
mod mapping;
mod scenarios;

use bisim_models::lock::actor_lock::ActorLock;

use crate::evidence::Target;
use crate::shared::entry::Entry;
use crate::threads::Threads;

pub use mapping::ActorLockMapping;
pub use scenarios::{ActorLockAlgorithm, Call, Client, Locked, clients};

pub(crate) const ENTRY: Entry = Entry::new(target);

/// The target.
pub fn target() -> Target {
    Target {
        title: "a lock that one thread owns and others ask for by messages",
        papers: &["channel-based lock, as introductory texts on Go have it"],
        files: &["models/src/lock/actor_lock.rs", "impls/src/lock/actor_lock.rs"],
        systems: vec![Threads::<ActorLockAlgorithm>::boxed()],
        bugs: bugs::bugs(),
        ..Target::of::<ActorLock>("lock")
    }
}
