//! The allocator that serves clients by a schedule.

mod bugs;

use bisim_models::scheduler::resource_allocator::ResourceAllocator;

use crate::evidence::Target;
use crate::shared::entry::Entry;

pub(crate) const ENTRY: Entry = Entry::new(target);

/// The target.
pub fn target() -> Target {
    Target {
        title: "clients are given resources by a schedule",
        papers: &[
            "tlaplus/Examples, allocator/SchedulingAllocator.tla and SimpleAllocator.tla (Merz)",
        ],
        files: &["models/src/scheduler/resource_allocator.rs"],
        bugs: bugs::bugs(),
        ..Target::of::<ResourceAllocator>("scheduler")
    }
}
