//! The seeded bugs of the counter.

use super::Edit;

pub(super) const EDITS: &[Edit] = &[
    Edit {
        slug: "lost-update",
        from: "self.count.compare_exchange_weak(old, new, SeqCst, SeqCst)",
        to: "Ok(self.count.swap(new, SeqCst))",
        rule: "Take effect in one step",
        says: "A call overwrites the changes that other threads have made since its load.",
        only_progress: false,
    },
    Edit {
        slug: "reads-again",
        from: "return Ok(new)",
        to: "return Ok(self.get())",
        rule: "Take effect in one step",
        says: "The reply may include the later changes of other threads.",
        only_progress: false,
    },
    Edit {
        slug: "stale-read",
        from: "self.count.load(SeqCst)",
        to: "self.count.load(std::sync::atomic::Ordering::Relaxed)",
        rule: "Take effect in one step",
        says: "A read may miss a change whose call has already returned.",
        only_progress: false,
    },
    Edit {
        slug: "sum-wraps",
        from: "count.checked_add(amount)",
        to: "Some(count.wrapping_add(amount))",
        rule: "Test the bound in the step that adds",
        says: "A sum that overflows passes the test.",
        only_progress: false,
    },
    Edit {
        slug: "stops-below-the-limit",
        from: "sum <= self.limit",
        to: "sum < self.limit",
        rule: "Test the bound in the step that adds",
        says: "The counter refuses the last unit.",
        only_progress: false,
    },
];
