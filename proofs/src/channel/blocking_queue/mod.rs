//! The bounded buffer with one set of waiting threads.

mod bugs;

use bisim_models::channel::blocking_queue::BlockingQueue;

use crate::entry::Entry;
use crate::evidence::Target;

pub(crate) const ENTRY: Entry = Entry::new(target);

/// The target.
pub fn target() -> Target {
    Target {
        title: "a bounded buffer with one set of waiting threads",
        papers: &["lemmy/BlockingQueue, BlockingQueue.tla"],
        files: &["models/src/channel/blocking_queue.rs"],
        bugs: bugs::bugs(),
        ..Target::of::<BlockingQueue>("channel")
    }
}
