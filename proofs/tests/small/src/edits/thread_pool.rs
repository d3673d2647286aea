//! The seeded bugs of the thread pool.

use super::Edit;

pub(super) const EDITS: &[Edit] = &[
    Edit {
        slug: "newest-first",
        from: "pop_front()",
        to: "pop_back()",
        rule: "Hand each task to one thread",
        says: "Workers take the newest task, so an old one can starve.",
        only_progress: false,
    },
    Edit {
        slug: "submit-wakes-nobody",
        from: "self.shared.changed.notify_one();",
        to: "",
        rule: "Leave no task waiting while a thread is idle",
        says: "A new task waits while the workers sleep.",
        only_progress: true,
    },
    Edit {
        slug: "panic-ends-the-worker",
        from: "panic::catch_unwind(AssertUnwindSafe(task))",
        to: "Ok(task())",
        rule: "Report a panic as an outcome",
        says: "A task that panics ends its worker.",
        only_progress: false,
    },
    Edit {
        slug: "waits-only-once",
        from: "while queue.tasks.is_empty()",
        to: "if queue.tasks.is_empty()",
        rule: "Close the queue, then empty it",
        says: "A worker that wakes and finds no task ends, although the queue is open.",
        only_progress: false,
    },
    Edit {
        slug: "drop-wakes-one",
        from: "notify_all()",
        to: "notify_one()",
        rule: "Close the queue, then empty it",
        says: "Dropping the pool waits for a worker that still sleeps.",
        only_progress: true,
    },
    Edit {
        slug: "drop-abandons-tasks",
        from: "queue.tasks.pop_front()",
        to: "queue.tasks.pop_front().filter(|_| !queue.is_closed)",
        rule: "Close the queue, then empty it",
        says: "Workers end as soon as the queue is closed, and its tasks never run.",
        only_progress: false,
    },
];
