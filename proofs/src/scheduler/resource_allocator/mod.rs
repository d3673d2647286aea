//! The checks of the allocator that grants resources to clients in a scheduled order.

mod bugs;
mod words;

use bisim_models::scheduler::resource_allocator::ResourceAllocator;

use crate::evidence::Target;
use crate::shared::entry::Entry;

pub(crate) const ENTRY: Entry = Entry::new(target).with_rewording(words::reword);

/// Returns the target: its model, its conformance checks and its seeded bugs.
fn target() -> Target {
    Target {
        title: "an allocator that grants resources to clients in a scheduled order",
        papers: &[
            "tlaplus/Examples, allocator/SchedulingAllocator.tla and SimpleAllocator.tla (Merz)",
        ],
        files: &["models/src/scheduler/resource_allocator.rs"],
        bugs: bugs::bugs(),
        ..Target::of::<ResourceAllocator>("scheduler")
    }
}
